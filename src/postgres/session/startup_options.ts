/**
 * Session parameters of the sidecar's connections. Sent in the startup packet, they override ALTER ROLE and ALTER
 * DATABASE and apply before the first statement. PostgreSQL rejects a connection with an unknown parameter.
 */

import { NO_TRACKING } from "../sql/statement_tracking.js";
import { MAJOR_MIN, parametersFor } from "../versions.js";

/** The timeouts of every version that the server, a database or a role may set. Any role can override them. */
export const NO_TIMEOUTS: Readonly<Record<string, string>> = {
  statement_timeout: "0",
  lock_timeout: "0",
  idle_session_timeout: "0",
  idle_in_transaction_session_timeout: "0",
};

/** Disables all timeouts of this version. */
export function noTimeouts(major: number): Record<string, string> {
  return parametersFor(major, { ...NO_TIMEOUTS, transaction_timeout: "0" });
}

/** Completes `NO_TIMEOUTS` after the login, if the version was not known before it. */
export const DISABLE_TRANSACTION_TIMEOUT = `
  select pg_catalog.set_config('transaction_timeout', '0', false)
   where pg_catalog.current_setting('transaction_timeout', true) is not null`;

/** Overrides parameters that could lock the sidecar out or reduce its privileges. */
const LOGIN_PARAMETERS: Readonly<Record<string, string>> = {
  // A missing library would terminate every new session.
  session_preload_libraries: "",
  local_preload_libraries: "",
  role: "none",
  ...NO_TIMEOUTS,
};

/**
 * A database owner can set the search path of all its sessions. A user's object could then shadow a built-in one and
 * run with the session's privileges.
 */
const SAFE_SEARCH_PATH: Readonly<Record<string, string>> = { search_path: "pg_catalog" };

/** Overrides parameters that could change the meaning of a statement, make it fail or wait, or log every poll. */
const STATEMENT_PARAMETERS: Readonly<Record<string, string>> = {
  session_replication_role: "replica",
  default_transaction_read_only: "off",
  default_transaction_isolation: "read committed",
  default_transaction_deferrable: "off",
  exit_on_error: "off",
  standard_conforming_strings: "on",
  transform_null_equals: "off",
  array_nulls: "on",
  row_security: "on",
  default_table_access_method: "heap",
  default_tablespace: "",
  temp_tablespaces: "",
  temp_file_limit: "-1",
  max_parallel_workers_per_gather: "0",
  jit: "off",
  DateStyle: "ISO",
  bytea_output: "hex",
  log_statement: "none",
  log_duration: "off",
  log_min_duration_statement: "-1",
  // A sampled or failed ALTER ROLE would be logged with its SCRAM verifier.
  log_min_duration_sample: "-1",
  log_transaction_sample_rate: "0",
  log_min_error_statement: "panic",
  // Without the extensions, PostgreSQL accepts these as placeholders.
  "pgaudit.log": "none",
  "auto_explain.log_min_duration": "-1",
  ...NO_TRACKING,
};

/** Returns `options` for a superuser's SQL connection. */
export function sqlOptions(major: number, overrides: Readonly<Record<string, string>>): string {
  return formatOptions(sqlParameters(major, overrides));
}

/** The parameters of `sqlOptions`, for a command line. */
export function sqlParameters(major: number, overrides: Readonly<Record<string, string>>): Record<string, string> {
  const newer = { ...noTimeouts(major), ...parametersFor(major, { event_triggers: "off" }) };
  return { ...LOGIN_PARAMETERS, ...SAFE_SEARCH_PATH, ...STATEMENT_PARAMETERS, ...newer, ...overrides };
}

/**
 * Returns `options` for an administrator's session. They override only what could end the session or fail every
 * statement, so the search path and a read-only default still apply.
 */
export function adminOptions(major: number, overrides: Readonly<Record<string, string>>): string {
  return formatOptions({
    ...LOGIN_PARAMETERS,
    ...noTimeouts(major),
    exit_on_error: "off",
    // A standby rejects serializable transactions.
    default_transaction_isolation: "read committed",
    ...overrides,
  });
}

/** Returns `options` for a superuser's replication connection, which can also run SQL if it names a database. */
export function walsenderOptions(): string {
  return formatOptions({ ...LOGIN_PARAMETERS, ...SAFE_SEARCH_PATH, ...NO_TRACKING });
}

/**
 * Returns `options` for a non-superuser, who cannot set the other parameters.
 * @param major of the server. If it is unknown, `transaction_timeout` still applies.
 */
export function roleOptions(overrides: Readonly<Record<string, string>> = {}, major = MAJOR_MIN): string {
  return formatOptions({ ...SAFE_SEARCH_PATH, ...noTimeouts(major), ...overrides });
}

/** Returns `options` for an unmanaged server of any version. */
export function foreignOptions(): string {
  return formatOptions(SAFE_SEARCH_PATH);
}

export function formatOptions(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(([name, value]) => `-c ${name}=${value.replace(/[\\\s]/g, "\\$&")}`)
    .join(" ");
}
