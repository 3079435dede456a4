/** Reads an unmanaged server's WAL position and everything that could block its adoption. */
export const ADOPTION_FACTS = `
  select pg_is_in_recovery() as in_recovery,
         (case when pg_is_in_recovery() then greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
               else pg_current_wal_flush_lsn() end)::text as lsn,
         -- A standby that once ran as a primary receives WAL but cannot replay it.
         (case when not pg_is_in_recovery() then null
               when pg_is_wal_replay_paused() or current_setting('recovery_min_apply_delay') <> '0' then null
               else pg_last_wal_replay_lsn() end)::text as replayed,
         (select received_tli from pg_stat_wal_receiver) as received_timeline,
         to_regnamespace('quorate') is not null as has_rules,
         exists (select from pg_roles where rolname = $1) as has_role,
         exists (select from pg_stat_progress_basebackup) as backs_up,
         -- Match only the names that these tools set themselves. Users choose similar ones for standbys and scripts.
         (select min(application_name) from pg_stat_activity
           where backend_type = 'client backend' and application_name ~ '^(Patroni( heartbeat| restapi)?|repmgrd?|pg_auto.*)$') as manager,
         case when current_setting('archive_mode') <> 'off' then current_setting('archive_command') else '' end as archives,
         (select last_archived_wal from pg_stat_archiver) as last_archived,
         current_setting('config_file') as config_file`;

export type AdoptionFactsRow = {
  in_recovery: boolean;
  lsn: string | null;
  /** Null on a primary, and if replay is deliberately paused or delayed. */
  replayed: string | null;
  received_timeline: number | null;
  has_rules: boolean;
  has_role: boolean;
  backs_up: boolean;
  manager: string | null;
  archives: string;
  last_archived: string | null;
  config_file: string;
};

/** Reads what is needed to generate a Quorate configuration for an existing server. */
export const PLAN_FACTS = `
  select current_setting('server_version') as version,
         (select rolname::text from pg_roles where rolsuper
           order by rolname = session_user and (oid = 10 or inet_server_addr() is null) desc,
                    rolname = 'postgres' and rolcanlogin desc, rolname = session_user desc, rolcanlogin desc, oid
           limit 1) as superuser,
         current_setting('data_directory') as data_directory,
         current_setting('port')::int as port,
         pg_is_in_recovery() as in_recovery,
         pg_read_file('patroni.dynamic.json', 0, 1000000, true) as patroni_dynamic,
         (select coalesce(json_agg(json_build_object('name', r.application_name, 'host', host(r.client_addr))
                                   order by r.application_name), '[]')
            from pg_stat_replication r join pg_stat_activity a using (pid)
           where r.client_addr is not null and r.replay_lsn is not null and a.datid is null) as named_standbys,
         pg_read_binary_file(current_setting('hba_file')) as hba,
         coalesce(pg_read_binary_file(current_setting('ident_file'), 0, 1000000, true), '') as ident,
         (select setting from pg_settings
           where name = 'unix_socket_directories' and source <> 'command line') as socket_dirs,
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
  /**
   * The role that has logged in, unless that is an additional superuser over TCP, for which the sidecar may have no
   * login, and `postgres` is one too. Unknown for a stopped server.
   */
  superuser?: string | null;
  data_directory: string;
  port: number;
  in_recovery: boolean;
  patroni_dynamic: string | null;
  named_standbys: { name: string; host: string }[];
  hba: string;
  ident: string;
  /** Null if set on the command line, as for a temporary start after a restore. */
  socket_dirs?: string | null;
  standbys: string[];
  standby_slots: string[];
  logical_slots: string[];
  idle_slots: string[];
  local_users: string[];
};

/**
 * A CTE with the last line for each parameter in the configuration files. `pg_settings` hides that value if the role,
 * database or session overrides it, as the sidecar's sessions often do.
 */
export const FILE_SETTINGS_CTE = `
  filed as (
    select distinct on (lower(name)) lower(name) as name, setting, sourcefile
      from pg_file_settings where error is null
     order by lower(name), seqno desc)`;

/** Sources that override the server-wide value in this session. */
export const SESSION_SOURCES = `('global', 'database', 'user', 'database user', 'client', 'session')`;

/** All non-default server parameters, with units, in configuration file syntax. */
export const PLAN_SETTINGS = `
  with ${FILE_SETTINGS_CTE}
  select s.name, case when s.source in ${SESSION_SOURCES} then f.setting else current_setting(s.name) end as value
    from pg_settings s left join filed f on f.name = lower(s.name)
   where s.source in ('configuration file', 'command line', 'environment variable') or s.name = 'ident_file'
      or (s.source in ${SESSION_SOURCES} and f.name is not null)
   order by s.name`;

export type PlanSettingRow = { name: string; value: string };
