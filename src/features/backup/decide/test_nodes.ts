/** Chooses the node for a scheduled test restore, whose load should not delay commits. */

import type { NodeStatus } from "../../../core/messages/nodes.js";
import { satisfiedAll } from "../../../core/quorum/policy.js";
import type { Ruleset } from "../../../core/ruleset/ruleset.js";

export interface TestNode {
  readonly id: string;
  /** Why the node must not run a test now, or null. */
  readonly obstacle: string | null;
}

export type Standby = Pick<NodeStatus, "node" | "voter" | "witness" | "room">;

/**
 * Best first: observers, members that commits can do without, then by free space. If the policy needs a member even
 * while all are streaming, waiting would not help. The leader is used only if no other member has data.
 * @param standbys the nodes that stream from this leader.
 */
export function testNodes(leader: string, rulesets: readonly Ruleset[], standbys: readonly Standby[]): TestNode[] {
  const others = rulesets.flatMap(({ members }) => members).filter(({ id }) => id !== leader);
  const voters = standbys.filter(({ voter }) => voter).map(({ node }) => node);
  const isComplete = others.every(({ id }) => voters.includes(id));
  const isMember = (node: string) => others.some(({ id }) => id === node);
  const isNeeded = (node: string) =>
    isMember(node) && !satisfiedAll(rulesets, leader, new Set([leader, ...voters.filter((id) => id !== node)]));
  const rank = ({ node }: Standby) => Number(isMember(node)) + Number(isNeeded(node));
  const obstacleOf = ({ node }: Standby) =>
    isNeeded(node) && !isComplete ? `commits depend on ${node} while another member is not streaming` : null;
  const nodes = standbys
    .filter(({ witness }) => witness === undefined)
    .sort((a, b) => rank(a) - rank(b) || (b.room?.freeBytes ?? 0) - (a.room?.freeBytes ?? 0))
    .map((standby) => ({ id: standby.node, obstacle: obstacleOf(standby) }));
  return others.every(({ witness }) => witness) ? [...nodes, { id: leader, obstacle: null }] : nodes;
}
