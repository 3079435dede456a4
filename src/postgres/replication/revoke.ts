/**
 * Stops a standby from receiving WAL and determines its final position:
 * design/promotion.md#stopping-replication and design/promotion.md#the-final-position
 */

import { Failure } from "../../core/failure.js";
import { RECLONE_HINT } from "../../core/hints.js";
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { formatLsn, parseLsn } from "../../core/wal/lsn.js";
import type { Position, Term } from "../../core/wal/position.js";
import { hasCode } from "../../platform/errors.js";
import { deadlineAfter, poll } from "../../platform/polling.js";
import { signalPid } from "../../platform/process/proc_table.js";
import { noteProgress, type ProgressDeadline } from "../../platform/progress.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory } from "../data_directory/history_file.js";
import { findWalEnd } from "../data_directory/wal_end.js";
import { knownPostmaster } from "../server/postmaster_record.js";
import { serverDeadline } from "../server/server_progress.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { REVOCATION_STATE, type RevocationStateRow } from "../sql/replication.js";
import { ReplayConflicts } from "./replay_conflicts.js";

/** The result of IDENTIFY_SYSTEM. */
export interface Identity {
  readonly systemIdentifier: bigint;
  readonly timeline: Term;
  readonly lsn: Lsn;
  /** synchronous_standby_names as shown on the same connection. */
  readonly names: string;
}

/** Operations on the server that do not use the sidecar's main session. */
export interface PostgresControl {
  /** Writes postgresql.auto.conf directly, since ALTER SYSTEM may be disabled. */
  setAutoConf(settings: Readonly<Record<string, string>>): Promise<void>;
  /** Reloads the configuration with SIGHUP or pg_reload_conf(). */
  reload(): Promise<void>;
  /**
   * Runs IDENTIFY_SYSTEM on a connection opened after the session observed the reload. `finalPosition` relies on this
   * order.
   */
  identify(): Promise<Identity>;
}

export interface RevokeOptions {
  readonly session: SqlRunner;
  readonly control: PostgresControl;
  /** How long the server may make no progress. Replay can take long, and a failover must wait for it. */
  readonly deadlineMs: number;
}

export interface RevocationOptions extends RevokeOptions {
  /** Additional parameters for the same reload, which saves the promotion a second one. */
  readonly extraSettings?: Readonly<Record<string, string>>;
  /**
   * Called once, when the session has observed the reload. From then on the connection for `identify` may be opened.
   */
  readonly reloaded?: () => void;
}

export interface PositionOptions extends RevokeOptions {
  readonly dataDir: string;
}

const POLL_MS = 1;
/** A single poll could fall between two walreceivers. */
const EMPTY_POLLS = 3;
/** Wait event of a startup process that has run out of WAL. It never occurs while a walreceiver is running. */
export const WAIT_END_OF_WAL = "RecoveryRetrieveRetryInterval";
const REREADING_MS = 100;
const PAUSED = "paused";
const NOT_PAUSED = "not paused";
/** A round is repeated only if records were replayed, so the local WAL bounds the number of rounds. */
const ROUNDS_MAX = 1000;
const SQLSTATES_RECOVERY_CONFLICT = ["40001", "40P01"];
const CONFLICTS_MAX = 20;

/**
 * Stops streaming replication. Clearing primary_conninfo is not enough: while replay is paused or in conflict, the
 * startup process ignores the change and the walreceiver keeps acknowledging WAL (design/postgres.md#trap-6).
 * The caller must then run `finalPosition`, which confirms that the startup process has loaded the empty value.
 */
export async function revoke({
  session,
  control,
  deadlineMs,
  extraSettings,
  reloaded,
}: RevocationOptions): Promise<void> {
  const deadline = deadlineAfter(deadlineMs);
  const [before] = await Promise.all([
    readState(session),
    control.setAutoConf({ ...extraSettings, primary_conninfo: "" }),
  ]);
  await control.reload();
  let emptyPolls = 0;
  let reloadObserved = false;
  const done = await poll(deadline, POLL_MS, async () => {
    const state = await readState(session);
    if (!reloadObserved && state.loadedAt !== before.loadedAt) {
      reloadObserved = true;
      reloaded?.();
    }
    if (state.receiverPid === null) emptyPolls++;
    else {
      emptyPolls = 0;
      // pg_terminate_backend refuses auxiliary processes.
      signalPid(state.receiverPid, "SIGTERM");
    }
    return emptyPolls >= EMPTY_POLLS && reloadObserved ? true : undefined;
  });
  if (done === undefined) {
    throw new Failure(
      "REVOKE_FAILED",
      `could not stop streaming replication within ${deadlineMs} ms; PostgreSQL must be fenced and restarted as a ` +
        "standby",
    );
  }
}

