/** Describes the fault tolerance of a cluster whose members are all healthy. */
import { faultToleranceOf, indispensableNodes } from "../quorum/fault_tolerance.js";
import { readPolicy } from "../ruleset/read_policy.js";
import type { Ruleset } from "../ruleset/ruleset.js";

/** A policy as `quorate status -o json` prints it. */
export type PolicyOutput = string | object;

type Labels = Readonly<Record<string, string>>;

/** The part of the status output that describes the ruleset in effect. */
export interface RulesetOutput {
  readonly ruleset: {
    readonly policy?: PolicyOutput | undefined;
    /** The members. */
    readonly cohort: readonly string[];
    readonly members?: readonly { readonly id: string; readonly labels: Labels; readonly lead: boolean }[] | undefined;
  } | null;
  readonly nodes: readonly {
    readonly id: string;
    readonly labels?: Labels | undefined;
    readonly eligible?: boolean | undefined;
  }[];
}

/** Null if no ruleset is known, or if its policy is from a later version. */
export function rulesetFromStatus({ ruleset, nodes }: RulesetOutput, without?: string): Ruleset | null {
  const parsed = ruleset === null ? null : readPolicy(ruleset.policy);
  if (ruleset === null || parsed === null || !parsed.ok) return null;
  const members = ruleset.cohort
    .filter((id) => id !== without)
    .map((id) => {
      const member = ruleset.members?.find((m) => m.id === id);
      const node = nodes.find((n) => n.id === id);
      const labels = member?.labels ?? node?.labels ?? {};
      return { id, incarnation: "", labels, eligible: member?.lead ?? node?.eligible ?? true };
    });
  return { policy: parsed.policy, members };
}

export function describeFaultTolerance(rules: Ruleset): string {
  const members = rules.members.length;
  if (members === 1) return "the cluster has a single node and tolerates no failure";
  const { copies, nodes } = faultToleranceOf(rules);
  if (nodes > 0) return `the cluster tolerates the loss of any ${nodes === 1 ? "node" : `${nodes} nodes`}`;
  if (copies >= members)
    return `every commit requires ${members === 2 ? "both" : `all ${members}`} nodes: if one of them fails, writes stop`;
  const needed = indispensableNodes(rules);
  return needed.length === members
    ? "if the leader fails, no node can take over"
    : `no leader can be elected if ${needed.join(" or ")} fails`;
}
