/** What this node reports about its PostgreSQL server: position, state and settings pending a restart. */

import type { NodeStatus, PostgresState } from "../messages/nodes.js";
import type { FinalPosition, LocalPostgres } from "../state/postgres.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import type { Position, Term } from "../wal/position.js";
import { POSITION_EMPTY, TERM_NONE } from "../wal/position.js";

const NO_WAL: FinalPosition = Object.freeze({
  position: POSITION_EMPTY,
  replayLsn: null,
  rulesets: [],
  partialRecord: false,
  receivedMore: false,
  emptyTimelines: [],
  restarted: false,
});

/** The position at which this node may be promoted; null until it is final and replayed. */
export function finalPositionOf(ctx: StepContext): FinalPosition | null {
  const flushed = flushedPositionOf(ctx);
  return flushed?.replayLsn === null ? flushed : null;
}

/** The position that this node may vote with, replayed or not; null while it is not final. */
export function flushedPositionOf(ctx: StepContext): FinalPosition | null {
  const { postgres } = ctx.volatile;
  // After an unfinished rewind or with damaged WAL there is no position to count, so no coordinator has to wait for
  // this node.
  if (postgres.data === "rewind_incomplete" || postgres.data === "wal_damaged") return NO_WAL;
  if (postgres.op !== null) return null;
  if (postgres.data === "unmanaged") return null;
  if (postgres.data !== "present") return NO_WAL;
  return postgres.finalPosition;
}

/** Whether this sidecar has determined the pending restarts of the running server. */
export function areSettingsChecked({ settings, postmasterPid }: LocalPostgres): boolean {
  return settings?.postmasterPid === postmasterPid;
}

/** The settings pending a restart of the running server. Those observed on an earlier process are obsolete. */
export function pendingSettingsOf({ settings, postmasterPid }: LocalPostgres): NodeStatus["settings"] {
  if (settings === null || settings.postmasterPid !== postmasterPid) return undefined;
  const { pending, held: flushed } = settings;
  return pending.length + flushed.length === 0 ? undefined : { pending, held: flushed };
}

/** Final while replication is stopped, and an estimate while WAL is arriving. */
export function currentPosition(state: State): Position {
  const { postgres, leading, following } = state.volatile;
  if (postgres.finalPosition !== null || postgres.flushLsn === null) return postgres.position;
  const { position, flushLsn } = postgres;
  // Streaming may start and end between two polls, before this node learns that its leader is ready. Any WAL since the
  // last poll then came from that stream.
  const { receiver } = postgres;
  const timeline: Term =
    leading !== null && leading.stage !== "promoting"
      ? leading.term
      : postgres.streaming && following !== null && following.ready !== null
        ? following.term
        : receiver !== null && flushLsn > position.lsn
          ? receiver.term
          : position.timeline;
  // Keep the same object if nothing changed, so that `===` detects changes.
  if (timeline === TERM_NONE || (timeline === position.timeline && flushLsn === position.lsn)) return position;
  return { timeline, lsn: flushLsn };
}

export function postgresState(state: State): PostgresState {
  const { postgres } = state.volatile;
  if (postgres.op?.what === "rewind") return "rewinding";
  if (postgres.clone !== null) return "cloning";
  if (postgres.process === "running") return "running";
  if (postgres.data === "absent") return state.durable.hadData ? "failed" : "stopped";
  // A node whose PostgreSQL is starting is not treated as empty.
  if (postgres.data === "unmanaged") return "starting";
  if (postgres.failures >= 3 || postgres.data === "wal_damaged") return "failed";
  return postgres.op !== null || neverStarted(state) ? "starting" : "stopped";
}

/** Whether this sidecar has not read the WAL since it started. The position is then unknown and must not count. */
function neverStarted(state: State): boolean {
  return state.volatile.postgres.position.timeline === TERM_NONE && state.volatile.postgres.data === "present";
}
