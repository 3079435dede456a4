/**
 * What `quorate explain` says: why writes wait and which nodes are missing, or which nodes may fail next. It is derived from
 * the answers of all nodes alone: no I/O here.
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
  /** One answer for each node of the configuration. */
  readonly answers: readonly Answer[];
  /** The next step if no sidecar answers. */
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
      summary: "no sidecar answers: whether Postgres takes writes is unknown",
      reasons: [],
      missing: answers.map(({ id }) => id),
      enough: [],
      next_step: start,
      may_die: { without_pause: [], with_failover: [] },
    };
  }
  const { blocked, leader, established, term } = status;
  const writable = leader !== null && established && blocked === null;
  const paused = status.paused ? ["elections are paused: a leader that dies is not replaced"] : [];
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
  if (writable) return `${leader} leads term ${term}: writes are acknowledged`;
  if (leader !== null && established) return `${leader} leads term ${term}, but every commit waits`;
  if (leader !== null)
    return `${leader} was promoted under term ${term}, but is not established yet: it takes no writes`;
  if (blocked?.code === "founded_already") return "the cluster exists, but no node that is heard has its data";
  if (blocked?.code === "data_not_ready" || (ruleset === null && system_identifier !== null))
    return "the cluster exists, but the Postgres of no node with its data is ready yet";
  if (ruleset === null) return "the cluster does not exist yet";
  return blocked === null ? "no leader is heard; one is being elected" : "no leader is heard, and none can be elected";
}

/** The problem of each node that has one, in the words of `status`. */
function problemsOf(status: StatusJson): string[] {
  return status.nodes.flatMap((node) => {
    const problem = problemOf(node, status);
    return problem === null ? [] : [`${node.id}: ${problem}`];
  });
}

function problemOf(node: NodeJson, { leader, term }: StatusJson): string | null {
  if (node.why_not !== null) return node.why_not;
  if (!node.reachable) return "its sidecar is not heard";
  if (node.postgres !== "running") return `its Postgres is ${node.postgres ?? "unknown"}${progressOf(node)}`;
  if (!node.voter && node.role === "observer") return "it is an observer: its copy does not count";
  if (!node.voter) return "it does not vote until it has caught up";
  if (leader === null || node.id === leader) return null;
  if (!follows(node) || node.term !== term) return `it does not follow term ${term} yet`;
  return node.streaming === true ? null : "it follows, but does not stream yet";
}

function progressOf({ rejoin }: NodeJson): string {
  const percent = typeof rejoin === "object" && rejoin !== null && "percent" in rejoin ? rejoin.percent : null;
  const { line } = rejoinShown(rejoin);
  return `${typeof percent === "number" ? `, ${percent} %` : ""}${line === null ? "" : ` (${line})`}`;
}

/** Sidecars that name another leader than the best-informed one does: they are cut off, or a moment behind. */
function otherLeaders(status: StatusJson, answers: readonly Answer[]): string[] {
  return answers.flatMap(({ id, status: told }) => {
    if (told === null || told.leader === null || (told.leader === status.leader && told.term === status.term))
      return [];
    return [`${id} says that ${told.leader} leads term ${told.term}`];
  });
}

function says({ id, status, reason }: Answer, answers: readonly Answer[]): string {
  if (status === null) {
    const heard = lastHeard(id, answers);
    return `does not answer (${reason ?? "no reason"})${heard === null ? "" : `; ${heard}`}`;
  }
  const own = status.nodes.find((node) => node.id === id);
  if (own === undefined) return "answers, but does not know its own name: it may run with another configuration file";
  return [roleOf(own, status), postgresOf(own), own.why_not, blockedOf(status)]
    .filter((part) => part !== null)
    .join("; ");
}

/** Which of the answering nodes heard a silent node last, and how long ago. */
function lastHeard(id: string, answers: readonly Answer[]): string | null {
  const ages = answers.flatMap((answer) => {
    const ageMs = answer.status?.nodes.find((node) => node.id === id)?.seen_age_ms;
    return typeof ageMs === "number" ? [{ by: answer.id, ageMs }] : [];
  });
  const [last] = ages.sort((a, b) => a.ageMs - b.ageMs);
  if (last === undefined)
    return answers.some(({ status }) => status !== null) ? "no node that answers has heard it" : null;
  return `last heard by ${last.by} ${seconds(last.ageMs)} ago`;
}

function roleOf(own: NodeJson, status: StatusJson): string {
  switch (own.role) {
    case "leader":
      return `leads term ${own.term}${status.established && status.leader === own.id ? "" : ", not established yet"}`;
    case "follower":
      return `follows${status.leader === null ? "" : ` ${status.leader}`} in term ${own.term}`;
    case "observer":
      return `observes term ${own.term}: its copy does not count`;
    case "witness":
      return `is a witness: it follows${status.leader === null ? "" : ` ${status.leader}`} in term ${own.term}, and keeps WAL${own.wal_from == null ? "" : ` from ${own.wal_from} on`}`;
    case "none":
      return `knows no leader; has promised term ${own.promise ?? 0}`;
  }
}

function postgresOf(own: NodeJson): string {
  const runs = `Postgres ${own.postgres ?? "unknown"}${progressOf(own)}`;
  if (!hasPostgres(own)) return `${own.streaming === true ? "gets all WAL" : "gets no WAL"}${progressOf(own)}`;
  if (own.role !== "follower" || own.postgres !== "running") return runs;
  const behind = own.lag_bytes === null ? "" : `, ${own.lag_bytes} B behind`;
  return `${runs}, ${own.streaming === true ? `streams${behind}` : "does not stream"}`;
}

function blockedOf({ blocked }: StatusJson): string | null {
  return blocked === null ? null : blocked.reason;
}

function seconds(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : formatSeconds(ms);
}
