import { traitsOf } from "../versions.js";

export type PendingSettingRow = {
  name: string;
  /** The value in the parameter's base unit, as in pg_settings. `boot` is the default in the same unit. */
  raw: string;
  boot: string | null;
  /** The value as SHOW prints it. */
  shown: string;
  on_command_line: boolean;
  pending: boolean;
  /** The value in the configuration files, or null if none sets it. */
  filed: string | null;
  altered: boolean;
  /** Why PostgreSQL rejects the value in the files. Null if it is in effect or pending a restart. */
  error: string | null;
};

/**
 * $1 lists additional parameters to return. The last line for a name wins. `pending_restart` is also true for a command
 * line parameter that a file sets differently, although a restart would not change it. For hba_file and other paths,
 * the source is then `override`; Patroni leaves such a line in its file.
 */
export const PENDING_SETTINGS = `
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

/** When PostgreSQL last loaded its configuration. The result of `PENDING_SETTINGS` changes only with this time. */
export const SETTINGS_LOAD = "select pg_conf_load_time()::text as loaded_at";

export type HbaErrorRow = { line: number; file: string | null; error: string };

/** The errors in the current pg_hba.conf. The view parses the file without applying it. */
export function hbaErrorsQuery(major: number): string {
  // A line that can never match, such as hostssl without TLS, is still loaded and has a type.
  return `select line_number as line, ${traitsOf(major).extendedHba ? "file_name" : "null::text"} as file, error
            from pg_hba_file_rules where error is not null and type is null order by line_number`;
}

export type IdentErrorRow = { line: number; error: string };

/** The errors in the current pg_ident.conf. With any error, the next start loads no user name maps. */
export const IDENT_ERRORS = `
  select line_number as line, error from pg_ident_file_mappings where error is not null order by line_number`;
