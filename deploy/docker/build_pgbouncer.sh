#!/bin/sh
# Builds PgBouncer into /built, unless the image has its package. Debian 12 has only 1.18, which lacks auth_dbname, and the
# binary of Debian 13 needs a newer glibc. Its source package has Debian's security fixes, and APT verifies it.
set -eu
mkdir -p /built/usr/sbin
[ ! -x /usr/sbin/pgbouncer ] || exit 0
export DEBIAN_FRONTEND=noninteractive

apt-get update --error-on=any
apt-get install -y --no-install-recommends \
  debian-archive-keyring dpkg-dev gcc libc6-dev make pkgconf libevent-dev libc-ares-dev libssl-dev libpam0g-dev
printf 'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/%s main\n' \
  'debian trixie' 'debian-security trixie-security' > /etc/apt/sources.list.d/pgbouncer.list
apt-get update --error-on=any
cd "$(mktemp -d)"
apt-get source pgbouncer
cd pgbouncer-*/
eval "$(DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --export=sh)"
./configure --with-cares --with-openssl --with-pam
make -j"$(nproc)" pgbouncer
install -s pgbouncer /built/usr/sbin/
install -D -m 644 debian/copyright /built/usr/share/doc/pgbouncer/copyright
