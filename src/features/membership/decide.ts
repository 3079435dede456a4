/**
 * Decides what the leader does next to make the ruleset match the configuration. A pure function of one observation:
 * design/automatic-membership.md
 */

import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { dependsOnZones, ZONE_LABEL } from "../../config/automatic_zone.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { type DesiredRuleset, desiredRulesetText } from "../../config/desired_ruleset.js";
import { sufficesForAny } from "../../core/quorum/sufficiency.js";
import { allowsLeader } from "../../core/ruleset/policy.js";
import { memberOf, type NodeId, type Ruleset, sameRuleset } from "../../core/ruleset/ruleset.js";
import type { MembershipJson } from "../../json_output/membership.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { type Blocker, findHazard, isRunning, listNodes, nodeOf, type Step, targetOf } from "./decide/step.js";
import type { Observation, ObservedNode } from "./service/observation.js";

export type Action =
  /** Lets nodes clone, without holding up other requests while they do. */
  | { readonly kind: "invite"; readonly nodes: readonly NodeId[] }
  | { readonly kind: "change"; readonly step: Step; readonly target: Ruleset }
  | { readonly kind: "switchover"; readonly to: NodeId };

export type Decision = Action | { readonly kind: "settled" } | ({ readonly kind: "blocked" } & Blocker);

const SETTLED: Decision = { kind: "settled" };
const RELOAD_HINT =
  "give all nodes the same configuration file; without automatic.reload, then run `quorate reload --all`";

export function decide(seen: Observation): Decision {
  const decision = decideUnhindered(seen);
  if (decision.kind === "settled" || decision.kind === "blocked") return decision;
  if (seen.paused) return postpone("paused", [], "the cluster is paused", "run `quorate resume`");
  if (seen.busy === null) return decision;
  return postpone("busy", [], `another operation is in progress: ${seen.busy}`, "wait until it has finished");
}

function postpone(code: Blocker["code"], nodes: readonly NodeId[], reason: string, next: string): Decision {
  return { kind: "blocked", code, nodes, reason, next };
}

function decideUnhindered(seen: Observation): Decision {
  const { desired, published, ruleset } = seen;
  const members = ruleset.members.map(({ id }) => id);
  // Kubernetes stops surplus pods before it updates any file, so only the ConfigMap shows that they will not return.
  const departing = members.filter((id) => published !== null && !lists(published, id) && !isRunning(nodeOf(seen, id)));
  if (published !== null && departing.length > 0) return converge(seen, published, departing, "config_map");
  const surplus = members.filter((id) => !lists(desired, id));
  const decision = converge(seen, desired, surplus, "files");
  const text = desiredRulesetText(desired);
  const differing = seen.nodes.filter(({ id, report }) => {
    // A node that cannot be asked prevents a change, but does not indicate that one is wanted.
    const differs = report === null ? decision.kind !== "settled" : report.desired !== text;
    return differs && members.includes(id) && lists(desired, id);
  });
  if (differing.length > 0) return resolveDisagreement(seen, differing);
  if (published === null || desiredRulesetText(published) === text) return decision;
  const reason = `the ConfigMap has other members or settings than the running configuration of ${seen.leader}`;
  const next = "wait until Kubernetes has updated the files; without automatic.reload, then run `quorate reload --all`";
  return postpone("configuration_differs", [seen.leader], reason, next);
}

function lists({ members }: DesiredRuleset, id: NodeId): boolean {
  return members.some((member) => member.id === id);
}

/** A leader cannot load a file that omits it. It steps aside once the nodes in that file agree on it. */
function resolveDisagreement(seen: Observation, differing: readonly ObservedNode[]): Decision {
  const members = seen.nodes.filter(({ id }) => memberOf(seen.ruleset, id) !== undefined);
  for (const { report } of differing) {
    if (report === null || report.members.includes(seen.leader)) continue;
    const listed = members.filter(({ id }) => report.members.includes(id));
    const agree = listed.every((node) => node.report?.desired === report.desired);
    if (agree && 2 * listed.length > report.members.length) return handOver(seen, report.members);
  }
  const ids = differing.map(({ id }) => id).sort();
  const reason = `these nodes do not report the same members and settings as ${seen.leader}: ${listNodes(ids)}`;
  return postpone("configuration_differs", ids, reason, RELOAD_HINT);
}

