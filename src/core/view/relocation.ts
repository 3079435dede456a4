/**
 * Whether this node runs on a copy of its `data_dir`, which members have not yet recorded the relocation, and which
 * instance is the node afterwards (design/rejoining.md#copied-nodes).
 */

import { lookUp } from "../lookup.js";
import type { Relocation } from "../messages/nodes.js";
import { equivalenceClasses, findExtremalSets } from "../quorum/equivalence_classes.js";
import { revokes } from "../quorum/sufficiency.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { membersWithStatus, newestTrustedRulesets } from "./membership.js";
import { isFresh } from "./peers.js";

/** An operator creates this file in the state directory to attest that no other copy has run since, or ever will. */
export const ONLY_COPY = "only-copy";

/**
 * Whether a duplicate instance of this node may still count. Until that is ruled out, this one neither votes nor
 * follows.
 */
export function isRelocating({ config, durable }: Pick<State, "config" | "durable">): boolean {
  return config.location !== undefined && durable.location !== undefined && durable.location !== config.location;
}

/**
 * Whether every commit and election needs a member that has recorded the relocation, or all other members have recorded
 * it. The latter is sufficient where a small quorum makes the former impossible.
 */
export function isRelocationConfirmed(state: State): boolean {
  return (
    otherMembers(state).every((id) => hasRecordedRelocation(state, id)) || revokesAll(state, confirmingMembers(state))
  );
}

/** The smallest set of members that must record the relocation before this instance may vote. */
export function missingConfirmations(state: State): readonly NodeId[] {
  const confirmed = confirmingMembers(state);
  const unconfirmed = otherMembers(state).filter((id) => !hasRecordedRelocation(state, id));
  const classes = equivalenceClasses(newestTrustedRulesets(state)?.effectiveRulesets ?? [], unconfirmed);
  return (
    findExtremalSets("smallest", classes, (more) => revokesAll(state, new Set([...confirmed, ...more])))[0] ??
    unconfirmed
  );
}

/** Another copy stands for no quorum: its original may be part of one, and have promises that the copy lacks. */
function confirmingMembers(state: State): ReadonlySet<NodeId> {
  const originals = membersWithStatus(state).filter(([, { status }]) => status.copied !== true);
  return new Set(originals.flatMap(([id]) => (hasRecordedRelocation(state, id) ? [id] : [])));
}

function otherMembers(state: State): readonly NodeId[] {
  const { self, initial } = state.config;
  const named = newestTrustedRulesets(state)?.effectiveRulesets.flatMap(({ members }) => members) ?? initial.nodes;
  return [...new Set(named.map(({ id }) => id))].filter((id) => id !== self).sort();
}

/**
 * Requires revocation, because a leader that has not recorded the relocation may need fewer nodes for a commit than an
 * election does.
 */
function revokesAll(state: State, confirmed: ReadonlySet<NodeId>): boolean {
  return newestTrustedRulesets(state)?.effectiveRulesets.every((ruleset) => revokes(ruleset, confirmed)) ?? false;
}

function hasRecordedRelocation(state: State, id: NodeId): boolean {
  const { incarnation, moved } = state.durable;
  const peer = membersWithStatus(state).find(([member]) => member === id)?.[1];
  return (
    isFresh(state, peer) &&
    peer.status.seen.some(
      (seen) =>
        seen.node === state.config.self && seen.incarnation === incarnation && sameRelocation(seen.moved, moved),
    )
  );
}

/**
 * Two instances that relocated independently have the same number. The location breaks the tie, so that all nodes
 * choose the same one.
 */
export function isNewerRelocation(relocation: Relocation, than: Relocation | undefined): boolean {
  if (than === undefined || relocation.number !== than.number) return relocation.number > (than?.number ?? 0);
  return relocation.location > than.location;
}

export function sameRelocation(a: Relocation | undefined, b: Relocation | undefined): boolean {
  return a?.number === b?.number && a?.location === b?.location;
}

/** Extracts only the relocation fields of a record. */
export function relocationOf({ number, location, term, sidecarStart, hasOwnSlot }: Relocation): Relocation {
  return { number, location, term, sidecarStart, ...(hasOwnSlot === true ? { hasOwnSlot } : {}) };
}

/**
 * Whether a peer may be a stale instance that has not received its node's last relocation. Its acks must not count,
 * because unreachable nodes may hold an election with the other instance.
 */
export function isStaleInstance({ durable, volatile }: Pick<State, "durable" | "volatile">, id: NodeId): boolean {
  const known = durable.moves?.find((relocation) => relocation.node === id);
  const status = lookUp(volatile.peers, id)?.status;
  return known !== undefined && status?.incarnation === known.incarnation && isNewerRelocation(known, status.moved);
}
