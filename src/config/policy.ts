import { faultToleranceOf, indispensableNodes } from "../core/quorum/fault_tolerance.js";
import { describeMissingLabel, failureDomainLabels } from "../core/quorum/policy_diagnostics.js";
import { nodeReferences, validateRuleset } from "../core/quorum/validate_ruleset.js";
import { withDesiredHome } from "../core/ruleset/home.js";
import type { Path, Policy } from "../core/ruleset/policy.js";
import { pathAsWritten, readPolicy } from "../core/ruleset/read_policy.js";
import type { Ruleset } from "../core/ruleset/ruleset.js";
import { withAssumedZones } from "./automatic_zone.js";
import { type CheckInput, isRejected } from "./check_input.js";
import { type ClusterConfig, membersOf } from "./cluster_config.js";
import type { Problem } from "./problems.js";
import { resolveRegions } from "./resolve.js";

export type PolicyCheckResult =
  | { readonly ok: true; readonly policy: Policy }
  /** Null if the cause has already been reported by another check. */
  | { readonly ok: false; readonly problem: Problem | null };

/** The node keys that affect the ruleset. */
const RULESET_KEYS = ["labels", "lead", "observer"];

/** Parses the bootstrap policy and validates it against the configured nodes. */
export function checkPolicy(input: CheckInput): PolicyCheckResult {
  const { source, file, nodes } = input;
  // Other checks report a missing policy or an unset variable.
  if (file.policy === undefined || isRejected(input, ["policy"])) return { ok: false, problem: null };
  const read = readPolicy(file.policy);
  if (!read.ok) return { ok: false, problem: source.problem(["policy", ...read.path], read.message) };
  // Too few nodes is reported elsewhere. A node with rejected labels might lack exactly the label that the policy
  // requires.
  const members = membersOf(nodes);
  const hasRejectedKeys = nodes.some(({ id }) => RULESET_KEYS.some((key) => isRejected(input, ["nodes", id, key])));
  if (members.length < (file.single_node === true ? 1 : 2) || hasRejectedKeys) return { ok: false, problem: null };
  const { policy } = read;
  const refuse = (path: Path, message: string): PolicyCheckResult => ({
    ok: false,
    problem: source.problem(["policy", ...pathAsWritten(file.policy, path)], message),
  });
  const observer = nodeReferences(policy).find(({ id }) => nodes.some((node) => node.id === id && node.observer));
  if (observer !== undefined)
    return refuse(
      observer.path,
      `${observer.id} is an observer and does not count toward the quorum; use another node`,
    );
  const namesUnknownNode = nodeReferences(policy).some(({ id }) => !nodes.some((node) => node.id === id));
  const assumesZones = !namesUnknownNode && (file.automatic?.zone === true || isRejected(input, ["automatic"]));
  const ruleset = expectedRuleset({ policy, nodes, regions: resolveRegions(file.regions) }, assumesZones);
  // `checkRegions` reports a home region without an eligible node, and an invalid failover mode is reported too.
  const isHomeInvalid = file.regions !== undefined && !ruleset.members.some(({ eligible }) => eligible);
  if (isHomeInvalid || isRejected(input, ["regions"])) return { ok: false, problem: null };
  const fault = validateRuleset(ruleset);
  return fault === null ? { ok: true, policy } : refuse(fault.path, `${fault.reason}; ${fault.nextStep}`);
}

type RulesetConfig = Pick<ClusterConfig, "policy" | "nodes" | "regions">;

/** The ruleset of a new cluster, in the core's representation. */
export function bootstrapRuleset({ policy, nodes, regions }: RulesetConfig): Ruleset {
  const members = membersOf(nodes).map(({ id, labels, lead }) => ({ id, incarnation: "", labels, eligible: lead }));
  return withDesiredHome({ policy, members: members.sort((a, b) => (a.id < b.id ? -1 : 1)) }, {}, { regions });
}

/** The ruleset by which a file is judged. @param automaticZone the nodes will report the zones that it omits. */
export function expectedRuleset(config: RulesetConfig, automaticZone = false): Ruleset {
  const ruleset = bootstrapRuleset(config);
  return automaticZone ? withAssumedZones(ruleset) : ruleset;
}

/** Warns about policies that are valid but probably unintended. */
export function policyWarnings({ source, file, nodes }: CheckInput, policy: Policy): readonly Problem[] {
  const ruleset = expectedRuleset({ policy, nodes, regions: resolveRegions(file.regions) }, file.automatic?.zone);
  // Nothing is known about this policy until the zones are.
  if (ruleset.policy !== policy || file.single_node === true) return [];
  const { members } = ruleset;
  const warn = (message: string) => source.problem(["policy"], message);
  const policies = typeof policy === "object" && "leaders" in policy ? Object.values(policy.leaders) : [policy];
  const unlabelled = [...new Set(policies.flatMap(failureDomainLabels))].flatMap((label) => {
    const lacking = describeMissingLabel(members, label);
    return lacking === null
      ? []
      : [`${lacking.reason}, so a copy there does not count toward any ${label}; ${lacking.nextStep}`];
  });
  const needed = indispensableNodes(ruleset);
  const { copies } = faultToleranceOf(ruleset);
  const advice =
    needed.length === members.length
      ? `with ${copies} copies on ${members.length} nodes, failover is impossible because it would need the failed ` +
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

export function faultTolerance(ruleset: Ruleset): Tolerance {
  const { copies, followers, nodes } = faultToleranceOf(ruleset);
  return { copies, commits_survive: followers, failover_survives: nodes };
}
