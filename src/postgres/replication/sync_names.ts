/**
 * Changes `synchronous_standby_names` and confirms that the new value is in effect:
 * design/promotion.md#changing-synchronous_standby_names
 */

import { randomBytes } from "node:crypto";
import { withHint } from "../../core/failure.js";
import { type Deadline, deadlineAfter, poll } from "../../platform/polling.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { writeWalRecord } from "../session/wal_record.js";
import {
  NOTHING_HIDDEN,
  SYNC_NAMES,
  type SyncNamesRow,
  TERMINATE_BACKENDS,
  WALSENDERS_COUNTED,
  type WalsenderCountedRow,
} from "../sql/replication.js";
import type { PostgresControl } from "./revoke.js";

export interface LoadedNames {
  /** Reads synchronous_standby_names on a new connection, the only way to see what the postmaster has loaded. */
  loadedNames(): Promise<string>;
}

export interface SyncNamesOptions {
  readonly session: SqlRunner;
  readonly control: Pick<PostgresControl, "setAutoConf" | "reload"> & LoadedNames;
  readonly names: string;
  readonly deadlineMs: number;
}

/** `holdouts` lists walsenders that may still release commits under the previous value. */
export type NamesOutcome =
  | { readonly kind: "applied" }
  | { readonly kind: "failed"; readonly reason: string; readonly holdouts: readonly string[] };

const POLL_MS = 2;
/** Poll interval for queries on an open session. It is short because commits are waiting. */
const SESSION_POLL_MS = 1;
/**
 * Fraction of the deadline within which every walsender must load the barrier. This usually takes a few milliseconds.
 */
const BARRIER_DEADLINE_FRACTION = 0.4;
/** How long to wait for walsenders to load the new value before writing the WAL record that triggers status updates. */
const WALSENDER_RELOAD_WAIT_MS = 500;
const BARRIER_PREFIX = 'ANY 1 ("gate ';

/** Whether the value is a barrier, under which no commit is released. */
export function isBarrier(names: string): boolean {
  return names.startsWith(BARRIER_PREFIX);
}

/**
 * Changes the value on a running primary. Walsenders reload one at a time, and one with the new value still counts
 * those with the old one, so a mix of both lists could release a commit with too few acks. The value is therefore first
 * set to a barrier that no follower satisfies. The new value follows once no walsender counts. After `applied`, no
 * commit is released under the old value.
 *
 * @param options.confirmed the value known to be in effect, or null. It is restored if a walsender fails to load the
 * barrier. If it is null, the barrier stays and commits wait.
 */
export async function applySyncStandbyNames(
  options: SyncNamesOptions & { readonly confirmed: string | null },
): Promise<NamesOutcome> {
  const { session, names, confirmed } = options;
  const deadline = deadlineAfter(options.deadlineMs);
  const { names: before } = await oneRow<SyncNamesRow>(session, SYNC_NAMES);
  const refused = rejectEmptyValue(names, before);
  if (refused !== null) return refused;
  const barrier = `${BARRIER_PREFIX}${randomBytes(6).toString("hex")}")`;
  if (!(await load(options, barrier, deadline))) return notLoaded(options);
  const holdouts = await waitForBarrier(session, deadlineAfter(deadline.remainingMs() * BARRIER_DEADLINE_FRACTION));
  if (holdouts.length > 0) {
    if (before === confirmed || before === names) await liftBarrier(options, before, deadline);
    return failed(
      withHint(
        `could not change synchronous_standby_names: these walsenders did not reload in time: ${holdouts.join(", ")}`,
        "check why their standbys are unresponsive",
      ),
      holdouts,
    );
  }
  return (await liftBarrier(options, names, deadline)) ? { kind: "applied" } : notLoaded(options);
}

type WalsenderNamedRow = { pid: number; application_name: string };

/** Walsenders listed in the value $1. Like PostgreSQL, the query ignores case. */
const WALSENDERS_NAMED = `
  select pid, application_name
    from pg_stat_replication
   where state <> 'backup' and application_name <> '' and ${NOTHING_HIDDEN}
     and position('"' || lower(application_name) || '"' in lower($1)) > 0`;

/**
 * Changes the value on a standby that is about to be promoted. No commits are waiting, so it is enough that a new
 * connection shows the value: every later walsender starts with it.
 *
 * @param options.confirmed such a connection was observed before any follower learned of this term, so existing
 * walsenders have the value too. Otherwise they are terminated, and the followers reconnect.
 */
