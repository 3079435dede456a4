/** One automatic ruleset change: the ruleset that results from it, and whether the cluster would keep working. */

import { ZONE_LABEL } from "../../../config/automatic_zone.js";
import type { DesiredRuleset } from "../../../config/desired_ruleset.js";
import { lookUp } from "../../../core/lookup.js";
import { satisfied } from "../../../core/quorum/policy.js";
import { sufficesForAny } from "../../../core/quorum/sufficiency.js";
import { validateRuleset } from "../../../core/quorum/validate_ruleset.js";
import { hasOwnEligibility, withDesiredHome, withOwnEligibility } from "../../../core/ruleset/home.js";
import { findSpellingConflict, SPELLING_HINT } from "../../../core/ruleset/label_spellings.js";
import { type Member, memberOf, type NodeId, type Ruleset } from "../../../core/ruleset/ruleset.js";
import { LEAD_LABEL } from "../../../core/status/config_drift.js";
import type { Observation, ObservedNode } from "../service/observation.js";

export interface Step {
  readonly join: readonly NodeId[];
  readonly remove: readonly NodeId[];
  /** Also applies the desired policy and the desired attributes of the remaining members. */
  readonly settings: boolean;
}

export type BlockerCode =
  | "configuration_differs"
  | "too_few_agree"
  | "node_not_running"
  | "node_catching_up"
  | "zone_unknown"
  | "invalid_ruleset"
  | "single_node_not_allowed"
  | "writes_would_stop"
  | "failover_would_stop"
  | "no_successor"
  | "paused"
  | "busy";

export interface Blocker {
  readonly code: BlockerCode;
  readonly nodes: readonly NodeId[];
  readonly reason: string;
  readonly next: string;
}

export function nodeOf({ nodes }: Observation, id: NodeId): ObservedNode | undefined {
  return nodes.find((node) => node.id === id);
}

/** Whether the node is reachable and is not shutting down. */
export function isRunning(node: ObservedNode | undefined): node is ObservedNode {
  return node !== undefined && node.report?.stopping !== true;
}

export function listNodes(ids: readonly NodeId[]): string {
  return ids.join(", ");
}

export function targetOf(seen: Observation, desired: DesiredRuleset, { join, remove, settings }: Step): Ruleset {
  const kept = seen.ruleset.members.filter(({ id }) => !remove.includes(id));
  // The core fills in the incarnation of a new member.
  const added = join.map((id): Member => ({ id, incarnation: "", labels: {}, eligible: true }));
  const members = [...kept, ...added].map((member) =>
    updateMember(member, nodeOf(seen, member.id), desired, settings || join.includes(member.id)),
  );
  const target = { policy: settings ? desired.policy : seen.ruleset.policy, members: members.sort(byId) };
  return withDesiredHome(target, seen.ruleset, settings ? { regions: desired.regions ?? null } : {});
}

function byId(a: Member, b: Member): number {
  return a.id < b.id ? -1 : 1;
}

function updateMember(member: Member, node: ObservedNode | undefined, desired: DesiredRuleset, all: boolean): Member {
  const listed = desired.members.find(({ id }) => id === member.id);
  if (listed === undefined) return member;
  const labels = { ...(all ? listed.labels : member.labels) };
  const zone = node?.report?.zone ?? lookUp(member.labels, ZONE_LABEL);
  if (desired.automaticZone && zone !== undefined && !Object.hasOwn(listed.labels, ZONE_LABEL))
    labels[ZONE_LABEL] = zone;
  if (!all) return { ...member, labels };
  const isWitness = member.witness === true || node?.witness === true;
  if (!listed.lead && !isWitness) labels[LEAD_LABEL] = "false";
  const isInMaintenance = !hasOwnEligibility(member) && !Object.hasOwn(member.labels, LEAD_LABEL);
  return withOwnEligibility(
    { ...member, labels, priority: listed.priority },
    listed.lead && !isWitness && !isInMaintenance,
  );
}

/**
 * Why the step must not be taken now; null if it may.
 * @param isComplete every listed node is a member after the step.
 */
export function findHazard(seen: Observation, step: Step, target: Ruleset, isComplete: boolean): Blocker | null {
  const conflict = findSpellingConflict(target.members, seen.ruleset.members);
  if (conflict !== null) return { code: "invalid_ruleset", nodes: [], reason: conflict.reason, next: SPELLING_HINT };
  const invalid = validateRuleset(target);
  if (invalid !== null) return { code: "invalid_ruleset", nodes: [], reason: invalid.reason, next: invalid.nextStep };
  const { leader, ruleset } = seen;
  const isAvailable = (node: ObservedNode) => (step.join.includes(node.id) ? node.caughtUp : node.counts);
  const available = seen.nodes.filter((node) => (node.id === leader || isRunning(node)) && isAvailable(node));
  const ids = available.map(({ id }) => id);
  const down = target.members.map(({ id }) => id).filter((id) => !ids.includes(id));
  const hazard = (code: BlockerCode, what: string): Blocker => ({
    code,
    nodes: down,
    reason:
      down.length === 0
        ? `${what} until all listed nodes have joined`
        : `${what} after the change, because these nodes are unavailable: ${listNodes(down)}`,
    next: "start the listed nodes that are not running, or remove them from the configuration file",
  });
  if (!satisfied(target, leader, new Set(ids))) return hazard("writes_would_stop", "writes would stop");
  if (canFailOver(target, leader, ids)) return null;
  // The file itself asks for a ruleset without failover, such as one of two members.
  if (isComplete && down.length === 0) return null;
  const running = seen.nodes.filter(isRunning).map(({ id }) => id);
  // Nodes that are shutting down stop in any case. Doing nothing may then be worse than the step.
  const losesNothing = isComplete || step.remove.length === 0 ? !canFailOver(ruleset, leader, running) : false;
  const savesWrites = !satisfied(ruleset, leader, new Set([leader, ...running]));
  if ((losesNothing || savesWrites) && !step.remove.some((id) => running.includes(id))) return null;
  return hazard("failover_would_stop", "failover would be impossible");
}

function canFailOver(ruleset: Ruleset, leader: NodeId, available: readonly NodeId[]): boolean {
  const others = available.filter((id) => id !== leader && memberOf(ruleset, id) !== undefined);
  return sufficesForAny([ruleset], new Set(others));
}
