#!/bin/sh
# Runs quorate, psql or pgbouncer, whichever name it is called by, under any UID and on a read-only root file system.
# This is not done in the entry point, because `docker exec` and the `command` of a Kubernetes pod bypass it.
set -eu

# /dev/shm is writable in every container.
[ -w "${TMPDIR:-/tmp}" ] || export TMPDIR=/dev/shm

# initdb and libpq fail if the UID has no passwd entry, so nss_wrapper supplies one.
uid=$(id -u)
if ! getent passwd "$uid" > /dev/null; then
  [ "${HOME:-/}" != / ] || export HOME=/var/lib/postgresql
  passwd=/dev/shm/quorate-passwd-$uid
  if [ ! -O "$passwd" ]; then
    draft=$(mktemp "$passwd.XXXXXX")
    # The name is the number, so that a hint such as `chown NAME` also works outside the container.
    { cat /etc/passwd && echo "$uid:x:$uid:$(id -g)::$HOME:/bin/bash"; } > "$draft"
    mv -fT "$draft" "$passwd"
  fi
  export LD_PRELOAD="libnss_wrapper.so${LD_PRELOAD:+:$LD_PRELOAD}" NSS_WRAPPER_PASSWD="$passwd" NSS_WRAPPER_GROUP=/etc/group
fi

case ${0##*/} in
  psql) exec /usr/bin/psql "$@" ;;
  pgbouncer) exec /usr/sbin/pgbouncer "$@" ;;
  *) exec /usr/local/lib/node_modules/quorate/bin/quorate.js "$@" ;;
esac
