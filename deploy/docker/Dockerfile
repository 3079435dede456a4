# One node: a sidecar and PostgreSQL. PgBouncer (1 MB) is included for `quorate pooler`. See docs/installation/docker.md
#
#   docker build -f deploy/docker/Dockerfile -t quorate .
#
# The Debian release determines the PostgreSQL version: --build-arg BASE=node:22-trixie-slim --build-arg POSTGRES=17
ARG BASE=node:20-bookworm-slim

FROM ${BASE} AS package
# Docker caches this stage. To remove it: docker image prune --filter label=quorate=build
LABEL quorate=build
WORKDIR /quorate
COPY . .
# The build installs the dependencies in package-lock.json and bundles them into the package.
# Type declarations and source maps are not needed at run time.
RUN npm pack --silent --pack-destination /tmp \
 && npm install --global --prefix /program --offline --omit=optional /tmp/quorate-*.tgz \
 && find /program -regex '.*\.\([cm]?ts\|map\)' -delete

FROM ${BASE}
ARG POSTGRES=15
# The UID and GID are fixed, because they own the files in the volumes.
# LLVM is excluded because it is half of the installed size; PostgreSQL then runs without JIT.
# create_main_cluster keeps the Debian package from creating its own cluster.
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
# `quorate report` writes to the working directory.
WORKDIR /var/lib/postgresql
VOLUME /var/lib/quorate
EXPOSE 5432 7432 8008
# Uses bash, because starting Node.js for every check would use more CPU than the sidecar itself.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s \
  CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8008 && printf 'GET /health HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && read -r line <&3 && [[ $line == *' 200 '* ]]"]
# tini reaps the orphans of a killed postmaster, and forwards SIGTERM to the sidecar, which switches over and stops PostgreSQL.
ENTRYPOINT ["tini", "--", "quorate"]
# `docker stop` ends the whole container, so PostgreSQL must always stop with the sidecar.
CMD ["run", "--stop-postgres"]
