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