/**
 * Returns the timeline and LSN of the last complete record of a *revoked* standby, after it has replayed all its WAL.
 *
 * 1. Open a connection after the session has observed the reload. The postmaster forks it only after signaling all its
 *    children, so the startup process has been signaled too.
 * 2. Wait until the startup process runs out of WAL. Pause it, wait for confirmation, resume it, and wait until it runs
 *    out again at the same LSN. It has then loaded the empty primary_conninfo and searched pg_wal once more. The
 *    receive LSN is ignored, because a partial last record keeps it above the replay LSN.
 * 3. IDENTIFY_SYSTEM reports the replay timeline. If replay is exactly at its switch point, the last record belongs to
 *    the parent timeline.
 */
export async function finalPosition({ session, control, dataDir, deadlineMs }: PositionOptions): Promise<Position> {
  const deadline = serverDeadline(knownPostmaster(dataDir), deadlineMs);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const replayed = await waitForEndOfWal({ session, dataDir }, deadline);
    const identity = await control.identify();
    if ((await pauseAndResume({ session, dataDir }, deadline)) !== replayed) continue;
    return { timeline: await timelineOfRecord(dataDir, identity.timeline, replayed), lsn: replayed };
  }
  throw new Failure(
    "REVOKE_FAILED",
    "could not determine the final WAL position: the standby is still receiving WAL; PostgreSQL must be fenced and " +
      "restarted as a standby",
  );
}

interface State {
  readonly loadedAt: string;
  readonly receiverPid: number | null;
  readonly receiveLsn: Lsn | null;
  readonly replayLsn: Lsn | null;
  readonly pauseState: string;
  readonly startupWait: string | null;
  readonly inConflict: boolean;
}

/**
 * Retries after recovery conflicts. When replay lags far behind, even the shortest conflicting query is canceled
 * immediately.
 */
export async function retryOnRecoveryConflict<T>(query: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await query();
    } catch (error) {
      if (attempt === CONFLICTS_MAX || !hasCode(error, ...SQLSTATES_RECOVERY_CONFLICT)) throw error;
    }
  }
}

async function readState(session: SqlRunner): Promise<State> {
  const row = await retryOnRecoveryConflict(() => oneRow<RevocationStateRow>(session, REVOCATION_STATE));
  return {
    loadedAt: row.loaded_at,
    receiverPid: row.receiver_pid,
    receiveLsn: row.receive_lsn === null ? null : parseLsn(row.receive_lsn),
    replayLsn: row.replay_lsn === null ? null : parseLsn(row.replay_lsn),
    pauseState: row.pause_state,
    startupWait: row.startup_wait,
    inConflict: row.in_conflict,
  };
}

export const REPLAY_RESUME = "select pg_wal_replay_resume()";

type Standby = Pick<PositionOptions, "session" | "dataDir">;

async function waitForEndOfWal(standby: Standby, deadline: ProgressDeadline): Promise<Lsn> {
  return (await replayUntil(standby, deadline, () => false, POLL_MS)).lsn;
}

export interface Replayed {
  readonly lsn: Lsn;
  /** The startup process has run out of WAL. */
  readonly hasEnded: boolean;
}

/**
 * Waits until replay runs out of WAL or `isFarEnough` returns true. Meanwhile it resumes paused replay, which would
 * hide received WAL, cancels conflicting queries and terminates any late walreceiver.
 */
