/**
 * What this node may say and do by its own state file and data: whether it votes, whether it founds a cluster, and
 * whose messages it refuses.
 */

import type { Sender } from "../messages/nodes.js";
import { FOUNDS_NOTHING, initialRulesetText } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { isCopied } from "./copied.js";

/** Whether data that may have counted as a copy is gone: this node then has no vote and follows no leader. */
export function hasLostItsData(state: Pick<State, "durable" | "volatile">): boolean {
  return state.durable.hadData && state.volatile.postgres.data !== "present";
}

/** Whether the answer of this node counts in a recruitment. */
export function hasVote(state: State): boolean {
  const { nonVoter, givenUp } = state.durable;
  return !nonVoter && givenUp !== true && !isCopied(state) && !hasLostItsData(state) && !hasLostItsRulesets(state);
}

/**
 * Whether a user has dropped the rulesets that this node needs to read at its final position. Those that it read
 * earlier are of an earlier position: a ruleset proposed in between would bind, and be hidden (docs/development/protocol.md#h6).
 */
export function hasLostItsRulesets({ volatile: { postgres } }: Pick<State, "volatile">): boolean {
  return postgres.data === "present" && postgres.finalPosition !== null && postgres.finalPosition.rulesets === null;
}

type Word = Pick<State, "config" | "durable">;

/** What this node would found a cluster with, as it tells the others. */
export function foundingText({ config, durable }: Word): string {
  return foundsNothing({ config, durable }) ? FOUNDS_NOTHING : initialRulesetText(config.initial);
}

/**
 * Whether this node founds no cluster (docs/development/protocol.md#bootstrap). Empty nodes cannot know that a cluster exists, so an
 * operator tells them (`founded: true`), or a node remembers that it heard of it before it held data, or finds its data under
 * another name of the cluster. One such node is enough, since all nodes of the configuration found a cluster together. A node that held data needs no such memory:
 * without the data it has no vote.
 */
export function foundsNothing({ config, durable }: Word): boolean {
  return (
    config.initial.founded === true ||
    config.dataUnder !== undefined ||
    (durable.sawCluster === true && (!durable.hadData || durable.adopting != null))
  );
}

/** Why the sender's data is of another system, or null: such a node must not move this node's promise. */
export function otherSystemId(ctx: StepContext, from: Sender): string | null {
  const own = ctx.durable.systemIdentifier;
  if (own === null || from.systemIdentifier === null || own === from.systemIdentifier) return null;
  return `${from.node} holds data of system ${from.systemIdentifier}, this node of ${own}`;
}
