/** The output of `quorate adopt` and `quorate uninstall`. */

import { formatRefusal } from "../../admin_client/refusal.js";
import type { AdoptionPlan } from "../../core/messages/admin_requests.js";
import { psqlCommand, sql } from "../../core/sql_hint.js";
import { inKubernetes } from "../../platform/deployment.js";
import type { AdoptJson, LeaveJson } from "./schema.js";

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
export function formatAdoption(json: AdoptJson, followsPlan: boolean): string {
  const { ok, leader, term, refusal, reason, took_ms, dry_run } = json;
  if (ok && dry_run) return "dry run: nothing was changed";
  if (ok) return `${leader} is the leader in term ${term} (took ${took_ms} ms)\n${formatNextSteps(leader)}`;
  if (refusal === null) return reason ?? "the outcome of the adoption is unknown. Hint: run quorate status";
  if (followsPlan && (json.plan?.to_do?.length ?? 0) > 0)
    return "refused, nothing was changed: fix the problems listed in the plan, then repeat the command";
  return formatRefusal(refusal);
}

function formatNextSteps(leader: string | null): string {
  return [
    "next: check the followers with quorate status, and see docs/installation/existing-cluster.md#what-changes",
    "  The standbys' old replication slots remain, and retain WAL until the cluster becomes degraded. On the " +
      `host of ${leader}, this command prints a statement to drop each inactive slot. Run them, except for slots ` +
      "used by backups:",
    `  ${inKubernetes() ? `kubectl exec ${leader} --` : "sudo"} ${psqlCommand({}, IDLE_SLOTS)}`,
  ].join("\n");
}

const IDLE = sql`slot_type = 'physical' and not active and not starts_with(slot_name, 'quorate_')`;
const IDLE_SLOTS = sql`select format('select pg_drop_replication_slot(%L);', slot_name) from pg_replication_slots where ${IDLE}`;

export function formatLeave({ node, as, timeline, kept, next_steps, refusal, plan }: LeaveJson): string {
  if (refusal !== null) return `refused, ${node} is unchanged: ${refusal.reason}. Hint: ${refusal.next_step}`;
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
