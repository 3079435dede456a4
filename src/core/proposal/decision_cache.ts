/** Caches the last decision. A blocked node decides after every event, but the replies rarely change. */

import { compareDamage } from "../messages/takeover.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { sameItems } from "../shallow_equal.js";
import type { Decision, FailedCatchUp, ForceRemoval, NodeReply } from "../state/election.js";
import type { NodeConfig } from "../state/state.js";
import { decide } from "./decide.js";
import { decideForceRemoval } from "./force_remove.js";
import { guardRestartedRegion } from "./restarted_region.js";

/** The constraints that an operator request puts on an election. They can only remove candidates. */
export interface CandidateRule {
  readonly mayBeCandidate: (id: NodeId) => boolean;
  /** Orders candidates with equal positions, best first. */
  readonly prefer: (a: NodeId, b: NodeId) => number;
  /** The members to force-remove if no leader can be elected otherwise; null if none. */
  readonly forceRemoval: ForceRemoval | null;
}

/** A decision together with all its inputs. */
interface CachedDecision {
  readonly answers: readonly NodeReply[];
  /** The nodes that replied, in order of preference. */
  readonly preference: readonly NodeId[];
  /** The subset that an operator request permits as leader. */
  readonly candidates: readonly NodeId[];
  readonly failed: readonly FailedCatchUp[];
  readonly forceRemoval: ForceRemoval | null;
  readonly decision: Decision;
}

/** The last decision of each sidecar. */
const decisionCache = new WeakMap<NodeConfig, CachedDecision>();

/**
 * Memoized `decide`. For unchanged inputs it returns the same object, so that `===` detects changes. This halves the
 * duration of a blocked node's step.
 */
export function decideCached(
  config: NodeConfig,
  answers: readonly NodeReply[],
  { mayBeCandidate, prefer, forceRemoval }: CandidateRule,
  failed: readonly FailedCatchUp[] = [],
): Decision {
  const preference = answers.map((a) => a.id).sort(prefer);
  const candidates = mayBeCandidate === anyNode ? preference : preference.filter(mayBeCandidate);
  const last = decisionCache.get(config);
  if (
    last !== undefined &&
    last.forceRemoval === forceRemoval &&
    sameItems(last.preference, preference) &&
    sameItems(last.candidates, candidates) &&
    sameItems(last.failed, failed) &&
    last.answers.every((a, i) => sameReply(a, answers[i]))
  )
    return last.decision;
  const ordinary = decide(answers, config.initial, prefer, failed, mayBeCandidate);
  const unguarded =
    forceRemoval === null
      ? ordinary
      : decideForceRemoval(ordinary, answers, forceRemoval, { prefer, failed, mayBeCandidate });
  const decision = guardRestartedRegion(unguarded, answers);
  decisionCache.set(config, { answers, preference, candidates, failed, forceRemoval, decision });
  return decision;
}

export function anyNode(): boolean {
  return true;
}

function sameReply(a: NodeReply, b: NodeReply | undefined): boolean {
  return (
    b !== undefined &&
    a.id === b.id &&
    a.incarnation === b.incarnation &&
    a.position.timeline === b.position.timeline &&
    a.position.lsn === b.position.lsn &&
    a.replayLsn === b.replayLsn &&
    a.rulesets === b.rulesets &&
    a.walFrom === b.walFrom &&
    a.restoreTerm === b.restoreTerm &&
    a.history?.timeline === b.history?.timeline &&
    a.rewindsFrom === b.rewindsFrom &&
    a.committed === b.committed &&
    a.discardedTerm === b.discardedTerm &&
    compareDamage(a.unfitness, b.unfitness) === 0 &&
    a.needsConsent === b.needsConsent &&
    a.isStreaming === b.isStreaming &&
    a.isEstimate === b.isEstimate &&
    a.statusReplayLsn === b.statusReplayLsn &&
    a.statusPromise === b.statusPromise &&
    a.voter === b.voter &&
    a.conditionalVote === b.conditionalVote &&
    a.restarted === b.restarted &&
    a.removes === b.removes &&
    a.systemIdentifier === b.systemIdentifier &&
    a.initial === b.initial &&
    a.unknownNode === b.unknownNode
  );
}
