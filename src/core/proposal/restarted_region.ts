/**
 * Blocks the election of a region that may have been force-removed while it was down
 * (design/regions.md#restarted-regions).
 *
 * Example: n1 to n3 in the east are sufficient for an election. They lose power, and an operator promotes n4 in the
 * west. The east restarts behind a network partition. Nothing on its disks shows the removal, so it waits for the vote
 * of n4 or n5, or for an operator's confirmation.
 */

import type { Blocked } from "../messages/nodes.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { regionOf } from "../ruleset/regions.js";
import type { Member, NodeId } from "../ruleset/ruleset.js";
import type { Decision, NodeReply, Proposal } from "../state/election.js";
import { isAmong } from "./force_remove.js";

export interface UnconfirmedRegion {
  readonly region: string;
  /** The recruited members in the region. */
  readonly restarted: readonly NodeId[];
  /** The members of other regions that were not recruited. */
  readonly missing: readonly NodeId[];
  /** The recruited members of other regions that took part in a forced removal of a recruited node. */
  readonly removers: readonly NodeId[];
}

export function guardRestartedRegion(decision: Decision, replies: readonly NodeReply[]): Decision {
  const unconfirmed = decision.ok ? findUnconfirmedRegion(decision.proposal, replies) : null;
  return unconfirmed === null ? decision : { ok: false, blocked: blockedByRegion(unconfirmed) };
}

export function findUnconfirmedRegion(proposal: Proposal, replies: readonly NodeReply[]): UnconfirmedRegion | null {
  // A forced removal is itself an operator's attestation that the missing nodes lead no cluster.
  if (proposal.forceRemoved !== undefined) return null;
  const members = [proposal.ruleset, ...proposal.rulesInForce].flatMap(({ members }) => members);
  const recruited = replies.filter((reply) => proposal.recruited.includes(reply.id) && isAmong(members, reply));
  const regionOfNode = (id: NodeId) => regionOf(members.find((member) => member.id === id));
  const impartial = recruited.filter((reply) => !mayHaveRemoved(reply, recruited));
  const regions = new Set(impartial.flatMap(({ id }) => regionOfNode(id) ?? []));
  if (regions.size > 1) return null;
  const [region = regionOfNode(proposal.candidate)] = regions;
  if (region === null) return null;
  const inside = recruited.filter(({ id }) => regionOfNode(id) === region);
  if ([...inside, ...impartial].some(({ restarted }) => restarted !== true)) return null;
  const outside = members.filter(({ id }) => (regionOfNode(id) ?? region) !== region);
  // Witnesses cannot lead, so they cannot have continued the cluster alone.
  if (outside.every(({ witness }) => witness === true)) return null;
  const missing = outside.filter((member) => !isAmong(recruited, member));
  // The leader of a forced removal has its record, and would be among the recruited nodes.
  if (missing.length === 0 && !recruited.some((reply) => hasRemoved(reply, recruited))) return null;
  const removers = outside.filter((member) => isAmong(recruited, member));
  return { region, restarted: idsOf(inside), missing: idsOf(missing), removers: idsOf(removers) };
}

function mayHaveRemoved(reply: NodeReply, nodes: readonly NodeReply[]): boolean {
  return nodes.some(({ id }) => reply.removes?.includes(id)) || hasRemoved(reply, nodes);
}

/** The removal may have a lower term than the region's last own election, so its WAL need not be the newest. */
function hasRemoved({ rulesets }: NodeReply, nodes: readonly NodeReply[]): boolean {
  const removed = effectiveRulesetsOf(rulesets)?.forceRemovedBy?.forceRemoved ?? [];
  return nodes.some((node) => isAmong(removed, node));
}

export function blockedByRegion({ region, restarted, missing, removers }: UnconfirmedRegion): Blocked {
  const evidence =
    removers.length === 0
      ? "No voter of another region takes part, and the other regions may have force-removed this one"
      : `A forced removal of this region was started with the vote of ${removers.join(", ")}, and may have succeeded`;
  const confirmation = `quorate failover --confirm-region ${region}`;
  return {
    code: "region_unconfirmed",
    reason:
      `cannot elect a leader in region ${region} without risking split brain: all of its available nodes ` +
      `(${restarted.join(", ")}) have restarted since they last reached a leader. ${evidence}`,
    missing,
    nextStep:
      missing.length === 0
        ? "check quorate status in the other regions"
        : `restore the connection to ${missing.join(" or ")}; or, only if quorate force-remove has not succeeded in ` +
          `another region and will not be run there, run ${confirmation}`,
  };
}

function idsOf(nodes: readonly Pick<Member, "id">[]): NodeId[] {
  return [...new Set(nodes.map(({ id }) => id))].sort();
}
