import { type DegradedReason, isOnlyWarning, misroutesClients } from "../messages/status_codes.js";
import { faultToleranceOf, largestToleratedFailure } from "../quorum/fault_tolerance.js";
import { COMMITS_DISCARDED, HISTORY_FORKED } from "../view/forks.js";
import { describeFaultTolerance, type RulesetOutput, rulesetFromStatus } from "./fault_tolerance_summary.js";

/** The overall health of a cluster, shared by `quorate status`, `quorate explain` and the web page. */
export type ClusterState = "healthy" | "degraded" | "no_leader";

/** The input for the health evaluation: a subset of the output of `quorate status -o json`. */
export interface HealthInput {
  readonly leader: string | null;
  readonly established: boolean;
  readonly rejects_clients?: boolean | undefined;
  readonly unsupervised?: { readonly node: string } | undefined;
  readonly term: number | null;
  readonly paused: boolean;
  readonly ruleset: RulesetOutput["ruleset"];
  /** The largest sets of nodes whose failure the cluster currently tolerates. */
  readonly survives?: readonly (readonly string[])[] | undefined;
  readonly change?: unknown;
  readonly poolers?:
    | readonly { readonly name: string; readonly problems?: readonly { readonly code?: unknown }[] | undefined }[]
    | undefined;
  readonly nodes: readonly (RulesetOutput["nodes"][number] & {
    readonly reachable: boolean;
    readonly voter: boolean;
    readonly postgres: string | null;
    readonly why_not: string | null;
    readonly role: string;
    readonly term: number | null;
    readonly streaming?: boolean | undefined;
    readonly takeover?: { readonly state: string } | null | undefined;
    /** Detected problems. */
    readonly troubles?: readonly { readonly code?: unknown }[] | null | undefined;
  })[];
}

/**
 * A cluster is healthy if a leader accepts clients, elections are not paused, every other member votes and streams from
 * the leader, no member reports a problem, the fault tolerance is as high as the ruleset allows, and all poolers route
 * to the leader. Nodes outside the ruleset are ignored.
 */
export function clusterState(input: HealthInput): ClusterState {
  if (input.leader === null || !input.established || input.rejects_clients === true) return "no_leader";
  return degradedReason(input) === null ? "healthy" : "degraded";
}

/** The reasons why a cluster with a leader is degraded, worst first. Each returns its text, or null if it does not apply. */
export const DEGRADED_REASONS = {
  history_forked: (input) => (reports(input, HISTORY_FORKED) ? "the history has forked (split brain)" : null),
  commits_discarded: (input) =>
    reports(input, COMMITS_DISCARDED) ? "a node has commits that the cluster has discarded" : null,
  primary_unsupervised: ({ unsupervised }) =>
    unsupervised === undefined ? null : `the primary on ${unsupervised.node} runs without supervision`,
  paused: ({ paused }) => (paused ? "elections are paused" : null),
  member_unhealthy: (input) => {
    const { ruleset, nodes } = input;
    const members = nodes.filter(({ id }) => ruleset === null || ruleset.cohort.includes(id));
    const unknown = ruleset?.cohort.filter((id) => !nodes.some((node) => node.id === id)) ?? [];
    const unhealthy = [...members.filter((node) => !isNodeHealthy(input, node)).map(({ id }) => id), ...unknown];
    return unhealthy.length > 0 ? `check ${unhealthy.join(" and ")}` : null;
  },
  no_fit_successor: (input) => (lacksFitSuccessor(input) ? "no standby is fit to take over" : null),
  fault_tolerance_reduced: (input) =>
    hasReducedFaultTolerance(input) ? "fault tolerance is lower than the policy allows" : null,
  pooler_misroutes: ({ poolers }) => {
    const pooler = poolers?.find(({ problems }) => problems?.some(misroutesClients));
    return pooler === undefined ? null : `check pooler ${pooler.name}`;
  },
} satisfies Record<DegradedReason, (input: HealthInput) => string | null>;

function degradedReason(input: HealthInput): string | null {
  return Object.values(DEGRADED_REASONS).reduce<string | null>((found, check) => found ?? check(input), null);
}

function reports({ nodes }: HealthInput, code: string): boolean {
  return nodes.some(({ troubles }) => troubles?.some((problem) => problem.code === code));
}

/** Whether the node replicates from the leader. */
export function follows({ role }: { readonly role: string }): boolean {
  return role === "follower" || role === "witness";
}

/**
 * False for a witness. Its role cannot be used for this, because a witness that is not a member has the same role as
 * any other node.
 */
export function hasPostgres({ wal_from: walFrom }: { readonly wal_from?: unknown }): boolean {
  return walFrom === undefined;
}

export function isNodeHealthy({ leader, term }: HealthInput, node: HealthInput["nodes"][number]): boolean {
  return (
    node.reachable &&
    node.voter &&
    node.postgres === "running" &&
    node.why_not === null &&
    node.takeover?.state !== "unchecked" &&
    (node.troubles ?? []).every(isOnlyWarning) &&
    (node.id === leader || (follows(node) && node.term === term && node.streaming === true))
  );
}

/** Whether the leader's failure would be tolerated, were it not for the risks of its successors. */
function lacksFitSuccessor(input: HealthInput): boolean {
  const { leader, nodes, survives } = input;
  if (survives === undefined || !nodes.some(({ id, takeover }) => id !== leader && takeover?.state === "unfit"))
    return false;
  const rules = rulesetFromStatus(input);
  return rules !== null && faultToleranceOf(rules).nodes > 0 && !survives.some((lost) => lost.includes(leader ?? ""));
}

/** Ignores the temporary reduction during a ruleset change, when commits must also satisfy the old ruleset. */
function hasReducedFaultTolerance(input: HealthInput): boolean {
  const { survives, change } = input;
  const rules = survives === undefined || change != null ? null : rulesetFromStatus(input);
  return rules !== null && (survives?.[0]?.length ?? 0) < largestToleratedFailure(rules);
}

/**
 * The first line of the status output: the cluster state and its cause. Also points out a healthy cluster that
 * tolerates no node failure.
 */
export function headline(input: HealthInput & { readonly blocked: { readonly code: string } | null }): string {
  const { leader, established, blocked } = input;
  if (blocked?.code === "not_adopted")
    return "not bootstrapped: an existing PostgreSQL server is waiting to be adopted";
  if (blocked?.code === "restore_required") return "not bootstrapped: waiting for quorate restore";
  if (blocked?.code === "commit_guard_required") return "not bootstrapped: waiting for the commit guard";
  if (leader === null && input.unsupervised !== undefined) return `${DEGRADED_REASONS.primary_unsupervised(input)}`;
  if (leader === null) return "no leader: writes are unavailable";
  if (!established || input.rejects_clients === true) return "not accepting writes yet";
  if (blocked !== null) return "commits are blocked";
  const reason = degradedReason(input);
  if (reason !== null) return `degraded: ${reason}`;
  const rules = rulesetFromStatus(input);
  return rules === null || faultToleranceOf(rules).nodes > 0
    ? "healthy"
    : `healthy, but ${describeFaultTolerance(rules)}`;
}
