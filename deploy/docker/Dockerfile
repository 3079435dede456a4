# One node: a sidecar, PostgreSQL and pgBackRest. PgBouncer is included for `quorate pooler`. See docs/installation/docker.md
#
#   docker build -f deploy/docker/Dockerfile -t quorate:VERSION-pg18 .
#
# --build-arg POSTGRES=15 selects the major version of PostgreSQL, which must match the data in existing volumes.
# --build-arg UPGRADE_FROM="15 16" adds older versions, for `quorate upgrade`: docs/operations/major-upgrade.md#kubernetes-and-docker
# --build-arg EXTRA_PACKAGES="postgresql-18-pgvector postgresql-18-cron" adds extensions: docs/operations/parameters.md#extensions
# The base stays on Debian 12, because another glibc may sort text differently, which would corrupt existing indexes.
ARG BASE=node:26-bookworm-slim
ARG POSTGRES=18
ARG UPGRADE_FROM=""

FROM ${BASE} AS package
# Docker caches this stage. To remove it: docker image prune --filter label=quorate=build
LABEL quorate=build
WORKDIR /quorate
COPY . .
# Declares that the sources are exactly this commit, for `quorate version`.
ARG QUORATE_BUILD_COMMIT=""
# The build installs the dependencies in package-lock.json and bundles them into the package.
# Type declarations and source maps are not needed at run time.
RUN npm pack --silent --pack-destination /tmp \
 && npm install --global --prefix /program --offline --omit=optional /tmp/quorate-*.tgz \
 && find /program -regex '.*\.\([cm]?ts\|map\)' -delete

FROM ${BASE} AS server
ARG POSTGRES
COPY deploy/docker/install_postgres.sh /usr/local/src/
RUN sh /usr/local/src/install_postgres.sh "${POSTGRES}"
ARG UPGRADE_FROM
COPY deploy/docker/install_older_postgres.sh /usr/local/src/
RUN set -f && sh /usr/local/src/install_older_postgres.sh "${POSTGRES}" ${UPGRADE_FROM}

FROM server AS pgbouncer
COPY deploy/docker/build_pgbouncer.sh /usr/local/src/
RUN sh /usr/local/src/build_pgbouncer.sh

FROM server AS commit_guard
WORKDIR /build
# The headers are only unpacked, because their package depends on clang and LLVM.
RUN apt-get update --error-on=any && apt-get install -y --no-install-recommends gcc libc6-dev make \
 && for major in $(ls /usr/lib/postgresql); do \
      apt-get download "postgresql-server-dev-$major" && dpkg --extract "postgresql-server-dev-$major"_*.deb / || exit; \
    done
COPY commit_guard .
RUN for major in $(ls /usr/lib/postgresql); do \
      make --always-make PG_CONFIG="/usr/lib/postgresql/$major/bin/pg_config" COPT=-Werror \
      && install -D -t "/modules/$major/lib" quorate_commit_guard.so || exit; \
    done
COPY src/platform/scheduling/memory_lock.c .
RUN gcc -O2 -Wall -Werror -shared -fPIC -s -o memory_lock.node memory_lock.c

FROM server
ARG POSTGRES
ARG UPGRADE_FROM
ARG EXTRA_PACKAGES=""
COPY deploy/docker/install_extra_packages.sh /usr/local/src/
RUN set -f && sh /usr/local/src/install_extra_packages.sh "${POSTGRES}${UPGRADE_FROM:+ $UPGRADE_FROM}" ${EXTRA_PACKAGES}
COPY --from=pgbouncer /built/usr /usr
COPY --from=commit_guard /modules /usr/lib/postgresql
# Docker and OpenShift give an arbitrary UID the group 0.
RUN install -d -o postgres -g 0 -m 775 /var/lib/quorate /var/lib/postgresql /var/run/postgresql \
 && install -d -o postgres -g postgres /etc/quorate/tls \
 && for name in quorate psql pgbouncer; do ln -s ../lib/quorate-launcher "/usr/local/bin/$name"; done
COPY deploy/docker/launcher.sh /usr/local/lib/quorate-launcher
COPY --from=package /program/lib /usr/local/lib
COPY --from=commit_guard /build/memory_lock.node /usr/local/lib/node_modules/quorate/dist/
RUN node /usr/local/lib/node_modules/quorate/dist/fill_compile_cache.js
ENV QUORATE_IMAGE_POSTGRES=${POSTGRES} QUORATE_FORWARD_POSTGRES_LOG=on
# Numeric, so that Kubernetes can verify runAsNonRoot.
USER 999
# `quorate support-bundle` writes to the working directory.
WORKDIR /var/lib/postgresql
VOLUME /var/lib/quorate
EXPOSE 5432 7432 8008
# Uses bash, because starting Node.js for every check would use more CPU than the sidecar itself.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s \
  CMD ["bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/8008 && printf 'GET /health HTTP/1.1\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n' >&3 && read -r line <&3 && [[ $line == *' 200 '* ]]"]
# tini reaps orphans. The launcher runs the sidecar under bin/quorate-supervisor, which restarts it and forwards signals.
ENTRYPOINT ["tini", "--", "quorate"]
# `docker stop` ends the whole container, so SIGTERM must switch over and stop PostgreSQL.
CMD ["run", "--stop-postgres"]
