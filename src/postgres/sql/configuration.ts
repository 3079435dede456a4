export type SettingWaitingRow = {
  name: string;
  /** The value in the unit of the setting, as in pg_settings. `boot` is the default in the same unit. */
  raw: string;
  boot: string | null;
  /** The value as SHOW prints it. */
  shown: string;
  on_command_line: boolean;
  pending: boolean;
  /** The value in the settings files; null: no file has one. */
  filed: string | null;
  altered: boolean;
  /** Why Postgres does not accept the value of the files; null: it is in force, or waits for a restart. */
  error: string | null;
};

/**
 * $1: further settings to return. If several lines of the files set a name, the last one counts. `pending_restart` is
 * true also for a setting of the command line if a file says something else, although no restart would change it. Postgres
 * calls the source of hba_file and other paths `override` then: Patroni leaves one in its file.
 */
export const SETTINGS_WAITING = `
  with filed as materialized (
    select distinct on (lower(name)) lower(name) as name, setting, sourcefile, error
      from pg_file_settings where name is not null order by lower(name), seqno desc)
  select coalesce(s.name, f.name) as name, coalesce(s.setting, '') as raw, s.boot_val as boot,
         coalesce(current_setting(s.name), 'not set') as shown,
         coalesce(s.source in ('command line', 'override'), false) as on_command_line, coalesce(s.pending_restart, false) as pending,
         f.setting as filed, coalesce(f.sourcefile like '%postgresql.auto.conf', false) as altered,
         case when coalesce(s.pending_restart, false) then null else f.error end as error
    from pg_settings s full join filed f on f.name = lower(s.name)
   where s.pending_restart or s.name = any($1) or f.error is not null
      or (s.source = 'command line' and f.sourcefile like '%postgresql.auto.conf')`;

export type SettingsLoadRow = { loaded_at: string };

/** When Postgres last loaded its settings files. Until that changes, `SETTINGS_WAITING` has nothing new. */
export const SETTINGS_LOAD = "select pg_conf_load_time()::text as loaded_at";

export type HbaRefusedRow = { line: number; file: string | null; error: string };

/** What Postgres refuses of the present hba file. It reads the file for this, and puts nothing in force. */
export function hbaRefused(major: number): string {
  // A line that is only of no use, such as hostssl without TLS, is read nevertheless and has a type.
  return `select line_number as line, ${major >= 16 ? "file_name" : "null::text"} as file, error
            from pg_hba_file_rules where error is not null and type is null order by line_number`;
}

export type IdentRefusedRow = { line: number; error: string };

/** What Postgres refuses of the present ident file. After its next start it knows no user name map at all. */
export const IDENT_REFUSED = `
  select line_number as line, error from pg_ident_file_mappings where error is not null order by line_number`;
