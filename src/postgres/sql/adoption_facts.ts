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
