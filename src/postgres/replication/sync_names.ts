/**
 * Changes `synchronous_standby_names`, the setting by which Postgres makes a commit wait for its quorum, and proves
 * that the new value is in force: docs/development/postgres.md#changing-synchronous_standby_names
 */
import { randomBytes } from "node:crypto";
import { type Deadline, deadlineAfter, poll } from "../../platform/polling.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import {
  SYNC_NAMES,
  type SyncNamesRow,
  TERMINATE_BACKENDS,
  WAL_MARK,
  WALSENDERS_COUNTED,
  type WalsenderCountedRow,
} from "../sql/replication.js";
import type { PostgresControl } from "./revoke.js";

export interface LoadedNames {
  /** synchronous_standby_names on a new connection: only such a one shows what the postmaster has loaded. */
  loadedNames(): Promise<string>;
}

export interface SyncNamesOptions {
  readonly session: SqlRunner;
  readonly control: Pick<PostgresControl, "setAutoConf" | "reload"> & LoadedNames;
  readonly names: string;
  readonly deadlineMs: number;
}

/** `holdouts`: walsenders that may still release commits by older names. */
export type NamesOutcome =
  | { readonly kind: "in_force" }
  | { readonly kind: "failed"; readonly reason: string; readonly holdouts: readonly string[] };

const POLL_MS = 2;
/** Of a question that an open session answers: commits wait meanwhile. */
const SHOWN_POLL_MS = 1;
/** The part of the deadline in which every walsender must load the gate. It usually takes some milliseconds. */
const PATIENCE = 0.4;
/** How long the mark waits for walsenders that load the new names. */
const MARK_WAITS_MS = 500;
const GATE = 'ANY 1 ("gate ';

/** Whether these names are those of a gate: no commit is released while they are in force. */
export function isGate(names: string): boolean {
  return names.startsWith(GATE);
}

/**
 * For a running leader. Walsenders load a new value one after another, and one that has loaded it counts those that have
 * not: out of both lists Postgres would release commits with too few copies. So the names first become a gate, which no
 * follower satisfies. Once no walsender counts, the new names follow. After `in_force` no commit is released under the
 * old ones.
 *
 * @param options.proven the names that are known to be in force, or null. If a walsender does not load the gate, they come
 * back, and commits go on. Without them the gate stays, and commits wait.
 */
export async function putNamesInForce(
  options: SyncNamesOptions & { readonly proven: string | null },
): Promise<NamesOutcome> {
  const { session, names, proven } = options;
  const deadline = deadlineAfter(options.deadlineMs);
  const { names: before } = await oneRow<SyncNamesRow>(session, SYNC_NAMES);
  const refused = refusal(names, before);
  if (refused !== null) return refused;
  const gate = `${GATE}${randomBytes(6).toString("hex")}")`;
  if (!(await load(options, gate, deadline))) return notLoaded(options);
  const holdouts = await untilNoneCounts(session, deadlineAfter(deadline.leftMs() * PATIENCE));
  if (holdouts.length > 0) {
    if (before === proven || before === names) await reopen(options, before, deadline);
    return failed(
      `walsenders did not load new names in time: ${holdouts.join(", ")}; look why their followers do not answer`,
      holdouts,
    );
  }
  return (await reopen(options, names, deadline)) ? { kind: "in_force" } : notLoaded(options);
}

type WalsenderNamedRow = { pid: number; application_name: string };

/** Walsenders whose name is in the setting $1. Postgres ignores case here, and so does this query. */
const WALSENDERS_NAMED = `
  select pid, application_name
    from pg_stat_replication
   where state <> 'backup' and application_name <> ''
     and position('"' || lower(application_name) || '"' in lower($1)) > 0`;

/**
 * For a standby that is about to be promoted. No commit waits there, so a new connection that shows the names is proof
 * enough: every later walsender starts with them.
 *
 * @param options.proven such a connection was seen before any follower heard of this term. So followers that are connected
 * already have the names too. Else their connections end, and they come back.
 */
