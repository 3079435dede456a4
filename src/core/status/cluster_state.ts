import { largestLoss, survivalOf } from "../quorum/survival.js";
import { outlookText, type RulesShown, rulesShown } from "./outlook.js";

/** One judgement of a whole cluster, shared by `quorate status`, `quorate explain` and the web page. */
export type ClusterState = "healthy" | "degraded" | "no_leader";

/**
 * Troubles that leave the cluster healthy: as lasting ones they would hide all later ones. No administrator can mend that
 * Postgres before 17 keeps logical slots on no other node, nor that an apply worker confirms rows as its postmaster dies.
 * A sidecar reads its file only when it starts: after a change of the rules each file is behind for a while. And a machine
 * may be slow for a while. And the letters of a cluster stay as they are. And an administrator wants the move that is under way.
 */
const ONLY_WARNINGS: readonly unknown[] = [
  ...["logical_slot_kept_by_leader_alone", "subscription_may_lose_rows", "move_under_way", "moved_away"],
  ...["policy_ignored", "members_ignored", "in_maintenance", "slow_for_detect", "few_letters"],
  "damaged_data_kept",
  // Any role with CREATEDB can cause it.
  "move_database_untrusted",
];

export function isOnlyWarning({ code }: { readonly code?: unknown }): boolean {
  return ONLY_WARNINGS.includes(code);
}

/** The problems of a pooler that send its clients to a server other than the leader, now or after the next leader change. */
const MISROUTING: readonly unknown[] = ["database_pinned", "route_not_loaded", "not_included", "no_database_follows"];

export function misroutesClients({ code }: { readonly code?: unknown }): boolean {
  return MISROUTING.includes(code);
}

/** The facts that the judgement needs: a part of what `quorate status -o json` prints. */
export interface Judged {
  readonly leader: string | null;
  readonly established: boolean;
  readonly term: number | null;
  readonly paused: boolean;
  readonly ruleset: RulesShown["ruleset"];
  /** The largest sets of nodes whose loss the cluster survives now. */
  readonly survives?: readonly (readonly string[])[] | undefined;
  readonly change?: unknown;
  readonly poolers?:
    | readonly { readonly name: string; readonly problems?: readonly { readonly code?: unknown }[] | undefined }[]
    | undefined;
  readonly nodes: readonly (RulesShown["nodes"][number] & {
    readonly reachable: boolean;
    readonly voter: boolean;
    readonly postgres: string | null;
    readonly why_not: string | null;
    readonly role: string;
    readonly term: number | null;
    readonly streaming?: boolean | undefined;
    readonly troubles?: readonly { readonly code?: unknown }[] | null | undefined;
  })[];
}

/**
 * Healthy: a leader is established, elections are not paused, every other member votes and streams from the leader, no
 * member tells of a trouble, the cluster survives what its policy and its members allow, and all poolers follow the leader.
 * Nodes that no ruleset names do not count.
 */
export function clusterState(judged: Judged): ClusterState {
  if (judged.leader === null || !judged.established) return "no_leader";
  return whyDegraded(judged) === null ? "healthy" : "degraded";
}

/** What keeps a cluster with a leader from being healthy, in a few words; null if nothing does. */
function whyDegraded(judged: Judged): string | null {
  const { paused, ruleset, nodes } = judged;
  if (paused) return "elections are paused";
  const cohort = nodes.filter(({ id }) => ruleset === null || ruleset.cohort.includes(id));
  const unknown = ruleset?.cohort.filter((id) => !nodes.some((node) => node.id === id)) ?? [];
  const amiss = [...cohort.filter((node) => !isFine(judged, node)).map(({ id }) => id), ...unknown];
  if (amiss.length > 0) return `see ${amiss.join(" and ")}`;
  if (survivesLess(judged)) return "fewer nodes may fail than its policy allows";
  const pooler = judged.poolers?.find(({ problems }) => problems?.some(misroutesClients));
  return pooler === undefined ? null : `see pooler ${pooler.name}`;
}

/** Whether it gets each write from its leader. */
export function follows({ role }: { readonly role: string }): boolean {
  return role === "follower" || role === "witness";
}

/** A witness has none, also while it is no member: then its role is that of any other node. */
export function hasPostgres({ wal_from: log }: { readonly wal_from?: unknown }): boolean {
  return log === undefined;
}

function isFine({ leader, term }: Judged, node: Judged["nodes"][number]): boolean {
  return (
    node.reachable &&
    node.voter &&
    node.postgres === "running" &&
    node.why_not === null &&
    (node.troubles ?? []).every(isOnlyWarning) &&
    (node.id === leader || (follows(node) && node.term === term && node.streaming === true))
  );
}

/** While the rules change, a commit has to satisfy the old ones too: that passes by itself. */
function survivesLess(judged: Judged): boolean {
  const { survives, change } = judged;
  const rules = survives === undefined || change != null ? null : rulesShown(judged);
  return rules !== null && (survives?.[0]?.length ?? 0) < largestLoss(rules);
}

/**
 * The first line that people read: the state, and what is wrong with it. A cluster that is well, but can never lose a
 * node, says so.
 */
export function headline(judged: Judged & { readonly blocked: { readonly code: string } | null }): string {
  const { leader, established, blocked } = judged;
  if (blocked?.code === "not_adopted") return "no cluster yet: an old Postgres waits for its adoption";
  if (leader === null) return "no leader: no writes";
  if (!established) return "no writes yet";
  if (blocked !== null) return "every commit waits";
  const why = whyDegraded(judged);
  if (why !== null) return `degraded: ${why}`;
  const rules = rulesShown(judged);
  return rules === null || survivalOf(rules).nodes > 0 ? "healthy" : `healthy, but ${outlookText(rules)}`;
}
