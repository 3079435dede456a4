/**
 * The settings of every connection that a migration opens. The owner of a database or a role can change their defaults
 * with ALTER DATABASE and ALTER ROLE, so whatever the migration depends on is set here.
 */

import { DISABLE_TRANSACTION_TIMEOUT, NO_TIMEOUTS, noTimeouts } from "../../../postgres/session/startup_options.js";

type Settings = Readonly<Record<string, string>>;

/**
 * - `migration`: fixed output formats and an empty search path, so that both clusters print a value in the same way.
 * - `application`: the time zone, search path and formats that the application has. Use it only to evaluate the
 *   application's objects. Any unqualified name, including an operator or a type, may resolve to a user's object in
 *   such a session.
 */
export type SessionKind = "migration" | "application";

/** The cluster that subscribes is read-only by default. */
const WRITABLE: Settings = { default_transaction_read_only: "off" };

/** Accepts every value that another server has printed. */
const INPUT_FORMATS: Settings = { array_nulls: "on", xmloption: "content" };

const OUTPUT_FORMATS: Settings = {
  datestyle: "ISO",
  intervalstyle: "postgres",
  extra_float_digits: "3",
  timezone: "UTC",
  bytea_output: "hex",
};

/** Raises an error where a policy would hide rows or run its author's code. */
const NO_POLICIES: Settings = { row_security: "off" };

const EVERY_SESSION: Settings = {
  ...NO_TIMEOUTS,
  ...WRITABLE,
  // Commits prove what is durable, and only a warning shows that the wait for the quorum was cancelled.
  synchronous_commit: "on",
  client_min_messages: "warning",
  // A statement that waits and then updates must see what was committed meanwhile.
  default_transaction_isolation: "read committed",
  standard_conforming_strings: "on",
  exit_on_error: "off",
};

const SESSIONS: Readonly<Record<SessionKind, Settings>> = {
  migration: {
    ...EVERY_SESSION,
    ...INPUT_FORMATS,
    ...OUTPUT_FORMATS,
    ...NO_POLICIES,
    search_path: "",
    quote_all_identifiers: "off",
    transform_null_equals: "off",
  },
  application: EVERY_SESSION,
};

const assignments = (settings: Settings) =>
  Object.entries(settings).map(([name, value]) => `${name}=${value.replaceAll(" ", "\\ ")}`);

const asOptions = (settings: Settings) =>
  assignments(settings)
    .map((assignment) => `-c ${assignment}`)
    .join(" ");

/** For the startup packet, where they override ALTER ROLE and ALTER DATABASE. */
export const startupSettings = (kind: SessionKind): readonly string[] => assignments(SESSIONS[kind]);

/** `options` of the client programs. pg_dump and pg_restore turn `transaction_timeout` off themselves. */
export const CLIENT_BINARY_OPTIONS = asOptions({
  ...NO_TIMEOUTS,
  ...WRITABLE,
  ...INPUT_FORMATS,
  standard_conforming_strings: "on",
});

/**
 * For the connections that a subscription opens. PostgreSQL sets their output formats. @param major of the publisher.
 */
export const walsenderSettings = (major: number): Settings => ({ ...noTimeouts(major), ...NO_POLICIES, role: "none" });

export const walsenderOptions = (major: number): string => asOptions(walsenderSettings(major));

/**
 * For apply and table synchronization workers. They evaluate generated columns, constraints and index expressions, so
 * they keep the time zone and the other settings of the database. PostgreSQL empties their search path.
 * @param major of the subscriber.
 */
export const workerSettings = (major: number): Settings => ({
  ...noTimeouts(major),
  ...WRITABLE,
  ...INPUT_FORMATS,
  role: "none",
});

/** The following statements run under the application's search path too, so they qualify every name. */
const IS = "operator(pg_catalog.=)";
const THIS_DATABASE = `(select oid from pg_catalog.pg_database where datname ${IS} pg_catalog.current_database())`;
const roleNamed = (name: string) => `(select oid from pg_catalog.pg_roles where rolname ${IS} ${name})`;
const STORED = `
  select setdatabase, setrole, option_name as name, option_value as value
    from pg_catalog.pg_db_role_setting, pg_catalog.pg_options_to_table(setconfig)
   where setdatabase ${IS} 0::pg_catalog.oid or setdatabase ${IS} ${THIS_DATABASE}`;

/**
 * Undoes ALTER DATABASE SET role. The default role of the login itself stays: managed services grant privileges through
 * it.
 */
const LOGIN_ROLE = `
  select pg_catalog.set_config('role', coalesce((
           select value from (${STORED}) as own where name ${IS} 'role' and setrole ${IS} ${roleNamed("session_user")}
            order by setdatabase desc limit 1), 'none'), false)
    from (${STORED}) as stored where name ${IS} 'role' and setrole ${IS} 0::pg_catalog.oid`;

/**
 * The DDL of a migration must not fire the application's event triggers. On the subscriber they would add rows that the
 * publisher does not have, and on either cluster they would run with the privileges of this session. A role that may
 * not change the setting never writes to a subscriber.
 */
const NO_TRIGGERS = `
  select pg_catalog.set_config('session_replication_role', 'replica', false)
   where pg_catalog.has_parameter_privilege('session_replication_role', 'set')`;

/** What a startup packet cannot express. */
const AFTER_LOGIN = `${LOGIN_ROLE}; ${NO_TRIGGERS}`;

/** @param role the value of that setting after the login. Without a default role there is nothing to undo. */
export const afterLogin = (role: string | null): string => (role === "none" ? NO_TRIGGERS : AFTER_LOGIN);

/**
 * Returns a session to its state after login. RESET restores the values of the startup packet. DISCARD ALL cannot share
 * a round trip with other statements.
 */
export const RESET_SESSION = `
  reset role; reset all; ${DISABLE_TRANSACTION_TIMEOUT}; select pg_catalog.pg_advisory_unlock_all(); ${AFTER_LOGIN}`;

const NEVER_FROM_A_ROLE = [
  ...Object.keys({ ...EVERY_SESSION, ...noTimeouts(Number.POSITIVE_INFINITY) }),
  ...["role", "session_authorization", "session_replication_role", "client_encoding"],
];

/** Applies the settings of ALTER ROLE for the role named $1. Those for this database take precedence. */
export const SETTINGS_OF_ROLE = `
  select pg_catalog.set_config(name, value, false) from (
    select distinct on (name) name, value from (${STORED}) as stored
     where setrole ${IS} ${roleNamed("$1::pg_catalog.name")}
       and not name ${IS} any ('{${NEVER_FROM_A_ROLE.join(",")}}'::pg_catalog.text[])
     order by name, setdatabase desc) as chosen`;

/**
 * Keeps statements and their parameters out of the server log, `pg_stat_activity` and `pg_stat_statements`. Needs a
 * superuser.
 */
export const UNLOGGED = Object.entries({
  log_statement: "none",
  log_min_error_statement: "panic",
  log_min_duration_statement: "-1",
  log_min_duration_sample: "-1",
  log_transaction_sample_rate: "0",
  log_parameter_max_length: "0",
  log_parameter_max_length_on_error: "0",
  debug_print_parse: "off",
  debug_print_rewritten: "off",
  debug_print_plan: "off",
  track_activities: "off",
  "pg_stat_statements.track": "none",
  "auto_explain.log_min_duration": "-1",
  "pgaudit.log": "none",
})
  .map(([name, value]) => `set ${name} = '${value}'`)
  .join("; ");
