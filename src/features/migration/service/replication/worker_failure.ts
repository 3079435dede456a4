/**
 * Distinguishes a failing subscription worker from replication lag. PostgreSQL restarts a failed worker indefinitely
 * and counts some of its errors in `pg_stat_subscription_stats`. Their text is only in the server log.
 */

import type { Client } from "pg";
import { identifier, sql } from "../../../../core/sql_hint.js";
import { traitsOf } from "../../../../postgres/versions.js";
import { failureText, SOURCE, TARGET, type WorkerFailure } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { firstValue, majorOf } from "../session.js";
import { ALLOW_WRITES, runOn } from "../sql_advice.js";
import type { MigratedDatabase } from "../state.js";
import { type LogEntry, readServerLog } from "./server_log.js";
import { slotOf } from "./subscription.js";

/**
 * Only the target has the table of DDL replication. `settled`: the apply worker has outlived a failed login or a first
 * change.
 */
const stateSql = (major: number) => `
  select s.subenabled::text as enabled, 'pg_' || s.oid as origin, apply_error_count::text as apply_errors,
         ${traitsOf(major).copyErrorsColumn}::text as sync_errors, w.pid::text, w.received_lsn::text as received, (a.backend_start < pg_catalog.now() - interval '1 s')::text as settled,
         (select remote_lsn::text from pg_catalog.pg_replication_origin_status where external_id = 'pg_' || s.oid) as applied,
         (pg_catalog.to_regclass('quorate_move.held') is not null)::text as on_target,
         array(select relname from pg_catalog.pg_subscription_rel join pg_catalog.pg_class c on c.oid = srrelid
                where srsubid = s.oid and srsubstate not in ('s', 'r')) as pending,
         array(select pid from pg_catalog.pg_stat_subscription where subid = s.oid and pid is not null) as running
    from pg_catalog.pg_subscription s
    left join pg_catalog.pg_stat_subscription_stats on subid = s.oid
    left join pg_catalog.pg_stat_subscription w on w.subid = s.oid and w.relid is null
    left join pg_catalog.pg_stat_activity a using (pid)
   where s.subname = $1`;

interface State {
  readonly enabled: string;
  readonly origin: string;
  readonly apply_errors: string;
  readonly sync_errors: string;
  readonly pid: string | null;
  readonly settled: string | null;
  readonly applied: string | null;
  readonly received: string | null;
  readonly on_target: string;
  readonly pending: readonly string[];
  readonly running: readonly number[];
}

async function stateOf(client: Client, database: MigratedDatabase): Promise<State | null> {
  const json = await firstValue(
    client,
    `select pg_catalog.to_json(state) from (${stateSql(await majorOf(client))}) as state`,
    [slotOf(database)],
  );
  return json === null ? null : (JSON.parse(json) as State);
}

/** One run of a worker. */
export interface Attempt {
  readonly pid: string | null;
  /** Null: the apply worker. */
  readonly table: string | null;
  error: LogEntry | null;
}

const STARTED =
  /^logical replication (?:apply|table synchronization) worker for subscription "(\w+)"(?:, table "(.*)")? has started$/s;

/**
 * An error belongs to the worker with its pid. Without one, the replication origin in its context identifies the apply
 * worker.
 */
export function attemptsIn(entries: readonly LogEntry[], subscription: string, origin: string): readonly Attempt[] {
  const attempts: Attempt[] = [];
  const byPid = new Map<string, Attempt>();
  for (const entry of entries) {
    const { pid, severity, message, context } = entry;
    const [, name, table = null] = STARTED.exec(message) ?? [];
    if (name === subscription) {
      const attempt = { pid, table, error: null };
      attempts.push(attempt);
      if (pid !== null) byPid.set(pid, attempt);
    } else if (severity === "ERROR") {
      const attempt = byPid.get(pid ?? "");
      if (attempt !== undefined) attempt.error = entry;
      else if (context.includes(`"${origin}"`)) attempts.push({ pid, table: null, error: entry });
      byPid.delete(pid ?? "");
    }
  }
  return attempts;
}

const lsn = (text: string) => text.split("/").reduce((high, part) => (high << 32n) + BigInt(`0x${part}`), 0n);

/** The error of the last apply worker that has ended, unless the one that runs now has got past it. */
function applyError(attempts: readonly Attempt[], { pid, settled, received }: State): LogEntry | null {
  // The log is read after the state, so its last worker may be running although the state does not list it.
  const [last, previous] = attempts.filter(({ table }) => table === null).reverse();
  const error = last?.error ?? previous?.error ?? null;
  if (error === null || pid === null) return error;
  const commit = /finished at ([0-9A-F]+\/[0-9A-F]+)/.exec(error.context)?.[1];
  return (commit === undefined ? settled === "true" : lsn(received ?? "0/0") > lsn(commit)) ? null : error;
}

