import { placesAsked, withoutLabel } from "../core/quorum/fault_causes.js";
import { faultOfRules, namedIn } from "../core/quorum/fault_of_rules.js";
import { neededBy, survivalOf } from "../core/quorum/survival.js";
import type { Path, Policy } from "../core/ruleset/policy.js";
import { pathAsWritten, readPolicy } from "../core/ruleset/read_policy.js";
import type { Ruleset } from "../core/ruleset/ruleset.js";
import { type CheckInput, isRefused } from "./check_input.js";
import { membersOf, type NodeConfig } from "./cluster_config.js";
import type { Problem } from "./problems.js";

export type PolicyJudged =
  | { readonly ok: true; readonly policy: Policy }
  /** Null if the cause has already been reported by another check. */
  | { readonly ok: false; readonly problem: Problem | null };

/** The node keys that affect the ruleset. */
const JUDGED = ["labels", "lead", "observer"];

/** Parses the bootstrap policy and validates it against the configured nodes. */
export function judgePolicy(input: CheckInput): PolicyJudged {
  const { source, file, nodes } = input;
  // Other checks report a missing policy or an unset variable.
  if (file.policy === undefined || isRefused(input, ["policy"])) return { ok: false, problem: null };
  const read = readPolicy(file.policy);
  if (!read.ok) return { ok: false, problem: source.problem(["policy", ...read.path], read.message) };
  // Too few nodes is reported elsewhere. A node with rejected labels might lack exactly the label that the policy
  // requires.
  const members = membersOf(nodes);
  const unread = nodes.some(({ id }) => JUDGED.some((key) => isRefused(input, ["nodes", id, key])));
  if (members.length < 2 || unread) return { ok: false, problem: null };
  const { policy } = read;
  const refuse = (path: Path, message: string): PolicyJudged => ({
    ok: false,
    problem: source.problem(["policy", ...pathAsWritten(file.policy, path)], message),
  });
  const observer = namedIn(policy).find(({ id }) => nodes.some((node) => node.id === id && node.observer));
  if (observer !== undefined)
    return refuse(
      observer.path,
      `${observer.id} is an observer and does not count toward the quorum; use another node`,
    );
  const fault = faultOfRules(foundingRules(policy, nodes));
  return fault === null ? { ok: true, policy } : refuse(fault.path, `${fault.reason}; ${fault.nextStep}`);
}

/** The ruleset of a new cluster, in the core's representation. */
export function foundingRules(policy: Policy, nodes: readonly NodeConfig[]): Ruleset {
  const cohort = membersOf(nodes).map(({ id, labels, lead }) => ({ id, incarnation: "", labels, eligible: lead }));
  return { policy, cohort: cohort.sort((a, b) => (a.id < b.id ? -1 : 1)) };
}

/** Warns about policies that are valid but probably unintended. */
export function policyWarnings({ source, nodes }: CheckInput, policy: Policy): readonly Problem[] {
  const rules = foundingRules(policy, nodes);
  const { cohort } = rules;
  const warn = (message: string) => source.problem(["policy"], message);
  const places = typeof policy === "object" && "leaders" in policy ? Object.values(policy.leaders) : [policy];
  const unlabelled = [...new Set(places.flatMap(placesAsked))].flatMap((label) => {
    const lacking = withoutLabel(cohort, label);
    return lacking === null
      ? []
      : [`${lacking.reason}, so a copy there does not count toward any ${label}; ${lacking.nextStep}`];
  });
  const needed = neededBy(rules);
  const { copies } = survivalOf(rules);
  const advice =
    needed.length === cohort.length
      ? `with ${copies} copies on ${cohort.length} nodes, failover is impossible because it would need the failed ` +
        "leader's copy; add a node"
      : `no leader can be elected without ${needed.join(" or ")}; use a policy that tolerates the loss of any one ` +
        "node";
  return [...unlabelled.map(warn), ...(needed.length === 0 ? [] : [warn(advice)])];
}

/** The failures that a policy tolerates. */
export interface Tolerance {
  /** The number of copies that make a commit durable, including the leader's. */
  readonly copies: number;
  /** How many followers can fail without blocking commits. */
  readonly commits_survive: number;
  /** How many nodes, including the leader, can fail while the rest can still elect a leader. */
  readonly failover_survives: number;
}

export function toleranceOf(rules: Ruleset): Tolerance {
  const { copies, followers, nodes } = survivalOf(rules);
  return { copies, commits_survive: followers, failover_survives: nodes };
}
