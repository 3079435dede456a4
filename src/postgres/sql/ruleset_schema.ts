/** Omits IF NOT EXISTS, so that it fails if another role created the schema first. */
export const SCHEMA_CREATE = "create schema quorate";

/** The sidecar's relations. Unlike to_regclass, this needs no privilege on the schema. */
export const OWN_RELATIONS = `
  select c.oid, relname, relowner from pg_class c join pg_namespace n on n.oid = relnamespace
   where nspname = 'quorate'
     and relname in ('ruleset_history', 'current_ruleset', 'leadership_history', 'given_up', 'settings_history',
                     'restore_history')`;

export type SchemaStateRow = {
  present: boolean;
  /**
   * A non-superuser that owns the schema or one of the sidecar's relations. The bootstrap superuser, which owns the
   * catalogs, and the sidecar's role without members are trusted even after SUPERUSER has been revoked.
   */
  untrusted_owner: string | null;
  has_rulesets: boolean;
};

export const SCHEMA_STATE = `
  with own as (${OWN_RELATIONS})
  select to_regnamespace('quorate') is not null as present,
         (select min(rolname::text) from pg_roles r
           where not rolsuper and oid <> 10
             and (rolname <> 'quorate_sidecar' or exists (select from pg_auth_members where roleid = r.oid))
             and oid = any (array(select relowner from own union all select nspowner from pg_namespace where nspname = 'quorate'))
         ) as untrusted_owner,
         (select count(*) = 2 from own where relname in ('ruleset_history', 'current_ruleset')) as has_rulesets`;

/**
 * The lock that an INSERT needs. A stronger one would conflict with ANALYZE, which the owner of the database may run and
 * then prepare. Used with a lock timeout, so that a user's lock makes it fail rather than wait.
 */
export const RULESET_LOCK = "lock table quorate.ruleset_history in row exclusive mode";

/** `evidence` is JSON, so that new fields need no new column. */
export const LEADERSHIP_CREATE = `
  create table if not exists quorate.leadership_history (
    term bigint primary key,
    leader text not null,
    evidence jsonb not null
  )`;