function handOver(seen: Observation, candidates: readonly NodeId[]): Decision {
  const { leader, ruleset } = seen;
  const mayLead = (id: NodeId) => memberOf(ruleset, id)?.eligible === true && allowsLeader(ruleset.policy, id);
  const fit = seen.nodes.filter(({ isUnfit }) => isUnfit !== true);
  const able = fit.filter((node) => candidates.includes(node.id) && mayLead(node.id) && node.counts);
  const successor = able.find((node) => isRunning(node) && node.caughtUp) ?? able.find(isRunning);
  if (successor !== undefined) return { kind: "switchover", to: successor.id };
  const reason = `${leader} must step down, but no node that may lead is a streaming member and fit to take over`;
  return postpone("no_successor", candidates, reason, `check ${listNodes(candidates)} in quorate status`);
}

/** @param source where `desired` comes from. Files must be confirmed by enough nodes. */
function converge(
  seen: Observation,
  desired: DesiredRuleset,
  remove: readonly NodeId[],
  source: "files" | "config_map",
): Decision {
  const isSingle = desired.members.length === 1;
  if (isSingle && seen.ruleset.members.length > 1 && desired.mayShrinkToOne !== true) {
    const next = "list the other members again, or set automatic.shrink_to_single_node";
    return postpone(
      "single_node_not_allowed",
      remove,
      "only one member would remain, which tolerates no failure",
      next,
    );
  }
  const text = desiredRulesetText(desired);
  const agreeing = seen.nodes.filter((node) => isRunning(node) && node.report?.desired === text);
  const missing = desired.members.map(({ id }) => id).filter((id) => memberOf(seen.ruleset, id) === undefined);
  const joining = agreeing.filter(({ id }) => missing.includes(id));
  const uninvited = joining.filter((node) => !isJoinable(node) && !node.invited).map(({ id }) => id);
  const join = missing.filter((id) => joining.some((node) => node.id === id && isJoinable(node)));
  const isComplete = join.length === missing.length;
  const leaders = desired.members.filter(({ id, lead }) => lead && allowsLeader(desired.policy, id));
  const mustStepDown = !leaders.some(({ id }) => id === seen.leader);
  const candidates = leaders.map(({ id }) => id);
  const successor = mustStepDown ? handOver(seen, candidates) : null;
  if (successor?.kind === "switchover") return successor;
  if (uninvited.length > 0) return { kind: "invite", nodes: uninvited.sort() };

  // The settings wait for all listed nodes. This also keeps an outdated file from undoing a scale-down's policy.
  const steps: Step[] = [{ join, remove: [], settings: false }];
  if (successor === null && source === "config_map") steps.unshift({ join, remove, settings: false });
  if (successor === null && (isComplete || source === "config_map")) steps.unshift({ join, remove, settings: true });
  let first: Blocker | null = null;
  for (const step of steps) {
    const target = targetOf(seen, desired, step);
    if (sameRuleset(target, seen.ruleset) || (target.members.length === 1 && !isSingle)) continue;
    const unconfirmed = source === "files" ? findTooFew(target, agreeing) : null;
    const blocker = findHazard(seen, step, target, isComplete && step.settings) ?? unconfirmed;
    if (blocker === null) return { kind: "change", step, target };
    first ??= blocker;
  }
  const waiting = missing.filter((id) => !join.includes(id));
  if (waiting.length > 0) return awaitNodes(seen, waiting, joining);
  const unknownZones = first === null || first.code === "invalid_ruleset" ? findUnknownZones(seen, desired) : null;
  return successor ?? unknownZones ?? (first === null ? SETTLED : { kind: "blocked", ...first });
}

function isJoinable({ caughtUp, rejectsLeader }: ObservedNode): boolean {
  return caughtUp || rejectsLeader;
}

