#!/bin/sh
# Starts PgBouncer and the agent that pauses its clients during a leader change.
set -eu
case $(pgbouncer --version) in "PgBouncer 1.1"[0-9].*)
  echo "could not start the pooler: auth_dbname needs PgBouncer 1.20. Hint: run docker compose up --build -d." >&2
  exit 1 ;;
esac
cd /var/run/postgresql
umask 077
printf '"postgres" "%s"\n' "$(cat /etc/quorate/tls/superuser.password)" > users
while :; do
  quorate pooler -c /etc/quorate/quorate.yaml --file "$PWD/quorate.ini" --name pooler || sleep 1
done &
until [ -f quorate.ini ]; do sleep 0.1; done
exec pgbouncer /pooler/pgbouncer.ini