export async function replayUntil(
  { session, dataDir }: Standby,
  deadline: ProgressDeadline,
  isFarEnough: (lsn: Lsn) => boolean,
  intervalMs: number,
): Promise<Replayed> {
  let last: State | undefined;
  const rereadsLastRecord = partialRecordCheck(dataDir);
  const conflicts = new ReplayConflicts(session);
  const replayed = await poll(deadline, intervalMs, async () => {
    const state = await readState(session);
    if (deadline.reached(state.replayLsn ?? 0n)) noteProgress();
    last = state;
    if (state.pauseState !== NOT_PAUSED) await session.query(REPLAY_RESUME);
    // The startup process started another walreceiver before it loaded the empty primary_conninfo.
    else if (state.receiverPid !== null) signalPid(state.receiverPid, "SIGTERM");
    else if (state.inConflict) await conflicts.resolve();
    else if (state.replayLsn !== null) {
      const hasEnded = state.startupWait === WAIT_END_OF_WAL || (await rereadsLastRecord(state.replayLsn, state));
      if (hasEnded || isFarEnough(state.replayLsn)) return { lsn: state.replayLsn, hasEnded };
    }
    return undefined;
  });
  if (replayed !== undefined) return replayed;
  const lsnText = last?.replayLsn === undefined || last.replayLsn === null ? "unknown" : formatLsn(last.replayLsn);
  throw new Failure(
    "REVOKE_FAILED",
    `WAL replay has stopped advancing (replay LSN: ${lsnText}, wait event: ${last?.startupWait ?? "none"})`,
    { hint: "cancel the queries that conflict with recovery, or retry" },
  );
}

/**
 * At each retry the startup process reads a partial record again, and sleeps only for the rest of the retry interval.
 * With a very large record it never sleeps, so the files must show that no complete record follows.
 */
function partialRecordCheck(dataDir: string): (lsn: Lsn, state: State) => Promise<boolean> {
  let stalled = { lsn: -1n, deadline: deadlineAfter(0) };
  return async (lsn, { startupWait }) => {
    if (lsn !== stalled.lsn) stalled = { lsn, deadline: deadlineAfter(REREADING_MS) };
    if (!stalled.deadline.hasPassed() || startupWait?.toLowerCase() !== "walread") return false;
    const { checkpointTimeline: timeline } = await readControlData(dataDir);
    const end = await findWalEnd(dataDir, { timeline, lsn: lsn - 1n }, { isIntact: true });
    // Reading the files counts as progress, so a constant interval would hide a hang.
    stalled = { lsn, deadline: deadlineAfter(Math.max(100 * REREADING_MS, 2 * stalled.deadline.elapsedMs())) };
    return end?.lsn === lsn;
  };
}

/** Wakes the startup process, which confirms the pause in its next loop iteration. */
export const REPLAY_PAUSE = "select pg_wal_replay_pause()";

/** Makes the startup process search for WAL once more, and returns the replay LSN. */
async function pauseAndResume(standby: Standby, deadline: ProgressDeadline): Promise<Lsn> {
  const { session } = standby;
  await session.query(REPLAY_PAUSE);
  const conflicts = new ReplayConflicts(session);
  try {
    const paused = await poll(deadline, POLL_MS, async () => {
      const { pauseState, inConflict } = await readState(session);
      if (inConflict) await conflicts.resolve();
      return pauseState === PAUSED ? true : undefined;
    });
    if (paused === undefined)
      throw new Failure(
        "REVOKE_FAILED",
        "could not pause WAL replay: the startup process is unresponsive; PostgreSQL must be fenced and restarted " +
          "as a standby",
      );
  } finally {
    await session.query(REPLAY_RESUME);
  }
  return waitForEndOfWal(standby, deadline);
}

export async function timelineOfRecord(dataDir: string, replayed: Term, lsn: Lsn): Promise<Term> {
  const file = await readHistory(dataDir, replayed);
  switch (file.kind) {
    case "history":
      return timelineAt(file.history, lsn);
    // A clone may lack the history file of its timeline until it streams. Its records still belong to that timeline.
    case "missing":
      return replayed;
    case "placeholder":
      throw new Failure(
        "REVOKE_FAILED",
        `could not determine this standby's WAL position: the history file of replayed timeline ${replayed} is a ` +
          "placeholder that lists no parent timeline",
        { hint: RECLONE_HINT },
      );
    case "refused":
      throw new Failure("REVOKE_FAILED", file.reason);
  }
}

/**
 * Returns the timeline of the record that ends at `lsn`. If timeline 3 forks from 2 at 0/50, the record ending at 0/50
 * belongs to timeline 2.
 */
export function timelineAt(history: History, lsn: Lsn): Term {
  return history.ancestors.find((ancestor) => lsn <= ancestor.end)?.timeline ?? history.timeline;
}
