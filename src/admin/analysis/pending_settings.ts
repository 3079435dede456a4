/** The settings of each node that need a restart, from the status. Sidecars of an earlier version do not report them. */

import type { StatusJson } from "../../api/schemas.js";
import { isOnlyWarning, misroutesClients } from "../../core/status/cluster_state.js";

type NodeJson = StatusJson["nodes"][number];
export type PendingJson = NonNullable<NodeJson["pending_restart"]>[number];

export function pendingOf(node: NodeJson | undefined): readonly PendingJson[] {
  return node?.pending_restart ?? [];
}

export function pendingText(pending: readonly PendingJson[]): string {
  return pending.map(({ name, from, to }) => `${name} ${from} -> ${to}`).join(", ");
}

/** A line for each node that needs a restart, and for each setting that a restart would not bring into force either. */
export function settingLines(status: StatusJson): string[] {
  return status.nodes.flatMap((node) => {
    const pending = pendingOf(node);
    const waits = pending.length === 0 ? [] : [`${node.id} pending restart: ${pendingText(pending)}`];
    const held = (node.held_settings ?? []).map(
      ({ name, wanted, runs, why }) => `${node.id} runs with ${name} ${runs}, not ${wanted}: ${why}`,
    );
    return [...waits, ...held];
  });
}

/**
 * A line for each trouble of a node, with what to do, or for each that is only a warning. Sidecars of an earlier version
 * report none.
 */
export function troubleLines(status: StatusJson, as: "trouble" | "warning"): string[] {
  return status.nodes.flatMap(({ id, troubles }) =>
    (troubles ?? [])
      .filter((trouble) => isOnlyWarning(trouble) === (as === "warning"))
      .map(({ text, next }) => `${id}: ${text}; next: ${next}`),
  );
}

/** The same for the problems of poolers. */
export function poolerLines({ poolers = [] }: StatusJson, as: "trouble" | "warning"): string[] {
  return poolers.flatMap(({ name, problems = [] }) =>
    problems
      .filter((problem) => misroutesClients(problem) === (as === "trouble"))
      .map(({ text, next }) => `pooler ${name}: ${text}; next: ${next}`.replace(/\p{Cc}/gu, " ")),
  );
}

/**
 * Followers first: a standby needs max_connections and the like at least as high as the leader that it streams from. And
 * one at a time: while another member is away, a restart may stop the writes.
 */
export function restartNext(status: StatusJson): string | null {
  const waiting = status.nodes.filter((node) => pendingOf(node).length > 0).map(({ id }) => id);
  const first = waiting.find((id) => id !== status.leader) ?? waiting[0];
  if (first === undefined) return null;
  const away = awayIn(status);
  if (away.length === 0) return `quorate restart ${waiting.length > 1 ? "--all" : first} --pending`;
  return `see first what ${away.join(" and ")} ${away.length > 1 ? "lack" : "lacks"}; restart no other node before`;
}

/** The members whose copy does not count now. */
export function awayIn(status: StatusJson): string[] {
  return status.nodes.filter((node) => isAway(node, status)).map(({ id }) => id);
}

function isAway(node: NodeJson, { leader, ruleset }: StatusJson): boolean {
  if (ruleset !== null && !ruleset.cohort.includes(node.id)) return false;
  return node.postgres !== "running" || (node.id !== leader && node.streaming !== true);
}