/** A copy that runs again after a single error may take hours, and is not a failure. */
function failedCopy(attempts: readonly Attempt[], { pending, sync_errors: errors }: State): Attempt | null {
  // The log may hold the errors of an earlier subscription with the same name.
  if (Number(errors) === 0) return null;
  for (const name of pending) {
    const [last, ...earlier] = attempts.filter(({ table }) => table === name).reverse();
    if (last?.error != null) return last;
    const [first, second] = earlier;
    if (first?.error != null && second?.error != null) return first;
  }
  return null;
}

const REPAIR = "quorate migrate start";
const RECOPY = "quorate migrate start --resync";
const WRITABLE =
  "as a superuser, after set default_transaction_read_only = off and set session_replication_role = replica";

/**
 * By the text of the error: the log has no SQLSTATE by default. Each has its remedy for the target, then for the
 * source.
 */
const CAUSES: readonly (readonly [WorkerFailure["cause"], RegExp, string, string?])[] = [
  [
    "truncate",
    /^cannot truncate a table referenced/,
    `${REPAIR}, which lets the TRUNCATE pass`,
    `on the source cluster, ${WRITABLE}: drop that foreign key, wait until quorate migrate status shows no error, and create it again`,
  ],
  [
    "schema",
    /^logical replication target relation /,
    `${REPAIR}, which applies schema changes; if the error remains, ${RECOPY}`,
    `make the same schema change on the source cluster, ${WRITABLE}`,
  ],
  [
    "conflict",
    /^duplicate key value|^conflicting key value|^conflict detected|violates .* constraint/,
    `on the target cluster, ${WRITABLE}: delete the conflicting row or drop the constraint. Or ${RECOPY}`,
    `on the source cluster, ${WRITABLE}: delete the conflicting row or drop the constraint`,
  ],
  [
    "connection",
    /could not connect to the publisher/,
    "let the target's primary log in to the source cluster: check that it runs, the network, pg_hba.conf and max_wal_senders",
    "let the source's primary log in to the target cluster: check that it runs, the network, postgres.hba and max_wal_senders",
  ],
];
const OTHER = [
  "fix the cause, and PostgreSQL retries automatically. After a schema change or a failover of the source: " +
    `${REPAIR}. Otherwise ${RECOPY}`,
  "fix the cause, and PostgreSQL retries automatically. To abandon the rollback instead: quorate migrate end",
] as const;

const MAX_ERROR_LENGTH = 1_000;

function describe(state: State, table: string | null, entry: LogEntry | null, log: string): WorkerFailure {
  const [cause, , onTarget, onSource] = CAUSES.find(([, pattern]) => pattern.test(entry?.message ?? "")) ?? [
    "other",
    null,
    ...OTHER,
  ];
  const parts = [
    entry?.message,
    entry?.detail && `DETAIL: ${entry.detail}`,
    entry?.context && `CONTEXT: ${entry.context}`,
  ];
  const remedy = state.on_target === "true" ? onTarget : (onSource ?? onTarget);
  const cluster = state.on_target === "true" ? "target" : "source";
  return {
    worker: table === null ? "apply" : "table_sync",
    table,
    cause,
    error: entry === null ? null : parts.filter(Boolean).join(" ").replace(/\s+/g, " ").slice(0, MAX_ERROR_LENGTH),
    log,
    next:
      entry === null ? `find the error in the server log of the ${cluster}'s primary (${log}); then ${remedy}` : remedy,
  };
}

/** @returns the failure at this moment, which the next retry may end; and the process that had it. */
async function diagnose(client: Client, database: MigratedDatabase, state: State) {
  const { location, entries } = await readServerLog(client);
  const diagnosis = (table: string | null, entry: LogEntry | null) => ({
    failure: describe(state, table, entry, location),
    pid: entry?.pid,
  });
  if (state.enabled === "false") {
    const enable = sql`ALTER SUBSCRIPTION ${identifier(slotOf(database))} ENABLE`;
    const asReplica = sql`SET session_replication_role = replica`;
    const next = runOn(state.on_target === "true" ? TARGET : SOURCE, database.name, ALLOW_WRITES, asReplica, enable);
    return {
      failure: { ...diagnosis(null, null).failure, cause: "disabled", next } satisfies WorkerFailure,
      pid: null,
    };
  }
  const attempts = attemptsIn(entries, slotOf(database), state.origin);
  const [apply, copy] = [applyError(attempts, state), failedCopy(attempts, state)];
  if (apply !== null) return diagnosis(null, apply);
  if (copy !== null) return diagnosis(copy.table, copy.error);
  if (attempts.some(({ pid, error }) => (pid ?? error) !== null)) return null;
  // The log is unreadable or in another language. The counters remain.
  if (state.pid === null && Number(state.apply_errors) > 0) return diagnosis(null, null);
  const [table] = state.pending;
  return table !== undefined && Number(state.sync_errors) > 0 && state.running.length <= 1
    ? diagnosis(table, null)
    : null;
}

