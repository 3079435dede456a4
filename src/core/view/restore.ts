/** Whether a restore is in progress, and which data it protects (docs/development/protocol.md#restores). */

import type { KeepPrevious } from "../messages/restore.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { TERM_NONE } from "../wal/position.js";
import { membersWithStatus } from "./membership.js";
import { mayBeBusy } from "./timeout_scaling.js";

/**
 * How this node's data must be kept if it has diverged; null if it may be discarded or rewound.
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

/** The reachable member that is performing a restore and has not begun the election after it; null if none is. */
export function restoringPeer(state: State): NodeId | null {
  const { restoreTerm, promise } = state.durable;
  if (restoreTerm !== promise.term) return null;
  const found = membersWithStatus(state).find(
    ([id, peer]) => id === promise.attempt?.node && mayBeBusy(state, peer) && peer.status.electing === restoreTerm,
  );
  return found?.[0] ?? null;
}
