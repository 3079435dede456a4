/** Reports the reachable peers that are on the other side of a forced removal (design/regions.md#forks). */

import { withHint } from "../failure.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { StepContext } from "../state/step_context.js";
import { classifyPeer, divergenceProblem, FORK_HINT, HISTORY_FORKED, ownRemoval } from "../view/forks.js";
import { isForceRemovedIn } from "../view/membership.js";
import { isFresh } from "../view/peers.js";
import { isRemoved } from "../view/standing.js";
import { comparePositions } from "../wal/position.js";

export function trackForkedPeers(ctx: StepContext): void {
  const { lastContactMs, following, forkProblems: known } = ctx.volatile;
  if (known.length === 0 && ctx.before.lastContactMs === lastContactMs) return;
  // One report for each side is enough.
  const isReporting = following === null && !isRemoved(ctx);
  const found = isReporting ? findForks(ctx) : [];
  if (found.length === known.length && found.every(({ text }, i) => text === known[i]?.text)) return;
  ctx.set({ forkProblems: found.map(({ code, text, next }) => ({ code, text, next })) });
  for (const { code, text, next, nodes } of found)
    if (!known.some((problem) => problem.code === code))
      ctx.logEvent("error", "peer_diverged", withHint(text, next), { code, nodes });
}

interface Finding extends Problem {
  readonly nodes: readonly string[];
}

function findForks(ctx: StepContext): readonly Finding[] {
  const statuses: NodeStatus[] = [];
  for (const peer of Object.values(ctx.volatile.peers))
    if (isFresh(ctx.state(), peer) && peer.status.systemIdentifier === ctx.durable.systemIdentifier)
      statuses.push(peer.status);
  return [...divergedPeers(ctx, statuses), ...removalByUnknownNodes(ctx, statuses)];
}

function divergedPeers(ctx: StepContext, statuses: readonly NodeStatus[]): readonly Finding[] {
  const removal = ownRemoval(ctx.state());
  if (removal === null) return [];
  const kinds = statuses.map((status) => classifyPeer(status, removal));
  const kind = (["forked", "served", "discarded"] as const).find((each) => kinds.includes(each));
  if (kind === undefined) return [];
  const diverged = statuses.filter((_, i) => kinds[i] !== null && kinds[i] !== "contained");
  const nodes = diverged.map(({ node }) => node).sort();
  const end = diverged.map(({ position }) => position).reduce((a, b) => (comparePositions(a, b) < 0 ? b : a));
  const problem = divergenceProblem(nodes.join(" and "), end, { ...removal, kind });
  return problem === null ? [] : [{ ...problem, nodes }];
}

/**
 * A member's report would have stopped this node, so this side has removed the senders in turn. An unknown node must
 * not be able to stop a cluster, so an operator has to choose.
 */
function removalByUnknownNodes(ctx: StepContext, statuses: readonly NodeStatus[]): readonly Finding[] {
  if (ctx.volatile.leading?.stage !== "established") return [];
  const self = { id: ctx.self, incarnation: ctx.durable.incarnation };
  const senders = statuses.filter(({ rulesets }) => isForceRemovedIn(effectiveRulesetsOf(rulesets), self));
  if (senders.length === 0) return [];
  const nodes = senders.map(({ node }) => node).sort();
  const text = `the history has forked (split brain): this leader was force-removed on the side of ${nodes.join(" and ")}`;
  return [{ code: HISTORY_FORKED, text, next: `stop the nodes of one side, and ${FORK_HINT}`, nodes }];
}
