name: Set up the test environment
description: Installs Node.js, PostgreSQL, the programs that the tests use beside it, and the npm packages.
inputs:
  postgres:
    description: PostgreSQL major version of the clusters. Versions 15 to 18 are always installed too, for migrations and upgrades.
    required: true
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with:
        node-version: 26
        cache: npm
    - name: Install PostgreSQL, PgBouncer, HAProxy, pgBackRest, Patroni, promtool and tcpdump
      shell: bash
      env:
        MAJOR: ${{ inputs.postgres }}
      run: |
        sudo apt-get update -qq
        sudo apt-get install -qq -y postgresql-common
        sudo /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y
        echo 'create_main_cluster = false' | sudo tee -a /etc/postgresql-common/createcluster.conf
        sudo apt-get install -qq -y --no-install-recommends postgresql-{15,16,17,18} "postgresql-$MAJOR" \
          gcc make libc6-dev postgresql-server-dev-{15,18} "postgresql-server-dev-$MAJOR" postgresql-15-cron postgresql-15-hll \
          pgbouncer haproxy pgbackrest patroni python3-etcd etcd-server tcpdump nftables \
          prometheus pyflakes3 rumur spin ruby golang-go golang-github-jackc-pgx-v4-dev default-jdk-headless libhikaricp-java \
          libpostgresql-jdbc-java python3-psycopg shellcheck
        # docker-compose.yml needs its port.
        sudo systemctl stop pgbouncer
        echo "QUORATE_TEST_POSTGRES=/usr/lib/postgresql/$MAJOR/bin" >> "$GITHUB_ENV"
        # A sidecar that root starts continues as the user postgres, which must reach the checkout.
        chmod o+x "$HOME"
    - uses: mamba-org/setup-micromamba@v3
    - name: Install MinIO, the S3 server for the backup tests
      shell: bash
      run: micromamba create -y -q -p /tmp/quorate-minio -c conda-forge minio-server
    - shell: bash
      run: npm ci --no-audit --no-fund
