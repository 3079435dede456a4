/** Whether a restore is in progress, and which data it protects (design/bootstrap.md#restores). */

import type { KeepPrevious } from "../messages/restore.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { type Ancestor, contains, type History } from "../wal/history.js";
import { type Position, TERM_NONE, type Term } from "../wal/position.js";
import { membersWithStatus } from "./membership.js";
import { mayBeBusy } from "./timeout_scaling.js";

/**
 * How this node's data must be kept if it cannot follow the leader; null if it may be discarded or rewound.
 *
 * Diverged WAL normally has no acknowledged commit. After a restore it may be the replaced state, or the state that an
 * undo failed to bring back. Data is neither once it has the decided marker of a later term, which only an established
 * leader writes.
 */
export function previousDataToKeep({ config, durable, volatile: { postgres } }: State): KeepPrevious | null {
  const { restoreTerm: term } = durable;
  if (term === undefined || config.witness === true || postgres.data !== "present") return null;
  const decidedTerm = effectiveRulesetsOf(postgres.rulesets)?.decidedNumber.term ?? TERM_NONE;
  return decidedTerm > term ? null : { term, position: postgres.position };
}

/**
 * Whether a node at `position` may stream in a leader's `history`. It never streams through the timeline of a restore,
 * which begins with the rulesets of the recovery target: if it stopped there, it would vote with the newest position
 * and an obsolete ruleset. Only the latest restore is recorded, so every earlier timeline counts as one.
 */
export function mayStream({ durable }: Pick<State, "durable">, position: Position, history: History): boolean {
  const { restoreTerm = TERM_NONE } = durable;
  const isRestoreAhead = ({ timeline }: Ancestor) => position.timeline < timeline && timeline <= restoreTerm;
  return contains(history, position) && !history.ancestors.some(isRestoreAhead);
}

/** Whether a clone from the leader of `term` may end on the timeline of a restore. */
export function mayBeWithinRestore({ durable }: Pick<State, "durable">, { timeline }: Position, term: Term): boolean {
  return timeline < term && timeline <= (durable.restoreTerm ?? TERM_NONE);
}

/** Like `mayStream`, for a catch-up. The source's history is unknown, so an attempt that failed counts too. */
export function mayCrossRestore({ durable }: Pick<State, "durable">, from: Position, to: Position): boolean {
  const { restoreTerm = TERM_NONE } = durable;
  return from.timeline < restoreTerm && restoreTerm <= to.timeline;
}

/** The reachable member that is performing a restore and has not begun the election after it; null if none is. */
export function restoringPeer(state: State): NodeId | null {
  const { restoreTerm, promise } = state.durable;
  if (restoreTerm !== promise.term) return null;
  const found = membersWithStatus(state).find(
    ([id, peer]) => id === promise.attempt?.node && mayBeBusy(state, peer) && peer.status.electing === restoreTerm,
  );
  return found?.[0] ?? null;
}

/** Why there is no leader during a restore, and why other requests are refused. */
export function blockedByRestore(node: NodeId) {
  const nextStep = "wait for it to finish, or cancel it with quorate cancel";
  return { code: "restore_under_way", reason: `a restore is in progress on ${node}`, missing: [], nextStep } as const;
}

/** Whether this node's data continues an established leader's history from after the last attempt to restore. */
export function isRestoreSettled(state: State): boolean {
  return state.volatile.postgres.data === "present" && previousDataToKeep(state) === null;
}