export async function putNamesBeforePromotion(
  options: SyncNamesOptions & { readonly proven: boolean },
): Promise<NamesOutcome> {
  const { session, names, proven } = options;
  const { names: shown } = await oneRow<SyncNamesRow>(session, SYNC_NAMES);
  if (proven && shown === names) return { kind: "in_force" };
  const refused = refusal(names, shown);
  if (refused !== null) return refused;
  const deadline = deadlineAfter(options.deadlineMs);
  if (!(await load(options, names, deadline))) return notLoaded(options);
  const older = await session.query<WalsenderNamedRow>(WALSENDERS_NAMED, [names]);
  const pids = older.map(({ pid }) => pid);
  const ended = await poll(deadline, POLL_MS, async () => {
    const left = (await session.query<WalsenderNamedRow>(WALSENDERS_NAMED, [names])).filter(({ pid }) =>
      pids.includes(pid),
    );
    if (left.length > 0) await session.query(TERMINATE_BACKENDS, [left.map(({ pid }) => pid)]);
    return left.length === 0 || undefined;
  });
  if (ended === true) return { kind: "in_force" };
  const holdouts = older.map((row) => row.application_name);
  return failed(`the connections of ${holdouts.join(", ")} do not end; kill their walsenders`, holdouts);
}

function refusal(names: string, before: string): Failed | null {
  if (names === "") return failed("synchronous_standby_names must never be empty: commits would not wait for a quorum");
  // After empty names new ones take effect late, and thousands of commits return unprotected: docs/development/postgres.md#trap-16
  return before === ""
    ? failed("synchronous_standby_names is empty, so a new value would take effect late: start this Postgres safely")
    : null;
}

/** False: a new connection did not show the names in time. */
async function load(options: SyncNamesOptions, names: string, deadline: Deadline): Promise<boolean> {
  await write(options, names);
  return isShown(options, names, deadline);
}

async function write({ control }: SyncNamesOptions, names: string): Promise<void> {
  await control.setAutoConf({ synchronous_standby_names: names });
  await control.reload();
}

/** The postmaster loads new settings before it takes another connection, so the first one mostly shows them. */
async function isShown({ control }: SyncNamesOptions, names: string, deadline: Deadline): Promise<boolean> {
  return (await poll(deadline, POLL_MS, async () => (await control.loadedNames()) === names || undefined)) === true;
}

/**
 * A walsender loads new settings at the top of its loop, before it reads the next report. One that slept there after the
 * postmaster had the gate has nothing older half loaded. If it has no priority in a later look, it releases nothing, and
 * nobody counts it. @returns those of which that is not known in time.
 */
async function untilNoneCounts(session: SqlRunner, deadline: Deadline): Promise<readonly string[]> {
  const slept = new Set<number>();
  let holdouts: readonly WalsenderCountedRow[] = [];
  await poll(deadline, POLL_MS, async () => {
    const rows = await session.query<WalsenderCountedRow>(WALSENDERS_COUNTED);
    holdouts = rows.filter(({ pid, counted, follower }) => counted || (follower && !slept.has(pid)));
    for (const { pid, asleep } of rows) if (asleep) slept.add(pid);
    return holdouts.length === 0 || undefined;
  });
  return holdouts.map(({ application_name, pid }) => `${application_name} (pid ${pid})`);
}

/**
 * Puts names in place of the gate. Commits that wait need a report that comes after it: a small record brings one. It is
 * written before a new connection proves the names: until then both the gate and the names may be in force, and neither
 * releases too much.
 */
async function reopen(options: SyncNamesOptions, names: string, deadline: Deadline): Promise<boolean> {
  await write(options, names);
  const isCounted = await poll(deadlineAfter(Math.min(MARK_WAITS_MS, deadline.leftMs())), SHOWN_POLL_MS, async () => {
    const rows = await options.session.query<WalsenderCountedRow>(WALSENDERS_COUNTED);
    return rows.every((row) => row.counted || !names.includes(`"${row.application_name}"`)) || undefined;
  });
  await options.session.query(WAL_MARK);
  if (!(await isShown(options, names, deadline))) return false;
  // A walsender that was late has missed the first record.
  if (isCounted !== true) await options.session.query(WAL_MARK);
  return true;
}

type Failed = Extract<NamesOutcome, { kind: "failed" }>;

function notLoaded({ deadlineMs }: SyncNamesOptions): Failed {
  return failed(
    `the new synchronous_standby_names are not in force after ${deadlineMs} ms: look for another file or ALTER SYSTEM that sets them`,
  );
}

function failed(reason: string, holdouts: readonly string[] = []): Failed {
  return { kind: "failed", reason, holdouts };
}
