#!/bin/sh
# Inserts five rows per second through PgBouncer and prints each acknowledged row with the node that committed it.
# The first column is the row count, because the sequence skips values at a failover, which would look like data loss.
export PGHOST=127.0.0.1 PGPORT=6432 PGUSER=postgres PGPASSWORD="$(cat /etc/quorate/tls/superuser.password)"
exec psql -qAt -F '   ' <<'SQL'
set local client_min_messages = warning \; create table if not exists writes (n bigserial, at timestamptz default clock_timestamp());
insert into writes default values
returning (select count(*) + 1 from writes), to_char(at, 'HH24:MI:SS.MS'), split_part(current_setting('data_directory'), '/', 6) \watch 0.2
SQL
