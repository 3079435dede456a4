/** What of a Postgres that is not adopted yet could stand in the way, and where its log ends. */
export const ADOPTION_FACTS = `
  select pg_is_in_recovery() as in_recovery,
         (case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
               else pg_current_wal_flush_lsn() end)::text as lsn,
         -- A copy that was once started by itself receives the log of the primary, and cannot replay it.
         (case when not pg_is_in_recovery() then null
               when pg_is_wal_replay_paused() or current_setting('recovery_min_apply_delay') <> '0' then null
               else pg_last_wal_replay_lsn() end)::text as replayed,
         (select received_tli from pg_stat_wal_receiver) as received_timeline,
         to_regnamespace('quorate') is not null as has_rules,
         exists (select from pg_roles where rolname = $1) as has_role,
         exists (select from pg_stat_progress_basebackup) as backs_up,
         -- The names that these programs give themselves. People choose others that are like them, for standbys and for tools.
         (select min(application_name) from pg_stat_activity
           where backend_type = 'client backend' and application_name ~ '^(Patroni( heartbeat| restapi)?|repmgrd?|pg_auto.*)$') as manager,
         case when current_setting('archive_mode') <> 'off' then current_setting('archive_command') else '' end as archives,
         current_setting('config_file') as config_file`;

export type AdoptionFactsRow = {
  in_recovery: boolean;
  lsn: string | null;
  /** Null: it replays later on purpose, or is a primary. */
  replayed: string | null;
  received_timeline: number | null;
  has_rules: boolean;
  has_role: boolean;
  backs_up: boolean;
  manager: string | null;
  archives: string;
  config_file: string;
};

/** What a configuration of Quorate has to know of a Postgres that it is written for. */
export const PLAN_FACTS = `
  select current_setting('server_version') as version,
         current_setting('data_directory') as data_directory,
         current_setting('port')::int as port,
         pg_is_in_recovery() as in_recovery,
         pg_read_file(current_setting('hba_file')) as hba,
         coalesce(pg_read_file(current_setting('ident_file'), 0, 1000000, true), '') as ident,
         array(select distinct host(client_addr) from pg_stat_replication
                where client_addr is not null and application_name !~ 'backup|receivewal') as standbys,
         array(select slot_name::text from pg_replication_slots join pg_stat_replication on pid = active_pid
                where slot_type = 'physical' and not temporary and replay_lsn is not null order by 1) as standby_slots,
         array(select slot_name::text from pg_replication_slots where slot_type = 'logical') as logical_slots,
         array(select slot_name::text from pg_replication_slots where not active) as idle_slots,
         array(select distinct usename::text from pg_stat_activity
                where backend_type = 'client backend' and client_addr is null and pid <> pg_backend_pid()) as local_users`;

export type PlanFactsRow = {
  version: string;
  data_directory: string;
  port: number;
  in_recovery: boolean;
  hba: string;
  ident: string;
  standbys: string[];
  standby_slots: string[];
  logical_slots: string[];
  idle_slots: string[];
  local_users: string[];
};

/**
 * For `with`: the last line of each setting in the files that Postgres has read. `pg_settings` tells nothing of a line if a
 * role, a database or the session itself has another value, and the sidecar's own sessions bring many.
 */
export const FILED_SETTINGS = `
  filed as (
    select distinct on (lower(name)) lower(name) as name, setting, sourcefile
      from pg_file_settings where error is null
     order by lower(name), seqno desc)`;

/** Sources of a value that hides the server's from this session. */
export const OF_SESSIONS = `('global', 'database', 'user', 'database user', 'client', 'session')`;

/** Every setting of the server that is not a default, with its unit, as a configuration file would say it. */
export const PLAN_SETTINGS = `
  with ${FILED_SETTINGS}
  select s.name, case when s.source in ${OF_SESSIONS} then f.setting else current_setting(s.name) end as value
    from pg_settings s left join filed f on f.name = lower(s.name)
   where s.source in ('configuration file', 'command line', 'environment variable') or s.name = 'ident_file'
      or (s.source in ${OF_SESSIONS} and f.name is not null)
   order by s.name`;

export type PlanSettingRow = { name: string; value: string };
