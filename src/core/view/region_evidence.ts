/** What this node reports to the guard of restarted regions (design/regions.md#restarted-regions). */

import type { RegionEvidence } from "../messages/region_evidence.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { hasRegions } from "../ruleset/regions.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { TERM_NONE } from "../wal/position.js";
import { newestTrustedRulesets } from "./membership.js";

export function regionEvidence(state: State): RegionEvidence {
  const removes = pendingRemoval(state);
  const evidence = state.volatile.restarted ? { restarted: true } : {};
  return removes === undefined ? evidence : { ...evidence, removes };
}

/** Every leader's first record is a ruleset, so one of the removal's term or a later one shows the outcome. */
export function pendingRemoval({ durable: { removal, rewindsFrom }, volatile }: State): readonly NodeId[] | undefined {
  if (removal === undefined) return undefined;
  // A position-only vote has no rulesets that would show the outcome.
  if (rewindsFrom !== undefined) return removal.nodes;
  const replayedTerm = effectiveRulesetsOf(volatile.postgres.rulesets)?.newestNumber.term ?? TERM_NONE;
  return replayedTerm < removal.term ? removal.nodes : undefined;
}

/** The members that this node was asked to force-remove, if the cluster has regions. */
export function requestedRemoval(state: State): readonly NodeId[] | undefined {
  const members = state.volatile.leaderTransfer?.forceRemoval?.members;
  if (members === undefined || !hasRegions(newestTrustedRulesets(state)?.all)) return undefined;
  return [...new Set(members.map(({ id }) => id))];
}
