/**
 * Settings of the sidecar's own connections. They travel in the startup packet, where they beat ALTER ROLE and ALTER
 * DATABASE, and are in force before the first statement. Postgres refuses a connection with a name that it does not know.
 */

/** What would keep the sidecar out, or give it fewer rights. */
const TO_GET_IN: Readonly<Record<string, string>> = {
  // A missing library ends each new session.
  session_preload_libraries: "",
  local_preload_libraries: "",
  role: "none",
  statement_timeout: "0",
};

/**
 * Else an object of a user could stand in for one of Postgres with the same name: the owner of a database sets the path of all
 * sessions there. It would run with the rights of the session.
 */
const NAMES_OF_POSTGRES: Readonly<Record<string, string>> = { search_path: "pg_catalog" };

/** What changes the meaning of a statement, makes it fail, or fills the log with the sidecar's looks. */
const TO_WORK: Readonly<Record<string, string>> = {
  session_replication_role: "replica",
  default_transaction_read_only: "off",
  default_transaction_isolation: "read\\ committed",
  default_transaction_deferrable: "off",
  lock_timeout: "0",
  idle_in_transaction_session_timeout: "0",
  idle_session_timeout: "0",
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
};

/** A value for `options` of a connection that runs SQL. */
export function sqlOptions(major: number, more: Readonly<Record<string, string>>): string {
  const newer = major >= 17 ? { transaction_timeout: "0", event_triggers: "off" } : {};
  return written({ ...TO_GET_IN, ...NAMES_OF_POSTGRES, ...TO_WORK, ...newer, ...more });
}

/** A value for `options` of a walsender. With a database it runs SQL as well. */
export function walsenderOptions(): string {
  return written({ ...TO_GET_IN, ...NAMES_OF_POSTGRES });
}

/** What any role may set: a database or the server may have limits for its clients. */
const TO_STAY: Readonly<Record<string, string>> = {
  statement_timeout: "0",
  lock_timeout: "0",
  idle_session_timeout: "0",
};

/** A value for `options` of a connection as another role than a superuser, which may not set the others. */
export function roleOptions(more: Readonly<Record<string, string>> = {}): string {
  return written({ ...NAMES_OF_POSTGRES, ...TO_STAY, ...more });
}

/** The same for a Postgres of any version that no sidecar has started. */
export function foreignOptions(): string {
  return written(NAMES_OF_POSTGRES);
}

function written(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(([name, value]) => `-c ${name}=${value}`)
    .join(" ");
}
