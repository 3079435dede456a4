import { lookUp } from "../lookup.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { State } from "../state/state.js";
import { LSN_ZERO, type Lsn } from "../wal/lsn.js";
import { isFresh } from "./peers.js";

/**
 * The lowest last reported LSN of any data node. A witness retains WAL from there. Null if a data node has never
 * reported its position, or while this witness follows no leader: a data node with a higher LSN may have diverged.
 */
export function lowestDataNodeLsn({ config, volatile }: State): Lsn | null {
  const rules = effectiveRulesetsOf(volatile.postgres.rulesets);
  const history = volatile.following?.ready?.history;
  if (history === undefined || volatile.postgres.receiver === null) return null;
  let lowest: Lsn | null = null;
  for (const { members } of rules?.all ?? [])
    for (const { id, incarnation, witness } of members) {
      if (witness === true || id === config.self) continue;
      const status = lookUp(volatile.peers, id)?.status ?? null;
      if (status === null || status.incarnation !== incarnation) return null;
      const reported = status.flushLsn ?? status.position.lsn;
      // WAL of an earlier timeline is shared only up to the branch point.
      const { timeline } = status.position;
      const branch =
        timeline < history.timeline ? history.ancestors.filter((a) => a.timeline <= timeline).at(-1) : undefined;
      const lsn = branch !== undefined && branch.end < reported ? branch.end : reported;
      if (lowest === null || lsn < lowest) lowest = lsn;
    }
  return lowest;
}

/**
 * The start of the WAL that a restore from the backup repository would need from this witness. Null if its leader has no
 * backups.
 */
export function unarchivedLsn({ volatile: { following, peers } }: State): Lsn | null {
  const status = following && lookUp(peers, following.leader)?.status;
  const isLeading = status?.role === "leader" && status.term === following?.term;
  return isLeading ? (status.archivedLsn ?? null) : LSN_ZERO;
}

/** The flush LSNs of the reachable, streaming data nodes. A witness never removes WAL that one of them lacks. */
export function streamingDataNodeLsns(state: State): readonly Lsn[] {
  const { postgres, peers } = state.volatile;
  const members = effectiveRulesetsOf(postgres.rulesets)?.all.flatMap(({ members }) => members) ?? [];
  return members.flatMap(({ id, incarnation, witness }) => {
    const peer = lookUp(peers, id);
    if (witness === true || !isFresh(state, peer)) return [];
    const { streaming, flushLsn } = peer.status;
    return streaming && flushLsn !== null && peer.status.incarnation === incarnation ? [flushLsn] : [];
  });
}
