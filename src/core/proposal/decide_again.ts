/** Remembers the last decision: a blocked node asks after every event, and the answers seldom change. */

import type { NodeId } from "../ruleset/ruleset.js";
import { sameItems } from "../same_items.js";
import type { Answer, Decision, FailedCatchUp, GivingUp } from "../state/election.js";
import type { NodeConfig } from "../state/state.js";
import { decide } from "./decide.js";
import { decideGivingUp } from "./give_up.js";

/** What an operator's order says of an election: it only ever removes candidates. */
export interface CandidateRule {
  readonly mayBeCandidate: (id: NodeId) => boolean;
  /** Orders candidates with equal positions, the best first. */
  readonly prefer: (a: NodeId, b: NodeId) => number;
  /** Members that are given up if no leader can be elected otherwise; null: none. */
  readonly givingUp: GivingUp | null;
}

/** All that a decision depends on, and the decision. */
interface Asked {
  readonly answers: readonly Answer[];
  /** The nodes that answered, the preferred ones first. */
  readonly order: readonly NodeId[];
  /** Those of them that an operator's order lets lead. */
  readonly candidates: readonly NodeId[];
  readonly failed: readonly FailedCatchUp[];
  readonly givingUp: GivingUp | null;
  readonly decision: Decision;
}

/** The last decision of each sidecar. */
const lastAsked = new WeakMap<NodeConfig, Asked>();

/**
 * `decide`, which is pure, without deciding the last question again. Its answer is then the very same object, so that
 * `===` tells a change. This halves the time of a blocked node's step.
 */
export function decideAgain(
  config: NodeConfig,
  answers: readonly Answer[],
  { mayBeCandidate, prefer, givingUp }: CandidateRule,
  failed: readonly FailedCatchUp[] = [],
): Decision {
  const order = answers.map((a) => a.id).sort(prefer);
  const candidates = mayBeCandidate === anyNode ? order : order.filter(mayBeCandidate);
  const last = lastAsked.get(config);
  if (
    last !== undefined &&
    last.givingUp === givingUp &&
    sameItems(last.order, order) &&
    sameItems(last.candidates, candidates) &&
    sameItems(last.failed, failed) &&
    last.answers.every((a, i) => sameAnswer(a, answers[i]))
  )
    return last.decision;
  const ordinary = decide(answers, config.initial, prefer, failed, mayBeCandidate);
  const decision =
    givingUp === null ? ordinary : decideGivingUp(ordinary, answers, givingUp, { prefer, failed, mayBeCandidate });
  lastAsked.set(config, { answers, order, candidates, failed, givingUp, decision });
  return decision;
}

export function anyNode(): boolean {
  return true;
}

function sameAnswer(a: Answer, b: Answer | undefined): boolean {
  return (
    b !== undefined &&
    a.id === b.id &&
    a.incarnation === b.incarnation &&
    a.position.timeline === b.position.timeline &&
    a.position.lsn === b.position.lsn &&
    a.replayLsn === b.replayLsn &&
    a.rulesets === b.rulesets &&
    a.voter === b.voter &&
    a.systemIdentifier === b.systemIdentifier &&
    a.initial === b.initial &&
    a.stranger === b.stranger
  );
}
