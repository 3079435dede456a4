/**
 * A sidecar reports only on the server that it supervises. A primary outlives its sidecar, so a sidecar that has taken
 * over the node's name elsewhere cannot show that the primary has stopped (design/leases.md#leases).
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import { lastContactMsOf } from "../state/clock.js";
import type { State } from "../state/state.js";
import { TERM_NONE, type Term } from "../wal/position.js";
import { newestTrustedRulesets } from "./membership.js";
import { isRelocating } from "./relocation.js";

/** Whether a primary in this node's former location may still hold a lease. */
export function mayHaveFormerPrimary(state: Pick<State, "config" | "durable">): boolean {
  return state.durable.copied === true || isRelocating(state);
}

/** Any primary that ran under this node's name in this term or an earlier one is this sidecar's own. */
export function supervisedUntil(state: Pick<State, "config" | "durable">): Term {
  return mayHaveFormerPrimary(state) ? TERM_NONE : state.durable.promotionStarted;
}

/** A state file from before 0.8.0 lacks `copied`, but the node has no vote after its relocation. */
export function isFromCopy({ copied, moved, voter }: NodeStatus): boolean {
  return copied === true || (moved !== undefined && !voter);
}

/** Whether the last status under this name is not from the incarnation and location that may have led. */
export function isOtherSidecar(state: State, id: NodeId): boolean {
  const status = lookUp(state.volatile.peers, id)?.status;
  if (status == null || status.role === "leader") return false;
  if (isFromCopy(status)) return true;
  // An instance that was never promoted here has supervised no primary.
  if (status.ledUntil > TERM_NONE) return false;
  const rules = newestTrustedRulesets(state);
  const member = rules === undefined ? undefined : memberOf(rules.newest, id);
  return member !== undefined && member.incarnation !== status.incarnation;
}

/** The time of the last status from the sidecar that supervises this leader's server. */
export function lastSupervisionMs(state: State, leader: NodeId): number {
  const { volatile } = state;
  if (!isOtherSidecar(state, leader)) return lastContactMsOf(volatile, leader);
  return lookUp(volatile.peers, leader)?.predecessor?.lastContactMs ?? volatile.startedMs;
}
