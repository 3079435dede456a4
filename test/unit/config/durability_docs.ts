/** Computes the fault tolerance tables of docs/concepts/durability.md from the code. */

import { enforcementFor } from "../../../src/core/quorum/enforcement.js";
import type { FailureScenario } from "../../../src/core/quorum/fault_tolerance.js";
import { failureScenarios, faultToleranceOf } from "../../../src/core/quorum/fault_tolerance.js";
import type { Policy } from "../../../src/core/ruleset/policy.js";
import { member } from "../core/rulesets.js";

export const HEAD = [
  "Nodes",
  "Copies",
  "a1 waits for",
  "Node lost",
  "Zone lost",
  "Two nodes lost in different zones",
] as const;

/** The first letter of a node's name is its zone. */
export function rulesetOver(policy: Policy, nodes: string) {
  const members = nodes.split(" ").map((id) => ({ ...member(id), labels: { zone: id.charAt(0) } }));
  return { policy, members };
}

export function survivalRow(policy: Policy, nodes: string): string[] {
  const ruleset = rulesetOver(policy, nodes);
  const enforced = enforcementFor([ruleset], "a1");
  if (!enforced.ok) throw new Error(enforced.reason);
  const { need, followers } = enforced.rule;
  const losses = failureScenarios(ruleset);
  const nodeLosses = losses.filter(({ label }) => label === undefined);
  const zones = losses.filter(({ label }) => label !== undefined);
  const inDifferentZones = ({ lost: [a = "", b = ""] }: FailureScenario) => b !== "" && a.charAt(0) !== b.charAt(0);
  const single = nodeLosses.filter(({ lost }) => lost.length === 1);
  return [
    nodes,
    String(faultToleranceOf(ruleset).copies),
    `ANY ${need} (${followers.join(", ")})`,
    // With one node per zone, losing a zone is the same as losing a node.
    ...[single, zones.length === 0 ? single : zones, nodeLosses.filter(inDifferentZones)].map(outcomeOf),
  ];
}

function outcomeOf(losses: readonly FailureScenario[]): string {
  const named = new Map<string, string[]>();
  for (const { lost, label, commits, elections } of losses) {
    const outcome = elections ? "available" : commits ? "no failover" : "blocked";
    named.set(outcome, [...(named.get(outcome) ?? []), label?.value ?? lost.join("+")]);
  }
  const [first, ...others] = [...named].sort(([, a], [, b]) => b.length - a.length);
  return [first?.[0] ?? "", ...others.map(([outcome, names]) => `${names.join(", ")}: ${outcome}`)].join("; ");
}
