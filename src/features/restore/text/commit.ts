/** The output of `quorate restore --commit`, `--undo` and `--remove-previous`. */

import { formatRefusal } from "../../../admin_client/refusal.js";
import { withHint } from "../../../core/failure.js";
import { formatBytes, formatSeconds } from "../../../platform/format.js";
import type { CommitPlan } from "../decide.js";
import type { RemovePreviousJson, RestoreCommitJson } from "../schema.js";

/** The text of the confirmation and of a dry run. */
export function formatCommitPlan(
  { action, target, discarded, cloned, notes }: CommitPlan,
  cluster: string,
  node: string,
): string {
  const source =
    action === "undo" ? `the previous data on ${node} (${target})` : `the restored copy on ${node} (${target})`;
  const waits = cloned.length === 0 ? [] : [`  - ${cloned.join(", ")} must be cloned, and commits may wait for that`];
  const remarks = [...notes.map(({ text }) => `  - ${text}`), ...waits];
  if (discarded === null) return [`Cluster ${cluster} is bootstrapped from ${source}.`, ...remarks].join("\n");
  const { after, until, wal_bytes } = discarded;
  const since = after !== null ? after : action === "undo" ? "the restore" : "the recovery target";
  const amount = wal_bytes === null ? "" : ` (${formatBytes(wal_bytes)} of WAL at ${until})`;
  const list = (label: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`  - ${label}: ${names.join(", ")}`];
  return [
    `The data of cluster ${cluster} is replaced with ${source}.`,
    `  - every transaction committed after ${since} is discarded, up to the moment of the replacement${amount}`,
    "  - roles and passwords, except Quorate's, return to that state too; unlogged tables are emptied",
    ...list("logical slots are dropped, and their feeds and subscribers must resynchronize", discarded.logical_slots),
    ...list("physical slots are dropped", discarded.physical_slots),
    ...list("subscriptions are disabled", discarded.subscriptions),
    "  - all client connections are closed, and writes stop until a new leader is established",
    ...remarks,
    "Members, durability policy, cluster-wide settings and the archive stay as they are.",
    "The replaced data is kept on the nodes, and quorate restore --undo returns to it.",
  ].join("\n");
}

export function describeOutcome(json: RestoreCommitJson): string {
  const { ok, changed, restore, refusal, reason, leader, term } = json;
  const what = json.action === "undo" ? "undo the restore" : "commit the restore";
  if (refusal !== null) return formatRefusal(refusal);
  if (!ok && changed === false)
    return withHint(
      `could not ${what}: ${reason?.replace(/\.$/, "")}. The cluster keeps its data`,
      "check quorate status and quorate restore --status",
    );
  if (!ok)
    return withHint(
      `could not determine whether the data was replaced: ${reason}. Neither state is lost`,
      "once quorate status shows a leader, quorate history lists the restore if it took effect",
    );
  if (restore === null) return "dry run: nothing was changed";
  const { disabled_subscriptions: disabled, previous } = restore;
  return [
    `${leader} is the leader in term ${term}, with the data from ${restore.target} (took ${formatSeconds(json.took_ms)})`,
    ...(disabled.length === 0 ? [] : [`disabled subscriptions, which must be resynchronized: ${disabled.join(", ")}`]),
    ...(previous === null
      ? []
      : ["next: check the data, then run quorate restore --remove-previous, or go back with quorate restore --undo"]),
  ].join("\n");
}

export function formatRemovedData({ ok, dry_run, previous }: RemovePreviousJson): string {
  if (dry_run) return "dry run: nothing was changed";
  const removed = previous.filter((each) => each.removed);
  if (ok && removed.length === 0) return "no node has previous data";
  return removed.map(({ node, directory }) => `removed ${directory} on ${node}`).join("\n");
}
