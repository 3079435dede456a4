/** The output of `quorate adopt` and `quorate uninstall`. */

import { formatRefusal } from "../../admin_client/refusal.js";
import { withHint } from "../../core/failure.js";
import type { AdoptionPlan } from "../../core/messages/admin_requests.js";
import { psqlCommand, sql } from "../../core/sql_hint.js";
import { inKubernetes } from "../../platform/deployment.js";
import { formatBytes } from "../../platform/format.js";
import type { AdoptJson, AdoptSourceJson, CopyJson, LeaveJson } from "./schema.js";

const NODE_ACTION_TEXT = {
  leads: "primary, becomes the leader and keeps its data",
  follows: "standby, becomes a follower and keeps its data",
  clones: "empty, will be cloned from the leader",
} as const;

export function formatPlan({ systemIdentifier, term, nodes, toDo = [] }: AdoptionPlan): string {
  const lines = nodes.map(({ id, does }) => `  ${id}  ${NODE_ACTION_TEXT[does]}`);
  const steps = toDo.map(({ reason, nextStep }) => `  ${reason}\n    ${nextStep}`);
  return [
    `plan for PostgreSQL system identifier ${systemIdentifier}, starting with term ${term}:`,
    ...lines,
    ...(steps.length === 0 ? [] : [`${steps.length === 1 ? "1 problem" : `${steps.length} problems`} to fix first:`]),
    ...steps,
  ].join("\n");
}

/** @param followsPlan the plan, which lists all blockers, was printed to standard output. */
export function formatAdoption(
  json: AdoptJson,
  followsPlan: boolean,
  nextSteps = formatNextSteps(json.leader),
): string {
  const { ok, leader, term, refusal, reason, took_ms, dry_run } = json;
  if (ok && dry_run) return "dry run: nothing was changed";
  if (ok) return `${leader} is the leader in term ${term} (took ${took_ms} ms)\n${nextSteps}`;
  if (refusal === null)
    return reason ?? withHint("the outcome of the adoption is unknown", "run quorate status", "open");
  if (followsPlan && (json.plan?.to_do?.length ?? 0) > 0)
    return "refused, nothing was changed: fix the problems listed in the plan, then repeat the command";
  return formatRefusal(refusal);
}

export const AFTER_CUTOVER =
  "next: point the clients at the new cluster (quorate uri). Do not start the source as a primary again.";

export function describeCopy({ phase, percent, lag_bytes, error, kept }: CopyJson): string {
  const details = [
    error?.message ?? (phase === "sealed" ? "stopped at the source's final checkpoint" : phase),
    error === null && percent !== null && `${percent}%`,
    error === null && lag_bytes !== null && `${formatBytes(lag_bytes)} behind`,
    kept !== null && `earlier copy moved to ${kept}`,
  ];
  return details.filter(Boolean).join(", ");
}

export function formatSource({ ok, dry_run, nodes, refusal }: AdoptSourceJson): string {
  const problems = new Map<string, string[]>();
  for (const { id, blockers } of nodes)
    for (const text of blockers.map(({ reason, next_step }) => `${reason}\n    ${next_step}`))
      problems.set(text, [...(problems.get(text) ?? []), id]);
  const lines = nodes.map((node) => `  ${node.id}  ${describeCopy(node)}`);
  if (refusal !== null)
    lines.push("problems to fix first:", ...[...problems].map(([text, ids]) => `  ${ids.join(", ")}: ${text}`));
  else if (!ok)
    lines.push(withHint("not all nodes follow the source", "fix the cause, and repeat quorate adopt --from"));
  else if (dry_run) lines.push("dry run: no problem found, and nothing was changed");
  else if (nodes.every(({ phase }) => phase === "following"))
    lines.push("next: stop the source and run quorate adopt --cutover; see docs/installation/converting.md#cutover");
  return lines.join("\n");
}

function formatNextSteps(leader: string | null): string {
  return [
    "next: check the followers with quorate status, and see docs/installation/converting.md#what-changes",
    "  The standbys' old replication slots remain, and retain WAL until the cluster becomes degraded. On the " +
      `host of ${leader}, this command prints a statement to drop each inactive slot. Run them, except for slots ` +
      "used by backups:",
    `  ${inKubernetes() ? `kubectl exec ${leader} --` : "sudo"} ${psqlCommand({}, IDLE_SLOTS)}`,
  ].join("\n");
}

const IDLE = sql`slot_type = 'physical' and not active and not starts_with(slot_name, 'quorate_')`;
const IDLE_SLOTS = sql`select format('select pg_drop_replication_slot(%L);', slot_name) from pg_replication_slots where ${IDLE}`;

export function formatLeave({ node, as, timeline, kept, next_steps, refusal, plan }: LeaveJson): string {
  if (refusal !== null) return withHint(`refused, ${node} is unchanged: ${refusal.reason}`, refusal.next_step, "open");
  if (plan !== null) {
    const heading = `${node} can be converted to a plain ${as}. quorate uninstall would:`;
    return [heading, ...numbered(plan), "dry run: nothing was changed"].join("\n");
  }
  const lines = [`${node} is now a plain ${as} on timeline ${timeline}`];
  if (kept.length > 0) lines.push("backups of the modified files:", ...kept.map((path) => `  ${path}`));
  return [...lines, "next:", ...numbered(next_steps)].join("\n");
}

function numbered(steps: readonly string[]): readonly string[] {
  return steps.map((step, i) => `  ${i + 1}. ${step}`);
}
