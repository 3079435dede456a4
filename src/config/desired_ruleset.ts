/** The ruleset that a configuration file asks for with `automatic.membership`. */

import { type Policy, policyText } from "../core/ruleset/policy.js";
import type { RegionSettings } from "../core/ruleset/ruleset.js";
import type { MemberSettings } from "../core/status/config_drift.js";
import { type ClusterConfig, membersOf } from "./cluster_config.js";

export interface DesiredRuleset {
  readonly policy: Policy;
  readonly regions?: RegionSettings | undefined;
  /** Sorted by id. */
  readonly members: readonly MemberSettings[];
  /** Members without the label `zone` report it themselves. */
  readonly automaticZone: boolean;
  readonly mayShrinkToOne?: boolean | undefined;
}

/** Null without `automatic.membership`. */
export function desiredRuleset({ automatic, policy, regions, nodes }: ClusterConfig): DesiredRuleset | null {
  if (automatic?.membership !== true) return null;
  const members = membersOf(nodes).map(({ id, labels, lead, priority }) => ({ id, labels, lead, priority }));
  return { policy, regions, members, automaticZone: automatic.zone, mayShrinkToOne: automatic.shrink_to_single_node };
}

/** The canonical text. Sidecars of different versions compare it, so it must not change. */
export function desiredRulesetText({ policy, regions, members, automaticZone }: DesiredRuleset): string {
  const sorted = (labels: MemberSettings["labels"]) => Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
  const entries = members.map(({ id, labels, lead, priority }) => [id, sorted(labels), lead, priority]);
  const home = regions === undefined ? [] : [regions.home, regions.failover];
  return JSON.stringify([policyText(policy), entries, automaticZone, ...home]);
}
