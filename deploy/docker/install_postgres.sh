#!/bin/sh
# Installs PgBouncer, pgBackRest and the given major version of PostgreSQL into the image, or fails. It never substitutes
# another version, because the major version determines which volumes the image can use.
set -eu
major=$1
export DEBIAN_FRONTEND=noninteractive

fail() {
  echo "could not install PostgreSQL $major: $1" >&2
  exit 1
}
is_available() { apt-cache show "postgresql-$major" 2>/dev/null | grep -q '^Package:'; }
apt_install() { apt-get install -y --no-install-recommends "$@"; }

case $major in
  15 | 16 | 17 | 18 | 19) ;;
  *) fail "the build argument POSTGRES must be 15, 16, 17, 18 or 19." ;;
esac

# LLVM is excluded because it is half of the installed size; PostgreSQL then runs without JIT.
printf 'path-exclude=%s\n' '/usr/lib/*/libLLVM*' '/usr/lib/llvm*' '/usr/lib/*/libz3.so*' \
  '/usr/lib/postgresql/*/llvmjit*' '/usr/lib/postgresql/*/bitcode/*' \
  '/usr/share/man/*' '/usr/share/locale/*' '/usr/share/doc/*' > /etc/dpkg/dpkg.cfg.d/quorate
echo 'path-include=/usr/share/doc/*/copyright' >> /etc/dpkg/dpkg.cfg.d/quorate

# The UID and GID are fixed, because they own the files in the volumes.
groupadd --system --gid 999 postgres
useradd --system --uid 999 --gid postgres --home-dir /var/lib/postgresql --shell /bin/bash postgres

apt-get update --error-on=any
apt_install postgresql-common ca-certificates libnss-wrapper tini
if ! is_available; then
  # Each Debian release has one major version. The PostgreSQL project's repository has the others.
  /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y && is_available ||
    fail "the base image's Debian release lacks it, and the PostgreSQL Apt repository is unreachable or lacks it too.
Hint: check the network, or set the build argument POSTGRES to Debian's version (15 in Debian 12)."
  # Upgrade it before its configuration file is changed.
  apt_install postgresql-common
fi
# The package would otherwise create its own cluster.
echo 'create_main_cluster = false' >> /etc/postgresql-common/createcluster.conf
# pgBackRest must be newer than PostgreSQL. The repository that has this major version also has such a release.
apt_install "postgresql-$major" pgbackrest
# Before 1.20, PgBouncer looks up passwords in each client's database. build_pgbouncer.sh then builds a newer one.
if dpkg --compare-versions "$(apt-cache policy pgbouncer | sed -n 's/^ *Candidate: //p')" ge 1.20; then
  apt_install pgbouncer
else
  apt_install libevent-2.1-7 libc-ares2
fi
apt-get clean
rm -rf /var/lib/apt/lists/*
