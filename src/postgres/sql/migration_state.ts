/** The database in which `quorate migrate` stores the migration state. */
export const MIGRATION_DATABASE = "quorate_move";

export type MigrationOwnerRow = { owner: string; superuser: boolean; replication: boolean };

/** Any role with CREATEDB can create a database with this name. Returns no row if it does not exist. */
export const MIGRATION_OWNER = `
  select rolname::text as owner, rolsuper as superuser, rolreplication as replication
    from pg_database join pg_roles r on r.oid = datdba where datname = '${MIGRATION_DATABASE}'`;

export type MigrationTrustRow = { untrusted: string | null; ready: boolean };

/**
 * Must run in the migration database before any other statement, and reads only catalogs. `untrusted` describes the
 * first object through which another role could run code in this session or forge the state. `ready` means that the
 * tables exist.
 *
 * Superusers, the login role and its default role are trusted. `current_user` is not, because the database owner can
 * choose it with ALTER DATABASE SET role.
 */
export const MIGRATION_TRUST = `
  with trusted as (
    select r.oid from pg_roles r
     where rolsuper or rolname = session_user or exists (
       select from pg_db_role_setting s join pg_roles login on login.oid = s.setrole
        where login.rolname = session_user and s.setdatabase = 0 and 'role=' || r.rolname = any (s.setconfig))
  ), relations as (
    select c.* from pg_class c join pg_namespace n on n.oid = relnamespace where nspname = 'quorate_move'
  ), untrusted (rank, reason) as (
    select 1, format('the database is owned by role %s', datdba::regrole)
      from pg_database where datname = current_database() and datdba not in (table trusted)
    union all
    select 2, format('role %s has the CREATE privilege on the database', case grantee when 0 then 'PUBLIC' else grantee::regrole::text end)
      from pg_database, aclexplode(datacl)
     where datname = current_database() and privilege_type = 'CREATE' and grantee not in (table trusted)
    union all
    select 3, format('schema quorate_move is owned by role %s', nspowner::regrole)
      from pg_namespace where nspname = 'quorate_move' and nspowner not in (table trusted)
    union all
    select 4, format('quorate_move.%I is owned by role %s', relname, relowner::regrole)
      from relations where relowner not in (table trusted)
    union all
    select 5, format('quorate_move.%I is not a plain table', relname)
      from relations where relkind not in ('r', 'i') or relhasrules or relhastriggers or relrowsecurity or relhassubclass
  )
  select (select reason from untrusted order by rank, reason limit 1) as untrusted,
         exists (select from relations where relname = 'clients') as ready`;

export type MigrationStateRow = {
  state: "open" | "shut" | "follows" | "ended" | "left";
  turn: number;
  attempt: string | null;
  /** The client state that the leader last reported. */
  said: string | null;
  near: boolean;
};

export const MIGRATION_STATE = `
  select state, turn, c.attempt, c.said, c.until is not null as near
    from quorate_move.door left join quorate_move.clients c on c.until > pg_catalog.clock_timestamp()`;

export const REPORT_CLIENT_STATE = "update quorate_move.clients set said = $1 where attempt = $2";

/**
 * On the cluster that serves clients: for how many seconds the retained WAL covers a subscriber outage. Null if
 * unlimited.
 */
export const MIGRATION_WAL_HEADROOM = `
  select (min(safe_wal_size) / greatest(1, (
           select wal_bytes / greatest(1, extract(epoch from pg_catalog.now() - stats_reset)) from pg_catalog.pg_stat_wal)))::float8 as seconds
    from pg_catalog.pg_replication_slots where slot_name ~ '^quorate_move_[0-9]+$'`;
