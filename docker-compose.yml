# Three nodes in three zones, and before them PgBouncer, whose clients see no switchover, and a load balancer: docs/installation/docker.md
#
#   docker compose up --build
x-node: &node
  # `certificates` builds it, and all nodes wait for that. Two builds of one tag at a time would fail.
  image: quorate
  pull_policy: never
  restart: unless-stopped
  # A leader hands over, and Postgres writes what it has.
  stop_grace_period: 60s
  shm_size: 256m
  depends_on:
    certificates: { condition: service_completed_successfully }

services:
  n1:
    <<: *node
    environment: { QUORATE_NODE: n1 }
    volumes: ["./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls-n1:/etc/quorate/tls:ro", "n1:/var/lib/quorate"]
  n2:
    <<: *node
    environment: { QUORATE_NODE: n2 }
    volumes: ["./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls-n2:/etc/quorate/tls:ro", "n2:/var/lib/quorate"]
  # To make it a witness, which has no copy of the data, take the commented line in deploy/docker/quorate.yaml before the first start.
  n3:
    <<: *node
    environment: { QUORATE_NODE: n3 }
    volumes: ["./deploy/docker/quorate.yaml:/etc/quorate/quorate.yaml:ro", "tls-n3:/etc/quorate/tls:ro", "n3:/var/lib/quorate"]

  # PgBouncer with `quorate pooler`. It leads to the node that takes writes.
  pooler:
    image: quorate
    pull_policy: never
    restart: unless-stopped
    entrypoint: ["tini", "--", "/pooler/start.sh"]
    command: []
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

  # Ends once the certificates are there.
  certificates:
    image: quorate
    build: { context: ., dockerfile: deploy/docker/Dockerfile }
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
  tls-n1:
  tls-n2:
  tls-n3:
  tls-pooler:
  authority:
