/**
 * Builds the output of `quorate explain` from the status of all nodes: why writes are blocked and which nodes are
 * missing, or which further failures the cluster tolerates. Performs no I/O.
 */

import type { ExplainJson } from "../../api/inspection_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { clusterState, follows, hasPostgres } from "../../core/status/cluster_state.js";
import { formatSeconds } from "../../platform/format.js";
import { type Answer, best } from "../sidecars/status_query.js";
import { poolerLines, restartNext, settingLines, troubleLines } from "./pending_settings.js";
import { rejoinShown } from "./rejoin_progress.js";
import { copiesText, orderLines } from "./status_summary.js";

type NodeJson = StatusJson["nodes"][number];

const RESUME = "quorate resume";

export interface ExplainOptions {
  readonly cluster: string;
  /** One response per configured node. */
  readonly answers: readonly Answer[];
  /** The hint to show if no sidecar responds. */
  readonly start: string;
}

export function explain({ cluster, answers, start }: ExplainOptions): ExplainJson {
  const status = best(answers);
  const nodes = answers.map((answer) => ({
    id: answer.id,
    answers: answer.status !== null,
    says: says(answer, answers),
  }));
  const common = { schema: "quorate.explain/1" as const, cluster, nodes };
  if (status === null) {
    return {
      ...common,
      state: "unreachable",
      leader: null,
      term: null,
      writable: false,
      summary: "no sidecar is reachable: cannot determine whether PostgreSQL accepts writes",
      reasons: [],
      missing: answers.map(({ id }) => id),
      enough: [],
      next_step: start,
      may_die: { without_pause: [], with_failover: [] },
    };
  }
  const { blocked, leader, established, term } = status;
  const writable = leader !== null && established && blocked === null;
  const paused = status.paused ? ["automatic failover is paused: a failed leader will not be replaced"] : [];
  const orders = answers.flatMap((answer) => answer.status?.orders ?? []);
  const copies = copiesText(status);
  const disagreements = otherLeaders(status, answers);
  return {
    ...common,
    state: clusterState(status),
    leader,
    term,
    writable,
    summary: summaryOf(status, writable),
    reasons: [
      ...(blocked === null ? paused : [blocked.reason]),
      ...problemsOf(status),
      ...disagreements,
      ...orderLines({ ...status, orders }),
      ...settingLines(status),
      ...troubleLines(status, "trouble"),
      ...poolerLines(status, "trouble"),
      ...troubleLines(status, "warning"),
      ...poolerLines(status, "warning"),
    ],
    ...(copies === null ? {} : { copies }),
    missing: blocked?.missing ?? [],
    enough: blocked?.enough ?? [],
    next_step: blocked?.next_step ?? (status.paused ? RESUME : restartNext(status)),
    may_die: {
      without_pause: writable ? (status.spare ?? []) : [],
      with_failover: writable ? status.survives.filter((set) => set.includes(leader)) : [],
    },
  };
}

function summaryOf(status: StatusJson, writable: boolean): string {
  const { leader, term, established, blocked, ruleset, system_identifier } = status;
  if (writable) return `${leader} is the leader in term ${term} and accepts writes`;
  if (leader !== null && established) return `${leader} is the leader in term ${term}, but all commits are blocked`;
  if (leader !== null)
    return `${leader} was promoted in term ${term}, but is not established and does not accept writes yet`;
  if (blocked?.code === "founded_already") return "the cluster exists, but no reachable node has its data";
  if (blocked?.code === "data_not_ready" || (ruleset === null && system_identifier !== null))
    return "the cluster exists, but PostgreSQL is not ready yet on any node that has its data";
  if (ruleset === null) return "the cluster has not been bootstrapped yet";
  return blocked === null
    ? "no leader is reachable; an election is in progress"
    : "no leader is reachable, and none can be elected";
}

/** One line per unhealthy node, worded as in `quorate status`. */
function problemsOf(status: StatusJson): string[] {
  return status.nodes.flatMap((node) => {
    const problem = problemOf(node, status);
    return problem === null ? [] : [`${node.id}: ${problem}`];
  });
}

function problemOf(node: NodeJson, { leader, term }: StatusJson): string | null {
  if (node.why_not !== null) return node.why_not;
  if (!node.reachable) return "sidecar is unreachable";
  if (node.postgres !== "running") return `PostgreSQL state is ${node.postgres ?? "unknown"}${progressOf(node)}`;
  if (!node.voter && node.role === "observer") return "observer; does not count toward the quorum";
  if (!node.voter) return "not a voter until it has caught up";
  if (leader === null || node.id === leader) return null;
  if (!follows(node) || node.term !== term) return `not following the leader of term ${term} yet`;
  return node.streaming === true ? null : "following the leader, but not streaming yet";
}

function progressOf({ rejoin }: NodeJson): string {
  const percent = typeof rejoin === "object" && rejoin !== null && "percent" in rejoin ? rejoin.percent : null;
  const { line } = rejoinShown(rejoin);
  return `${typeof percent === "number" ? `, ${percent} %` : ""}${line === null ? "" : ` (${line})`}`;
}

/**
 * Lists sidecars that report a different leader than the most current status does. They are partitioned or briefly out
 * of date.
 */
function otherLeaders(status: StatusJson, answers: readonly Answer[]): string[] {
  return answers.flatMap(({ id, status: told }) => {
    if (told === null || told.leader === null || (told.leader === status.leader && told.term === status.term))
      return [];
    return [`${id} reports ${told.leader} as the leader in term ${told.term}`];
  });
}

function says({ id, status, reason }: Answer, answers: readonly Answer[]): string {
  if (status === null) {
    const heard = lastHeard(id, answers);
    return `not responding (${reason ?? "reason unknown"})${heard === null ? "" : `; ${heard}`}`;
  }
  const own = status.nodes.find((node) => node.id === id);
  if (own === undefined)
    return "responds, but its status does not list this node name; it may be using a different configuration file";
  return [roleOf(own, status), postgresOf(own), own.why_not, blockedOf(status)]
    .filter((part) => part !== null)
    .join("; ");
}

/** Describes the most recent contact that any responding node had with an unresponsive one. */
function lastHeard(id: string, answers: readonly Answer[]): string | null {
  const ages = answers.flatMap((answer) => {
    const ageMs = answer.status?.nodes.find((node) => node.id === id)?.seen_age_ms;
    return typeof ageMs === "number" ? [{ by: answer.id, ageMs }] : [];
  });
  const [last] = ages.sort((a, b) => a.ageMs - b.ageMs);
  if (last === undefined)
    return answers.some(({ status }) => status !== null) ? "no responding node has had contact with it" : null;
  return `last contact with ${last.by} ${seconds(last.ageMs)} ago`;
}

function roleOf(own: NodeJson, status: StatusJson): string {
  switch (own.role) {
    case "leader":
      return `leader in term ${own.term}${status.established && status.leader === own.id ? "" : ", not established yet"}`;
    case "follower":
      return `follower${status.leader === null ? "" : ` of ${status.leader}`} in term ${own.term}`;
    case "observer":
      return `observer in term ${own.term}, does not count toward the quorum`;
    case "witness":
      return (
        `witness${status.leader === null ? "" : ` following ${status.leader}`} in term ${own.term}, stores ` +
        `WAL${own.wal_from == null ? "" : ` from ${own.wal_from}`}`
      );
    case "none":
      return `no known leader; promised term ${own.promise ?? 0}`;
  }
}

function postgresOf(own: NodeJson): string {
  const runs = `PostgreSQL ${own.postgres ?? "unknown"}${progressOf(own)}`;
  if (!hasPostgres(own)) return `${own.streaming === true ? "streaming WAL" : "not streaming WAL"}${progressOf(own)}`;
  if (own.role !== "follower" || own.postgres !== "running") return runs;
  const behind = own.lag_bytes === null ? "" : `, lag ${own.lag_bytes} B`;
  return `${runs}, ${own.streaming === true ? `streaming${behind}` : "not streaming"}`;
}

function blockedOf({ blocked }: StatusJson): string | null {
  return blocked === null ? null : blocked.reason;
}

function seconds(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : formatSeconds(ms);
}