export async function applySyncStandbyNamesBeforePromotion(
  options: SyncNamesOptions & { readonly confirmed: boolean },
): Promise<NamesOutcome> {
  const { session, names, confirmed } = options;
  const { names: current } = await oneRow<SyncNamesRow>(session, SYNC_NAMES);
  if (confirmed && current === names) return { kind: "applied" };
  const refused = rejectEmptyValue(names, current);
  if (refused !== null) return refused;
  const deadline = deadlineAfter(options.deadlineMs);
  if (!(await load(options, names, deadline))) return notLoaded(options);
  const older = await session.query<WalsenderNamedRow>(WALSENDERS_NAMED, [names]);
  const pids = older.map(({ pid }) => pid);
  const terminated = await poll(deadline, POLL_MS, async () => {
    const remaining = (await session.query<WalsenderNamedRow>(WALSENDERS_NAMED, [names])).filter(({ pid }) =>
      pids.includes(pid),
    );
    if (remaining.length > 0) await session.query(TERMINATE_BACKENDS, [remaining.map(({ pid }) => pid)]);
    return remaining.length === 0 || undefined;
  });
  if (terminated === true) return { kind: "applied" };
  const holdouts = older.map((row) => row.application_name);
  return failed(
    withHint(`could not terminate the replication connections of ${holdouts.join(", ")}`, "kill their walsenders"),
    holdouts,
  );
}

function rejectEmptyValue(names: string, before: string): Failed | null {
  if (names === "") return failed("synchronous_standby_names must never be empty: commits would not wait for a quorum");
  // A previously empty value takes effect late, and thousands of commits return unreplicated:
  // design/postgres.md#trap-16
  return before === ""
    ? failed(
        "synchronous_standby_names is empty, so a new value would take effect too late; PostgreSQL must be restarted " +
          "as a standby",
      )
    : null;
}

/** Returns false if no new connection showed the value in time. */
async function load(options: SyncNamesOptions, names: string, deadline: Deadline): Promise<boolean> {
  await write(options, names);
  return waitUntilLoaded(options, names, deadline);
}

async function write({ control }: SyncNamesOptions, names: string): Promise<void> {
  await control.setAutoConf({ synchronous_standby_names: names });
  await control.reload();
}

/** The postmaster reloads before it accepts another connection, so the first attempt usually succeeds. */
async function waitUntilLoaded({ control }: SyncNamesOptions, names: string, deadline: Deadline): Promise<boolean> {
  return (await poll(deadline, POLL_MS, async () => (await control.loadedNames()) === names || undefined)) === true;
}

/**
 * Waits until no walsender counts toward a commit. A walsender reloads at the top of its loop, before it reads the next
 * status update. If it was observed sleeping there after the postmaster loaded the barrier, no older reload is still in
 * progress. If a later poll shows it without a priority, it neither releases commits nor is counted by others.
 * @returns the walsenders for which this was not confirmed in time.
 */
async function waitForBarrier(session: SqlRunner, deadline: Deadline): Promise<readonly string[]> {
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
 * Replaces the barrier with `names`. Waiting commits need a subsequent status update, which a small WAL record
 * triggers. The record is written before a new connection confirms the value. That is safe, because neither the barrier
 * nor `names` releases a commit too early.
 */
async function liftBarrier(options: SyncNamesOptions, names: string, deadline: Deadline): Promise<boolean> {
  await write(options, names);
  const isCounted = await poll(
    deadlineAfter(Math.min(WALSENDER_RELOAD_WAIT_MS, deadline.remainingMs())),
    SESSION_POLL_MS,
    async () => {
      const rows = await options.session.query<WalsenderCountedRow>(WALSENDERS_COUNTED);
      return rows.every((row) => row.counted || !names.includes(`"${row.application_name}"`)) || undefined;
    },
  );
  await writeWalRecord(options.session);
  if (!(await waitUntilLoaded(options, names, deadline))) return false;
  // A walsender that reloaded late has missed the first record.
  if (isCounted !== true) await writeWalRecord(options.session);
  return true;
}

type Failed = Extract<NamesOutcome, { kind: "failed" }>;

function notLoaded({ deadlineMs }: SyncNamesOptions): Failed {
  return failed(
    withHint(
      `new value of synchronous_standby_names did not take effect within ${deadlineMs} ms`,
      "check whether another configuration file or ALTER SYSTEM overrides it",
    ),
  );
}

function failed(reason: string, holdouts: readonly string[] = []): Failed {
  return { kind: "failed", reason, holdouts };
}
