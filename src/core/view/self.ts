/**
 * What this node's state file and data allow: whether it votes, whether it bootstraps, and whose messages it rejects.
 */

import type { Sender } from "../messages/nodes.js";
import { FOUNDS_NOTHING, initialRulesetText } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isCopied } from "./copied.js";

/** Whether data that may have counted toward a quorum is missing. The node then neither votes nor follows. */
export function hasLostItsData(state: Pick<State, "durable" | "volatile">): boolean {
  return state.durable.hadData && state.volatile.postgres.data !== "present";
}

/** Whether this node's reply counts in a recruitment. */
export function hasVote(state: State): boolean {
  const { nonVoter, givenUp } = state.durable;
  return !nonVoter && givenUp !== true && !isCopied(state) && !hasLostItsData(state) && !hasLostItsRulesets(state);
}

/**
 * Whether a user has dropped the rulesets that this node must read at its final position. Rulesets read earlier are no
 * substitute: one proposed since then would be in effect, and would be missed (docs/development/protocol.md#h6).
 */
export function hasLostItsRulesets({ volatile: { postgres } }: Pick<State, "volatile">): boolean {
  return postgres.data === "present" && postgres.finalPosition !== null && postgres.finalPosition.rulesets === null;
}

type Word = Pick<State, "config" | "durable">;

/** The initial ruleset text that this node reports to its peers. */
export function foundingText({ config, durable }: Word): string {
  return foundsNothing({ config, durable }) ? FOUNDS_NOTHING : initialRulesetText(config.initial);
}

/**
 * Whether this node takes part in no bootstrap (docs/development/protocol.md#bootstrap). An empty node cannot determine
 * by itself that a cluster exists. It relies on `founded: true`, on having observed the cluster before it had data, or
 * on finding its data under another name. One such node is enough, because a bootstrap requires all configured nodes. A
 * node that once had data needs no such record, since without the data it has no vote.
 */
export function foundsNothing({ config, durable }: Word): boolean {
  return (
    config.initial.founded === true ||
    config.dataUnder !== undefined ||
    (durable.sawCluster === true && (!durable.hadData || durable.adopting != null))
  );
}

/**
 * Returns an error if the sender has another system identifier, or null. Such a node must not change this node's
 * promise.
 */
export function otherSystemId(ctx: StepContext, from: Sender): string | null {
  const own = ctx.durable.systemIdentifier;
  if (own === null || from.systemIdentifier === null || own === from.systemIdentifier) return null;
  return `system identifier mismatch: ${from.node} has ${from.systemIdentifier}, but this node has ${own}`;
}
