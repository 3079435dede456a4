/** Conditions under which a sidecar refuses to commit a restore. */

import type { State } from "../../../core/state/state.js";
import { statusOf } from "../../../core/status/status.js";
import { isFresh } from "../../../core/view/peers.js";
import { formatDuration } from "../../../platform/format.js";

/**
 * Null while a reachable, established leader has not checked. A restore may be the only way to regain a leader.
 *
 * Example: n1 reported a migration and then crashed. Its last status still counts, so the result is true. If no node has
 * reported one, the result is null for the first seconds of the new leader n2, and false if there is no leader at all.
 */
export function reportsMigration(state: State | null): boolean | null {
  if (state === null) return null;
  const peers = Object.values(state.volatile.peers);
  const all = [statusOf(state), ...peers.flatMap(({ status }) => status ?? [])];
  if (all.some((status) => status.interlocks.isMigrating === true)) return true;
  const reachable = [statusOf(state), ...peers.flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []))];
  const leaders = reachable.filter(({ established }) => established);
  return leaders.every((status) => status.interlocks.isMigrating === false) ? false : null;
}

export interface RecoveryRefusal {
  readonly code: string;
  readonly reason: string;
  readonly nextStep: string;
}

/** A running cluster archives at least this often: an idle leader writes every minute, and archive_timeout is one. */
const ARCHIVE_INTERVAL_MS = 150_000;

/**
 * Two clusters must never write to one archive.
 *
 * Example: an operator starts empty nodes with the production file to get a test copy. They find a new segment in the
 * archive every minute, so the commit is refused until none has arrived for 150 s.
 * @param agoMs how long ago this node last found new WAL in the archive; null if never.
 */
export function checkOriginalHasStopped(agoMs: number | null): RecoveryRefusal | null {
  if (agoMs === null || agoMs >= ARCHIVE_INTERVAL_MS) return null;
  return {
    code: "original_running",
    reason: `the original cluster is still running: new WAL arrived in the archive ${formatDuration(agoMs)} ago`,
    nextStep:
      `stop it, wait ${formatDuration(ARCHIVE_INTERVAL_MS)}, and repeat the command with --to. For a copy beside ` +
      "the original, name its repository in restore_from instead of backup",
  };
}
