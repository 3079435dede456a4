import type { Lsn } from "../log/lsn.js";
import { lookUp } from "../look_up.js";
import { inForce } from "../ruleset/in_force.js";
import type { State } from "../state/state.js";
import { isFresh } from "./peers.js";

/**
 * The log position of the data node that is furthest behind, as it was last heard: a witness keeps WAL from there on. Null if one
 * was never heard of, since its position is not known then.
 */
export function lowestCopy({ config, volatile }: State): Lsn | null {
  const rules = inForce(volatile.postgres.rulesets);
  let lowest: Lsn | null = null;
  for (const { cohort } of rules?.all ?? [])
    for (const { id, incarnation, witness } of cohort) {
      if (witness === true || id === config.self) continue;
      const status = lookUp(volatile.peers, id)?.status ?? null;
      if (status === null || status.incarnation !== incarnation) return null;
      const lsn = status.flushLsn ?? status.position.lsn;
      if (lowest === null || lsn < lowest) lowest = lsn;
    }
  return lowest;
}

/** Where the members with data stand that are heard and get WAL. They are not away, so a witness gives up nothing that they lack. */
export function streamingCopies(state: State): readonly Lsn[] {
  const { postgres, peers } = state.volatile;
  const members = inForce(postgres.rulesets)?.all.flatMap(({ cohort }) => cohort) ?? [];
  return members.flatMap(({ id, incarnation, witness }) => {
    const peer = lookUp(peers, id);
    if (witness === true || !isFresh(state, peer)) return [];
    const { streaming, flushLsn } = peer.status;
    return streaming && flushLsn !== null && peer.status.incarnation === incarnation ? [flushLsn] : [];
  });
}
