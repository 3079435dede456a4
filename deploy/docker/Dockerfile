# One node: a sidecar with its Postgres. PgBouncer, which adds 1 MB, is for `quorate pooler`. docs/installation/docker.md
#
#   docker build -f deploy/docker/Dockerfile -t quorate .
#
# Another Postgres is that of another Debian: --build-arg BASE=node:22-trixie-slim --build-arg POSTGRES=17
ARG BASE=node:20-bookworm-slim

FROM ${BASE} AS package
# Docker keeps this stage for the next build: docker image prune --filter label=quorate=build
LABEL quorate=build
WORKDIR /quorate
COPY . .
# The build fetches what package-lock.json names. The package has the program and its libraries, and
# needs no others. Node reads neither types nor source maps.
RUN npm pack --silent --pack-destination /tmp \
 && npm install --global --prefix /program --offline --omit=optional /tmp/quorate-*.tgz \
 && find /program -regex '.*\.\([cm]?ts\|map\)' -delete

FROM ${BASE}
ARG POSTGRES=15
# The numbers of user and group stay the same in every build: the files in the volumes belong to them.
# Postgres finds no JIT compiler and goes on without one: LLVM is half of what Debian would install.
# The package of Debian would make a Postgres of its own.
RUN printf 'path-exclude=%s\n' '/usr/lib/*/libLLVM*' '/usr/lib/llvm*' '/usr/lib/*/libz3.so*' \
      '/usr/lib/postgresql/*/llvmjit*' '/usr/lib/postgresql/*/bitcode/*' \
      '/usr/share/man/*' '/usr/share/locale/*' '/usr/share/doc/*' > /etc/dpkg/dpkg.cfg.d/quorate \
 && printf 'path-include=%s\n' '/usr/share/doc/*/copyright' >> /etc/dpkg/dpkg.cfg.d/quorate \
 && groupadd --system --gid 999 postgres \
 && useradd --system --uid 999 --gid postgres --home-dir /var/lib/postgresql --shell /bin/bash postgres \
 && apt-get update \
 && apt-get install -y --no-install-recommends postgresql-common tini \
 && echo 'create_main_cluster = false' >> /etc/postgresql-common/createcluster.conf \
 && apt-get install -y --no-install-recommends "postgresql-${POSTGRES}" pgbouncer \
 && apt-get clean && rm -rf /var/lib/apt/lists/*
RUN install -d -o postgres -g postgres /var/lib/quorate /etc/quorate/tls
COPY --from=package /program /usr/local
USER postgres
# `quorate report` writes into the current folder.
WORKDIR /var/lib/postgresql
VOLUME /var/lib/quorate
EXPOSE 5432 7432 8008
# A process of Node for each look would cost more than the sidecar.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s \
  CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8008 && printf 'GET /health HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && read -r line <&3 && [[ $line == *' 200 '* ]]"]
# tini ends the processes that a killed Postgres leaves behind. SIGTERM reaches the sidecar, which hands over and stops Postgres.
ENTRYPOINT ["tini", "--", "quorate"]
# Whatever stands above the sidecar: `docker stop` ends the container.
CMD ["run", "--stop-postgres"]
