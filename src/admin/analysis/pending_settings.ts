/** Formats the pending restarts and problems in a status. Older sidecars do not report them. */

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

/** One line per node with a pending restart, and one per parameter that even a restart would not apply. */
export function settingLines(status: StatusJson): string[] {
  return status.nodes.flatMap((node) => {
    const pending = pendingOf(node);
    const waits = pending.length === 0 ? [] : [`${node.id} pending restart: ${pendingText(pending)}`];
    const held = (node.held_settings ?? []).map(
      ({ name, wanted, runs, why }) =>
        `${node.id} is running with ${name} = ${runs} instead of the configured ${wanted}: ${why}`,
    );
    return [...waits, ...held];
  });
}

/** One line, with its hint, per node problem of the given severity. */
export function troubleLines(status: StatusJson, as: "trouble" | "warning"): string[] {
  return status.nodes.flatMap(({ id, troubles }) =>
    (troubles ?? [])
      .filter((trouble) => isOnlyWarning(trouble) === (as === "warning"))
      .map(({ text, next }) => `${id}: ${text}. Hint: ${next}`),
  );
}

/** One line, with its hint, per pooler problem of the given severity. */
export function poolerLines({ poolers = [] }: StatusJson, as: "trouble" | "warning"): string[] {
  return poolers.flatMap(({ name, problems = [] }) =>
    problems
      .filter((problem) => misroutesClients(problem) === (as === "trouble"))
      .map(({ text, next }) => `pooler ${name}: ${text}. Hint: ${next}`.replace(/\p{Cc}/gu, " ")),
  );
}

/**
 * Suggests the next restart. Followers go first, because a standby needs max_connections and similar parameters at
 * least as high as its primary. No restart is suggested while a member is down, because it could block writes.
 */
export function restartNext(status: StatusJson): string | null {
  const waiting = status.nodes.filter((node) => pendingOf(node).length > 0).map(({ id }) => id);
  const first = waiting.find((id) => id !== status.leader) ?? waiting[0];
  if (first === undefined) return null;
  const away = awayIn(status);
  if (away.length === 0) return `quorate restart ${waiting.length > 1 ? "--all" : first} --pending`;
  return (
    `repair ${away.join(" and ")}, which ${away.length > 1 ? "are" : "is"} down or not streaming, before ` +
    "restarting any other node"
  );
}

/** The members that currently do not count toward the quorum. */
export function awayIn(status: StatusJson): string[] {
  return status.nodes.filter((node) => isAway(node, status)).map(({ id }) => id);
}

function isAway(node: NodeJson, { leader, ruleset }: StatusJson): boolean {
  if (ruleset !== null && !ruleset.cohort.includes(node.id)) return false;
  return node.postgres !== "running" || (node.id !== leader && node.streaming !== true);
}
