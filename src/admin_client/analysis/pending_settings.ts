/** Formats the pending restarts and problems in a status. */

import { withHint } from "../../core/failure.js";
import { requiresPrimaryFirst } from "../../core/messages/postgres_facts.js";
import { isOnlyWarning, misroutesClients } from "../../core/messages/status_codes.js";
import type { StatusJson } from "../../json_output/schemas.js";

type NodeJson = StatusJson["nodes"][number];
export type PendingJson = NonNullable<NodeJson["pending_restart"]>[number];
export type HeldJson = NonNullable<NodeJson["held_settings"]>[number];

export function formatHeld(node: string, { name, wanted, runs, why }: HeldJson): string {
  return `${node} is running with ${name} = ${runs} instead of the configured ${wanted}: ${why}`;
}

export function pendingSettings(node: NodeJson | undefined): readonly PendingJson[] {
  return node?.pending_restart ?? [];
}

export function formatPendingSettings(pending: readonly PendingJson[]): string {
  return pending.map(({ name, from, to }) => `${name} ${from} -> ${to}`).join(", ");
}

/** One line per node with a pending restart, and one per parameter that even a restart would not apply. */
export function settingLines(status: StatusJson): string[] {
  return status.nodes.flatMap((node) => {
    const pending = pendingSettings(node);
    const pendingLines = pending.length === 0 ? [] : [`${node.id} pending restart: ${formatPendingSettings(pending)}`];
    const held = (node.held_settings ?? []).map((each) => formatHeld(node.id, each));
    return [...pendingLines, ...held];
  });
}

/** One line, with its hint, per node problem of the given severity. */
export function problemLines(status: StatusJson, severity: "problem" | "warning"): string[] {
  return status.nodes.flatMap(({ id, troubles }) =>
    (troubles ?? [])
      .filter((problem) => isOnlyWarning(problem) === (severity === "warning"))
      .map(({ text, next }) => withHint(`${id}: ${text}`, next, "open")),
  );
}

/** One line, with its hint, per pooler problem of the given severity. */
export function poolerLines({ poolers = [] }: StatusJson, severity: "problem" | "warning"): string[] {
  return poolers.flatMap(({ name, problems = [] }) =>
    problems
      .filter((problem) => misroutesClients(problem) === (severity === "problem"))
      .map(({ text, next }) => withHint(`pooler ${name}: ${text}`, next, "open").replace(/\p{Cc}/gu, " ")),
  );
}

/**
 * Suggests the next restart. Followers go first, because a standby needs max_connections and similar parameters at
 * least as high as its primary. No restart is suggested while a member is down, because it could block writes.
 */
export function restartHint(status: StatusJson): string | null {
  const waiting = status.nodes
    .filter((node) => pendingSettings(node).length > 0 && !isAutomatic(node))
    .map(({ id }) => id);
  const first = waiting.find((id) => id !== status.leader) ?? waiting[0];
  if (first === undefined) return null;
  const unavailable = unavailableMembers(status);
  const isRolling = waiting.length > 1 || status.nodes.some((node) => pendingSettings(node).some(requiresPrimaryFirst));
  if (unavailable.length === 0) return `quorate restart ${isRolling ? "--all" : first} --pending`;
  return (
    `repair ${unavailable.join(" and ")}, which ${unavailable.length > 1 ? "are" : "is"} down or not streaming, before ` +
    "restarting any other node"
  );
}

/** Such a node reports the progress of `automatic.reload` itself. */
function isAutomatic({ troubles }: NodeJson): boolean {
  return (
    troubles?.some(({ code }) => ["restart_scheduled", "restart_ineffective", "reload_pending"].includes(code)) === true
  );
}

/** The members that currently do not count toward the quorum. */
export function unavailableMembers(status: StatusJson): string[] {
  return status.nodes.filter((node) => isUnavailable(node, status)).map(({ id }) => id);
}

function isUnavailable(node: NodeJson, { leader, ruleset }: StatusJson): boolean {
  if (ruleset !== null && !ruleset.cohort.includes(node.id)) return false;
  return node.postgres !== "running" || (node.id !== leader && node.streaming !== true);
}
