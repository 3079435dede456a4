/** Describes which nodes could take over, and what a leader change would lose: docs/operations/takeover-checks.md */

import { withHint } from "../../core/failure.js";
import { GUARD_INACTIVE, isGuardInactive } from "../../core/messages/commit_guard.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import type { StatusJson } from "../../json_output/schemas.js";

type NodeJson = StatusJson["nodes"][number];

const CONSEQUENCES: Readonly<Record<string, string>> = {
  corruption: "would corrupt indexes",
  errors: "would fail statements",
  loss: "would lose a slot or unarchived WAL",
  delay: "must catch up first",
  none: "runs an older minor version",
};

/** The worst consequence of the node's promotion; null if there is none. */
export function takeoverConsequence({ takeover }: NodeJson): string | null {
  if (takeover == null) return null;
  if (takeover.needs_consent === true) return "would corrupt indexes, and leads only with consent";
  const worst = Object.entries(CONSEQUENCES).find(([effect]) => takeover.risks.some((risk) => risk.effect === effect));
  if (takeover.state === "unchecked") return "has not been checked yet";
  if (worst?.[0] === "loss" && takeover.risks.some(isGuardInactive)) return "would lead without the commit guard";
  return worst?.[1] ?? null;
}

/** Orders nodes by the worst effect of their promotion, as an election does. 0 is best. */
export function unfitRank({ nodes }: StatusJson, id: string): number {
  const risks = nodes.find((node) => node.id === id)?.takeover?.risks ?? [];
  const order = ["loss", GUARD_INACTIVE, "errors", "corruption"];
  return Math.max(0, ...risks.map((risk) => order.indexOf(isGuardInactive(risk) ? risk.code : risk.effect) + 1));
}

/** Such as "n3; n2 would corrupt indexes". Null without a leader, or if no follower reports an assessment. */
export function describeSuccessors({ nodes, leader }: StatusJson): string | null {
  const isSuccessor = (node: NodeJson) =>
    node.id !== leader && node.member === true && node.eligible && node.voter && node.streaming === true;
  const successors = nodes.filter((node) => node.reachable && isSuccessor(node) && hasPostgres(node));
  if (leader === null || successors.every(({ takeover }) => takeover == null)) return null;
  const ready = successors
    .filter(({ takeover, promotable }) => takeover?.state === "ready" && promotable !== false)
    .map(({ id }) => id);
  const remarks = successors.flatMap((node) => {
    const remark = node.takeover == null ? "runs a sidecar without takeover checks" : takeoverConsequence(node);
    return remark === null ? [] : [`${node.id} ${remark}`];
  });
  return [ready.length === 0 ? "none" : ready.join(", "), ...remarks].join("; ");
}

export function describeUnloggedTables({ nodes, leader }: StatusJson): string[] {
  const tables = nodes.find(({ id }) => id === leader)?.unlogged_tables ?? 0;
  if (tables === 0) return [];
  const what = tables === 1 ? "1 unlogged table" : `${tables} unlogged tables`;
  return [`${leader} has ${what} with rows that a failover or switchover loses: unlogged tables are not replicated`];
}

export function takeoverWarnings(status: StatusJson): string[] {
  const leader = status.nodes.find(({ id }) => id === status.leader);
  const older = status.nodes.filter(({ takeover }) =>
    takeover?.risks.some(({ code }) => code === "older_minor_version"),
  );
  return [
    ...describeUnloggedTables(status).map((text) => withHint(text, "make tables whose rows matter logged")),
    ...older.map(({ id, version }) =>
      withHint(
        `${id} runs PostgreSQL ${version}, which is older than ${leader?.version ?? "the version"} on the leader`,
        `upgrade the package on ${id}, then run quorate restart ${id}`,
      ),
    ),
  ];
}
