/**
 * Stops a standby from receiving WAL, and proves where its log ends: docs/development/postgres.md#stopping-replication and
 * docs/development/postgres.md#the-final-position
 */
import type { History } from "../../core/log/history.js";
import type { Lsn } from "../../core/log/lsn.js";
import { formatLsn, parseLsn } from "../../core/log/lsn.js";
import type { Position, Term } from "../../core/log/position.js";
import { hasCode } from "../../platform/errors.js";
import { type Deadline, deadlineAfter, poll } from "../../platform/polling.js";
import { readHistory } from "../data_directory/history_file.js";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { REVOCATION_STATE, type RevocationStateRow } from "../sql/replication.js";
import { ReplayConflicts } from "./replay_conflicts.js";

/** The answer of IDENTIFY_SYSTEM. */
export interface Identity {
  readonly systemIdentifier: bigint;
  readonly timeline: Term;
  readonly lsn: Lsn;
  /** synchronous_standby_names as this connection shows it. */
  readonly names: string;
}

/** Control of a Postgres by other means than SQL on the session. */
export interface PostgresControl {
  /** Writes postgresql.auto.conf (ALTER SYSTEM may be off). */
  setAutoConf(settings: Readonly<Record<string, string>>): Promise<void>;
  /** Makes the postmaster reload: SIGHUP or pg_reload_conf(). */
  reload(): Promise<void>;
  /** IDENTIFY_SYSTEM on a connection opened after the session saw the reload: `finalPosition` relies on that. */
  identify(): Promise<Identity>;
}

export interface RevokeOptions {
  readonly session: SqlRunner;
  readonly control: PostgresControl;
  /** Replay may take long, and a failover waits for it: this deadline catches a hang, and does not bound the work. */
  readonly deadlineMs: number;
}

export interface RevocationOptions extends RevokeOptions {
  /** Further settings for the same reload, so that a promotion needs no second one. */
  readonly alongside?: Readonly<Record<string, string>>;
  /** Called once, when the session has seen the reload: from now on a new connection serves `identify`. */
  readonly reloaded?: () => void;
}

export interface PositionOptions extends RevokeOptions {
  readonly dataDir: string;
}

/** The deadline passed, or Postgres contradicted itself. The message says what was seen, and the next step. */
export class RevokeFailed extends Error {
  override readonly name = "RevokeFailed";
}

const POLL_MS = 1;
/** A single look without a walreceiver may be the moment between two of them. */
const EMPTY_POLLS = 3;
/** The startup process sleeps because it finds nothing more to read. It never does so beside a walreceiver. */
export const WAIT_NOTHING_TO_READ = "RecoveryRetrieveRetryInterval";
const PAUSED = "paused";
const NOT_PAUSED = "not paused";
/** A round fails only if records were replayed, so the WAL that is there limits the number of rounds. */
const ROUNDS_MAX = 1000;
const SQLSTATES_RECOVERY_CONFLICT = ["40001", "40P01"];
const CONFLICTS_MAX = 20;

/**
 * Stops streaming for good. An empty primary_conninfo alone does not: with replay paused or in conflict, the startup
 * process does not look at it, and the walreceiver goes on and acknowledges (docs/development/postgres.md#trap-6). `finalPosition`
 * must follow: it proves that the startup process has loaded the empty value.
 */
export async function revoke({ session, control, deadlineMs, alongside, reloaded }: RevocationOptions): Promise<void> {
  const deadline = deadlineAfter(deadlineMs);
  const [before] = await Promise.all([readState(session), control.setAutoConf({ ...alongside, primary_conninfo: "" })]);
  await control.reload();
  let emptyPolls = 0;
  let seen = false;
  const done = await poll(deadline, POLL_MS, async () => {
    const state = await readState(session);
    if (!seen && state.loadedAt !== before.loadedAt) {
      seen = true;
      reloaded?.();
    }
    if (state.receiverPid === null) emptyPolls++;
    else {
      emptyPolls = 0;
      terminate(state.receiverPid);
    }
    return emptyPolls >= EMPTY_POLLS && seen ? true : undefined;
  });
  if (done === undefined) {
    throw new RevokeFailed(`streaming did not stop within ${deadlineMs} ms: fence this Postgres and start it safely`);
  }
}

/** pg_terminate_backend refuses auxiliary processes, so the sidecar sends the signal itself. */
function terminate(pid: number): void {
  try {
    process.kill(pid, "SIGTERM");
  } catch (error) {
    if (!hasCode(error, "ESRCH")) throw error;
  }
}

/**
 * The timeline and LSN of the last complete record of a *revoked* standby, after it has replayed all its WAL.
 *
 * 1. A connection is opened after the session saw the reload. The postmaster forks it after it has signalled the reload
 *    to all its children, so the startup process has the signal too.
 * 2. The startup process sleeps because it has nothing to read. It is asked to pause, confirms, is resumed, and sleeps
 *    again at the same LSN. By then it has loaded the empty primary_conninfo, searched pg_wal once more and found no
 *    complete record. A partial last record keeps the received LSN above the replayed one, so the two are not compared.
 * 3. IDENTIFY_SYSTEM reports the timeline of replay. If replay stands at the switch point, the last record belongs to
 *    the parent timeline, as the history says.
 */
