/** What a program needs to run. The demo finds its processes by its variable. */
const NEEDED: ReadonlySet<string> = new Set([
  ...["PATH", "HOME", "USER", "LOGNAME", "SHELL", "TMPDIR", "TZ", "LD_LIBRARY_PATH"],
  "QUORATE_DEMO_HOME",
]);

/**
 * Variables that change what a program of Postgres does, or the library `pg`. Those of pgBackRest do not. PG_OOM_ADJUST_FILE and
 * PG_OOM_ADJUST_VALUE are for Postgres: by them its backends give up the protection of the postmaster. PG_CLUSTER_CONF_ROOT says
 * where Debian's tools keep their configuration.
 * https://www.postgresql.org/docs/current/kernel-resources.html#LINUX-MEMORY-OVERCOMMIT
 */
const CLIENT_SETTINGS = /^(PG(?!BACKREST_|_OOM_ADJUST_|_CLUSTER_CONF_ROOT$)|NODE_PG_FORCE_NATIVE$)/;

/** Never passed to Postgres: the sidecar's passwords, and variables by which a process speaks to systemd for the sidecar. */
const KEPT_BACK = /^(QUORATE_\w*PASSWORD$|NOTIFY_SOCKET$|WATCHDOG_|LANGUAGE$)/;

/**
 * Removes what the libraries of Postgres read: PGSSLMODE, PGOPTIONS or PGSERVICE are an administrator's settings for
 * `psql`, and would change our own connections, also those over a socket. Call it before any connection is made.
 */
export function forgetClientSettings(environment: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(environment)) if (CLIENT_SETTINGS.test(name)) delete environment[name];
}

/** The environment of a program that the sidecar starts. Messages are English, since the sidecar reads them. */
export function programEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return only(environment, (name) => NEEDED.has(name));
}

/** The environment of Postgres itself, which hands it on to `archive_command`: that may need any variable of the service. */
export function postgresEnvironment(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return only(environment, (name) => NEEDED.has(name) || !(KEPT_BACK.test(name) || CLIENT_SETTINGS.test(name)));
}

function only(environment: NodeJS.ProcessEnv, passes: (name: string) => boolean): NodeJS.ProcessEnv {
  return { ...Object.fromEntries(Object.entries(environment).filter(([name]) => passes(name))), LC_ALL: "C" };
}