/** Up to PostgreSQL 17 a failed login is not counted. */
const isHealthy = (state: State) =>
  state.settled === "true" &&
  Number(state.apply_errors) === 0 &&
  (state.pending.length === 0 || Number(state.sync_errors) === 0);

/** @param client in the database of the subscriber. @returns null if no worker is failing at this moment. */
export async function workerFailure(client: Client, database: MigratedDatabase): Promise<WorkerFailure | null> {
  const state = await stateOf(client, database);
  return state === null || isHealthy(state) ? null : ((await diagnose(client, database, state))?.failure ?? null);
}

export function workerFailed(database: MigratedDatabase, failure: WorkerFailure): MigrationRefused {
  const reason = `replication is failing: ${failureText(database.name, failure)}`;
  return Object.assign(new MigrationRefused(reason, failure.next, "worker_failed"), { failure });
}

const CHECK_EVERY_MS = 500;
/** The first error may precede its remedy, and the second one may be a network fault. */
const PERSISTENT_ATTEMPTS = 3;
const PERSISTENT_MS = 5_000;
const NO_WORKER_MS = 60_000;

/** Is there any worker that copies a table? The subscriptions of all databases share them. */
const COPYING = "select 1 from pg_catalog.pg_stat_subscription where pid is not null and relid is not null";

/** For a loop that waits for a subscription: finds a failure that outlasts PostgreSQL's retries. */
export class WorkerWatch {
  private checkedMs = performance.now();
  private workedMs = performance.now();
  private progress = "";
  private since = { ms: 0, errors: 0, pids: new Set<string>() };

  /** @param copies whether the loop waits for table synchronization too. */
  constructor(
    private readonly client: Client,
    private readonly database: MigratedDatabase,
    private readonly copies: boolean,
  ) {}

  /** Costs nothing in the first half second, so it can be called while writes are blocked. */
  async persistentFailure(): Promise<WorkerFailure | null> {
    const { client, database, copies } = this;
    const nowMs = performance.now();
    if (nowMs - this.checkedMs < CHECK_EVERY_MS) return null;
    this.checkedMs = nowMs;
    const state = await stateOf(client, database);
    if (state === null)
      throw new MigrationRefused(
        `the subscription of database ${database.name} does not exist`,
        "see quorate migrate status",
        "subscription_missing",
      );
    const waitsForCopies = copies && state.pending.length > 0;
    const errors = Number(state.apply_errors) + (copies ? Number(state.sync_errors) : 0);
    const progress = waitsForCopies ? `${state.pending.length}` : `${state.applied}`;
    if (progress !== this.progress) this.since = { ms: nowMs, errors, pids: new Set() };
    this.progress = progress;
    if (waitsForCopies ? (await firstValue(client, COPYING)) !== null : state.pid !== null) this.workedMs = nowMs;

    const diagnosis = isHealthy(state) ? null : await diagnose(client, database, state);
    const failure = copies || diagnosis?.failure.worker === "apply" ? (diagnosis?.failure ?? null) : null;
    if (failure?.cause === "disabled") return failure;
    if (failure !== null && diagnosis?.pid != null) this.since.pids.add(diagnosis.pid);
    const attempts = Math.max(this.since.pids.size, errors - this.since.errors);
    if (failure !== null && attempts >= PERSISTENT_ATTEMPTS && nowMs - this.since.ms > PERSISTENT_MS) return failure;
    if (nowMs - this.workedMs < NO_WORKER_MS) return null;
    if (failure !== null) return failure;
    const next =
      "see the server log of the cluster that does not serve; max_logical_replication_workers or max_worker_processes may be too low there";
    throw new MigrationRefused(
      `replication is not running: no worker has started for database ${database.name} in ${NO_WORKER_MS / 1000} s`,
      next,
      "worker_missing",
    );
  }
}