/** The nodes that agree must intersect every later quorum, so that one of them contradicts an outdated leader. */
function findTooFew(target: Ruleset, agreeing: readonly ObservedNode[]): Blocker | null {
  const ids = agreeing.map(({ id }) => id).filter((id) => memberOf(target, id) !== undefined);
  if (sufficesForAny([target], new Set(ids))) return null;
  const nodes = target.members.map(({ id }) => id).filter((id) => !ids.includes(id));
  const reason = `too few nodes confirm the configuration; missing: ${listNodes(nodes)}`;
  return { code: "too_few_agree", nodes, reason, next: "start the missing nodes with the same configuration file" };
}

function awaitNodes(seen: Observation, waiting: readonly NodeId[], joining: readonly ObservedNode[]): Decision {
  const absent = waiting.filter((id) => !isRunning(nodeOf(seen, id)));
  if (absent.length > 0) {
    const next = "start their sidecars, or remove them from the configuration file";
    return postpone("node_not_running", absent, `these listed nodes are not running: ${listNodes(absent)}`, next);
  }
  const differing = waiting.filter((id) => !joining.some((node) => node.id === id));
  if (differing.length > 0) {
    const reason = `these new nodes do not report the same members and settings: ${listNodes(differing)}`;
    return postpone("configuration_differs", differing, reason, RELOAD_HINT);
  }
  const activities = waiting.map((id) => `${id} (${nodeOf(seen, id)?.activity})`);
  const next = "wait; each node is added when it has caught up";
  return postpone("node_catching_up", waiting, `waiting for ${listNodes(activities)}`, next);
}

function findUnknownZones(seen: Observation, desired: DesiredRuleset): Decision | null {
  if (!desired.automaticZone || !dependsOnZones(desired.policy)) return null;
  const hasZone = (labels: object = {}) => Object.hasOwn(labels, ZONE_LABEL);
  const unknown = desired.members
    .filter(({ id, labels }) => !hasZone(labels) && !hasZone(memberOf(seen.ruleset, id)?.labels))
    .map(({ id }) => id)
    .filter((id) => nodeOf(seen, id)?.report?.zone == null);
  if (unknown.length === 0) return null;
  const next =
    "set QUORATE_ZONE for their sidecars, or the label topology.kubernetes.io/zone on their Kubernetes nodes; their " +
    "logs show why the zone could not be read";
  const reason = `the policy depends on zones, but these nodes report none: ${listNodes(unknown)}`;
  return postpone("zone_unknown", unknown, reason, next);
}

/**
 * Refuses a name that is neither configured nor known to any node. It is probably a typo, and waiting for it would
 * block other requests.
 */
export function refuseUnknownNode(config: ClusterConfig, status: StatusJson, id: string): MembershipJson["refusal"] {
  const known = [...new Set([...status.nodes, ...config.nodes].map((node) => node.id))].sort();
  if (known.includes(id)) return null;
  return {
    code: "member_unknown",
    reason:
      `unknown node ${id}: not listed in ${config.file} and not known to any sidecar; the known nodes are ` +
      `${known.join(", ")}`,
    missing: [id],
    next_step:
      "check the name. For a new node, start its sidecar first with a configuration file that lists it, or add " +
      `${id} to ${config.file}`,
  };
}

/** @throws with exit code 64 for the first name that is neither configured nor known to any node. */
export function requireKnownNodes(
  config: ClusterConfig,
  statuses: readonly StatusJson[],
  ids: readonly string[],
): void {
  const nodes = [...config.nodes, ...statuses.flatMap((status) => status.nodes)];
  const known = [...new Set(nodes.map(({ id }) => id))].sort();
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown === undefined) return;
  throw new CommandFailed(
    EXIT.usage,
    "unknown_node",
    `unknown node ${unknown}: not listed in ${config.file} and not known to any sidecar; nothing was changed`,
    { hint: `use one of ${known.join(", ")}` },
  );
}

export function isMember({ ruleset }: StatusJson, id: string): boolean {
  return ruleset?.cohort.includes(id) ?? false;
}
