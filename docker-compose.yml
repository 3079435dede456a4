# Three nodes in three zones, behind HAProxy and PgBouncer, which hides switchovers from clients. See docs/installation/docker.md
#
#   docker compose up --build
x-node: &node
  # Only the `certificates` service builds the image, because concurrent builds of one tag would fail. The nodes wait for it.
  image: &image quorate:0.9.0-pg${POSTGRES:-15}
  pull_policy: never
  restart: unless-stopped
  # Time for a switchover and a clean PostgreSQL shutdown.
  stop_grace_period: 60s
  shm_size: 256m
  depends_on:
    certificates: { condition: service_completed_successfully }

services:
  n1:
    <<: *node
    environment: { QUORATE_NODE: n1 }
    volumes: ["./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls-n1:/etc/quorate/tls:ro", "n1:/var/lib/quorate", "home-n1:/var/lib/postgresql"]
  n2:
    <<: *node
    environment: { QUORATE_NODE: n2 }
    volumes: ["./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls-n2:/etc/quorate/tls:ro", "n2:/var/lib/quorate", "home-n2:/var/lib/postgresql"]
  # To make n3 a witness, which stores no data, use the commented line in deploy/docker/quorate.yaml before the first start.
  n3:
    <<: *node
    environment: { QUORATE_NODE: n3 }
    volumes: ["./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls-n3:/etc/quorate/tls:ro", "n3:/var/lib/quorate", "home-n3:/var/lib/postgresql"]

  # PgBouncer with `quorate pooler`, which routes clients to the primary.
  pooler:
    image: *image
    pull_policy: never
    restart: unless-stopped
    entrypoint: ["tini", "--", "/pooler/start.sh"]
    command: []
    # After SIGTERM, PgBouncer would wait for the agent's console connection. SIGINT waits only for transactions.
    stop_signal: SIGINT
    healthcheck: { test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/6432"] }
    ports: ["127.0.0.1:6432:6432"]
    depends_on:
      certificates: { condition: service_completed_successfully }
    volumes: ["./deploy/docker/pooler:/pooler:ro", "./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls-pooler:/etc/quorate/tls:ro"]

  haproxy:
    build: deploy/docker/haproxy
    restart: unless-stopped
    ports: ["127.0.0.1:5000:5000", "127.0.0.1:5001:5001"]
    depends_on: [n1, n2, n3]

  # Exits after creating the certificates.
  certificates:
    image: *image
    build:
      context: .
      dockerfile: deploy/docker/Dockerfile
      # Existing volumes need the major version that created them. For another, put POSTGRES=18 in .env before the first start.
      # To upgrade them, see docs/operations/major-upgrade.md#kubernetes-and-docker
      args: { POSTGRES: "${POSTGRES:-15}", UPGRADE_FROM: "${UPGRADE_FROM:-}", EXTRA_PACKAGES: "${EXTRA_PACKAGES:-}" }
    user: root
    entrypoint: ["sh", "/certificates.sh"]
    command: []
    volumes:
      - ./deploy/docker/certificates.sh:/certificates.sh:ro
      - ./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro
      - authority:/authority
      - tls-n1:/tls/n1
      - tls-n2:/tls/n2
      - tls-n3:/tls/n3
      - tls-pooler:/tls/pooler

volumes:
  n1:
  n2:
  n3:
  # Each has the record of the bootstrap, so that nodes whose data is missing start no empty cluster.
  home-n1:
  home-n2:
  home-n3:
  tls-n1:
  tls-n2:
  tls-n3:
  tls-pooler:
  authority:
