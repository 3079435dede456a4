/**
 * What this node's state file and data allow: whether it votes, whether it bootstraps, and whose messages it rejects.
 */

import type { Sender, WalEvidence } from "../messages/nodes.js";
import { BOOTSTRAP_DISABLED, initialRulesetText, withBootstrapHold } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { TERM_FIRST } from "../wal/position.js";
import { isRemoved, rightsOf, standingOf } from "./standing.js";

/** Whether this node's reply counts in every recruitment. */
export function hasVote(state: State): boolean {
  return rightsOf(standingOf(state)).vote === "full";
}

/** Whether this node may coordinate an election, and be its candidate. */
export function mayElect(state: State): boolean {
  return hasVote(state) || rightsOf(standingOf(state)).vote === "conditional";
}

export function walEvidence(state: State): WalEvidence {
  const { committed } = state.volatile.postgres.known;
  const { discardedTerm } = state.durable;
  const own = discardedTerm === undefined ? ownWalEvidence(state) : { ...ownWalEvidence(state), discardedTerm };
  return committed === null || isRemoved(state) ? own : { ...own, committed };
}

function ownWalEvidence(state: State): WalEvidence {
  const { vote } = rightsOf(standingOf(state));
  if (vote === "position") return { rewindsFrom: state.durable.rewindsFrom };
  return vote === "conditional" ? { ...finalHistory(state), conditionalVote: true } : finalHistory(state);
}

function finalHistory(state: State): WalEvidence {
  const { finalPosition, rejoinOptions } = state.volatile.postgres;
  const history = rejoinOptions?.history;
  if (history === undefined || history.timeline < TERM_FIRST) return {};
  return history.timeline === finalPosition?.position.timeline ? { history } : {};
}

type BootstrapState = Pick<State, "config" | "durable">;

/** The initial ruleset text that this node reports to its peers. */
export function bootstrapText({ config, durable, volatile }: BootstrapState & Pick<State, "volatile">): string {
  if (isBootstrapDisabled({ config, durable })) return BOOTSTRAP_DISABLED;
  if (config.initial.awaitsAdoption === true && !durable.hadData)
    return withBootstrapHold(initialRulesetText(config.initial), "adoption");
  // A witness has no backup tool. A bootstrap requires all nodes, so the data nodes' checks are enough.
  const isChecking = config.initial.hasRepository === true && config.witness !== true && !durable.hadData;
  const repository = isChecking ? volatile.postgres.repository : "empty";
  const isRecorded = repository === "empty" && config.bootstrapRecord !== undefined && !durable.hadData;
  return withBootstrapHold(initialRulesetText(config.initial), isRecorded ? "recorded" : repository);
}

/**
 * Whether this node takes part in no bootstrap (design/bootstrap.md#bootstrap). An empty node cannot determine
 * by itself that a cluster exists. It relies on `founded: true`, on having observed the cluster before it had data, or
 * on finding its data under another name. One such node is enough, because a bootstrap requires all configured nodes. A
 * node that once had data needs no such record, since without the data it has no vote.
 */
export function isBootstrapDisabled({ config, durable }: BootstrapState): boolean {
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
export function systemIdMismatch(ctx: StepContext, from: Sender): string | null {
  const local = ctx.durable.systemIdentifier;
  if (local === null || from.systemIdentifier === null || local === from.systemIdentifier) return null;
  return `system identifier mismatch: ${from.node} has ${from.systemIdentifier}, but this node has ${local}`;
}