export async function finalPosition({ session, control, dataDir, deadlineMs }: PositionOptions): Promise<Position> {
  const deadline = deadlineAfter(deadlineMs);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const replayed = await asleepAt(session, deadline);
    const identity = await control.identify();
    if ((await handshake(session, deadline)) !== replayed) continue;
    return { timeline: await timelineOfRecord(dataDir, identity.timeline, replayed), lsn: replayed };
  }
  throw new RevokeFailed("replay does not come to an end: this standby still gets WAL; fence it and start it safely");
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

/** Replay that is far behind cancels a query at once if it conflicts with its snapshot, however short the query is. */
export async function despiteReplay<T>(query: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await query();
    } catch (error) {
      if (attempt === CONFLICTS_MAX || !hasCode(error, ...SQLSTATES_RECOVERY_CONFLICT)) throw error;
    }
  }
}

async function readState(session: SqlRunner): Promise<State> {
  const row = await despiteReplay(() => oneRow<RevocationStateRow>(session, REVOCATION_STATE));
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

async function asleepAt(session: SqlRunner, deadline: Deadline): Promise<Lsn> {
  return (await replayUntil(session, deadline, () => false, POLL_MS)).lsn;
}

export interface Replayed {
  readonly lsn: Lsn;
  /** The startup process finds nothing more to read. */
  readonly hasEnded: boolean;
}

/**
 * Waits until replay has ended, or until `isFarEnough`. Resumes a paused replay, which would hide received WAL, and ends the
 * queries that replay waits for, and a late walreceiver.
 */
export async function replayUntil(
  session: SqlRunner,
  deadline: Deadline,
  isFarEnough: (lsn: Lsn) => boolean,
  everyMs: number,
): Promise<Replayed> {
  let last: State | undefined;
  const conflicts = new ReplayConflicts(session);
  const replayed = await poll(deadline, everyMs, async () => {
    const state = await readState(session);
    last = state;
    if (state.pauseState !== NOT_PAUSED) await session.query(REPLAY_RESUME);
    // The startup process began another one before it had loaded the empty primary_conninfo.
    else if (state.receiverPid !== null) terminate(state.receiverPid);
    else if (state.inConflict) await conflicts.end();
    else if (state.replayLsn !== null) {
      const hasEnded = state.startupWait === WAIT_NOTHING_TO_READ;
      if (hasEnded || isFarEnough(state.replayLsn)) return { lsn: state.replayLsn, hasEnded };
    }
    return undefined;
  });
  if (replayed !== undefined) return replayed;
  const at = last?.replayLsn === undefined || last.replayLsn === null ? "nothing" : formatLsn(last.replayLsn);
  throw new RevokeFailed(
    `replay is not finished: it is at ${at} and waits for ${last?.startupWait ?? "nothing"}; end the queries that conflict with it, or ask again`,
  );
}

/** Wakes the startup process, which confirms the pause in the next round of its loop. */
export const REPLAY_PAUSE = "select pg_wal_replay_pause()";

/** Makes the startup process look for WAL once more, and returns the LSN of replay. */
async function handshake(session: SqlRunner, deadline: Deadline): Promise<Lsn> {
  await session.query(REPLAY_PAUSE);
  const conflicts = new ReplayConflicts(session);
  try {
    const paused = await poll(deadline, POLL_MS, async () => {
      const { pauseState, inConflict } = await readState(session);
      if (inConflict) await conflicts.end();
      return pauseState === PAUSED ? true : undefined;
    });
    if (paused === undefined)
      throw new RevokeFailed("the startup process does not answer: fence this Postgres and start it safely");
  } finally {
    await session.query(REPLAY_RESUME);
  }
  return asleepAt(session, deadline);
}

async function timelineOfRecord(dataDir: string, replayed: Term, lsn: Lsn): Promise<Term> {
  const file = await readHistory(dataDir, replayed);
  switch (file.kind) {
    case "history":
      return timelineAt(file.history, lsn);
    // A clone may lack the history file of its timeline until it streams. Its records belong to that timeline anyway.
    case "missing":
      return replayed;
    case "placeholder":
      throw new RevokeFailed(
        `timeline ${replayed} was replayed but its history file is a placeholder; clone this node again`,
      );
    case "refused":
      throw new RevokeFailed(file.reason);
  }
}

/** The timeline of the record that ends at `lsn`. A timeline owns the record that ends at its own switch point. */
export function timelineAt(history: History, lsn: Lsn): Term {
  return history.ancestors.find((ancestor) => lsn <= ancestor.end)?.timeline ?? history.timeline;
}
