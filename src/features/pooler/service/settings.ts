/** Checks the PgBouncer version and global settings needed for a leader change without client errors. */
import { DETECT_MAX_MS } from "../../../config/derive.js";
import { PGBOUNCER_SETTINGS, pgbouncerSettings } from "../../../config/pgbouncer_settings.js";
import { compareVersion, untestedVersion } from "../../../platform/tested_versions.js";
import { errorFinding, type Finding, type FindingCode, warningFinding } from "./finding.js";

/** Limitations and the versions that removed them, from PgBouncer's changelog. */
const FIXED_IN: readonly (readonly [string, string])[] = [
  ["1.21", "named prepared statements fail in transaction mode"],
  ["1.24", "a transaction that hangs on a dead server can only be ended by disconnecting all clients of its database"],
];

/** By how much the keepalives may be slower than the recommended ones. */
const KEEPALIVE_SLACK_S = 5;

const recommended = (name: keyof typeof PGBOUNCER_SETTINGS) => `${name} = ${PGBOUNCER_SETTINGS[name]}`;

export function checkVersion(version: string): readonly Finding[] {
  const isBefore = (since: string) => compareVersion(version, since) < 0;
  const findings: Finding[] = [];
  const add = (code: FindingCode, what: string, next: string) => findings.push(warningFinding(code, what, next));
  const limitations = FIXED_IN.filter(([since]) => isBefore(since)).map(([, what]) => what);
  if (limitations.length > 0)
    add("old_version", `PgBouncer ${version}: ${limitations.join("; ")}`, "install PgBouncer 1.24 or newer");
  if (isBefore("1.26.1"))
    add(
      "security_advisories",
      `PgBouncer ${version} has known vulnerabilities, such as CVE-2026-107350, unless its package is patched`,
      "install PgBouncer 1.26.1 or newer, or a package with its security fixes",
    );
  if (!isBefore("1.26"))
    add(
      "no_suspend",
      `PgBouncer ${version} has no SUSPEND: after a failover, it may disconnect a client that begins a transaction ` +
        "during the pool's first login to the new leader",
      "make applications reconnect and retry after SQLSTATE 08P01",
    );
  const untested = untestedVersion("PgBouncer", version);
  if (untested !== null) add("untested_version", untested, "test a switchover and a failover under load");
  return findings;
}

/**
 * @param config from SHOW CONFIG, with times in seconds.
 * @param pooled whether a database of the cluster sets transaction or statement mode for itself.
 * @param detectMs the cluster's failure detection timeout, or null if it is unknown.
 */
export function checkSettings(
  config: ReadonlyMap<string, unknown>,
  holdMs: number,
  pooled = false,
  detectMs: number | null = null,
): readonly Finding[] {
  const seconds = (key: string) => Number(config.get(key));
  const findings: Finding[] = [];
  if (config.get("pool_mode") === "session") {
    const what =
      "pool_mode is session: a switchover closes the connections of all clients whose database or role sets no " +
      "other mode";
    findings.push((pooled ? warningFinding : errorFinding)("pool_mode", what, recommended("pool_mode")));
  }
  if (seconds("server_login_retry") > 1) {
    const what = `server_login_retry is ${seconds("server_login_retry")} s: clients wait that long after a failed login`;
    findings.push(errorFinding("server_login_retry", what, recommended("server_login_retry")));
  }
  findings.push(...checkHoldTimeouts(config, holdMs / 1000));
  if (seconds("server_connect_timeout") > 5) {
    const what = `server_connect_timeout is ${seconds("server_connect_timeout")} s: a connection attempt to a dead host takes that long`;
    findings.push(warningFinding("server_connect_timeout", what, recommended("server_connect_timeout")));
  }
  // The setting exists since 1.21. Its default is 0 before 1.24.
  if (config.get("max_prepared_statements") === "0") {
    const what = "max_prepared_statements is 0: named prepared statements fail in transaction mode";
    findings.push(warningFinding("max_prepared_statements", what, "max_prepared_statements = 200"));
  }
  return [
    ...findings,
    ...checkServerCheck(config),
    ...checkKeepalive(config, detectMs),
    ...checkStartupParameters(config),
  ];
}

/** PgBouncer applies each of these to the clients that it holds. */
function checkHoldTimeouts(config: ReadonlyMap<string, unknown>, holdS: number): readonly Finding[] {
  return (["query_wait_timeout", "query_timeout", "client_login_timeout"] as const).flatMap((name) => {
    const limitS = Number(config.get(name) ?? 0);
    if (limitS === 0 || limitS >= holdS) return [];
    const what = `${name} is ${limitS} s, less than --hold (${holdS} s): paused clients get errors before the pause ends`;
    if (name === "query_timeout")
      return warningFinding(name, what, "query_timeout = 0, and limit queries with PostgreSQL's statement_timeout");
    return (name === "query_wait_timeout" ? errorFinding : warningFinding)(name, what, `${name} = ${holdS}`);
  });
}

/**
 * The agent detects a crash some milliseconds late, and a frozen leader after seconds. Clients that begin meanwhile
 * wait only if PgBouncer tests each connection before it assigns it.
 */
function checkServerCheck(config: ReadonlyMap<string, unknown>): readonly Finding[] {
  const consequence =
    "a client that begins a transaction just after the leader fails gets a dead connection and an error";
  const delayS = Number(config.get("server_check_delay"));
  const findings: Finding[] = [];
  if (delayS !== 0)
    findings.push(
      warningFinding(
        "server_check",
        `server_check_delay is ${delayS} s: ${consequence}`,
        recommended("server_check_delay"),
      ),
    );
  if ((config.get("server_check_query") ?? "") === "")
    findings.push(
      warningFinding("server_check", `server_check_query is empty: ${consequence}`, "server_check_query = select 1"),
    );
  return findings;
}

function checkKeepalive(config: ReadonlyMap<string, unknown>, detectMs: number | null): readonly Finding[] {
  const names = ["tcp_keepalive", "tcp_keepidle", "tcp_keepintvl", "tcp_keepcnt"] as const;
  const values = names.map((name) => Number(config.get(name)));
  const [, idleS = 0, intervalS = 0, count = 0] = values;
  const slowest = pgbouncerSettings(detectMs ?? DETECT_MAX_MS);
  const maxS = slowest.tcp_keepidle + slowest.tcp_keepintvl * slowest.tcp_keepcnt + KEEPALIVE_SLACK_S;
  // 0 selects the kernel's default, which is over two hours in total.
  if (!values.includes(0) && idleS + intervalS * count <= maxS) return [];
  const what = `TCP keepalives are not set to detect a dead host within ${maxS} s: its connections stay in the pool`;
  const wanted = pgbouncerSettings(detectMs ?? undefined);
  return [warningFinding("tcp_keepalive", what, names.map((name) => `${name} = ${wanted[name]}`).join(", "))];
}

function checkStartupParameters(config: ReadonlyMap<string, unknown>): readonly Finding[] {
  const listed = (key: string): readonly string[] => String(config.get(key) ?? "").match(/[\w.]+/g) ?? [];
  const ignored = listed("ignore_startup_parameters");
  const needed = PGBOUNCER_SETTINGS.ignore_startup_parameters;
  if ([...ignored, ...listed("track_extra_parameters")].includes(needed)) return [];
  const what = `ignore_startup_parameters lacks ${needed}: JDBC drivers that send it cannot log in`;
  return [warningFinding("startup_parameters", what, `ignore_startup_parameters = ${[...ignored, needed].join(",")}`)];
}
