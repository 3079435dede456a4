/** The actions of `quorate restore` that replace the cluster's data, or delete data that was replaced. */
import type { Command } from "commander";
import { type Cluster, writeLines } from "../../../admin/context.js";
import { EXIT } from "../../../admin/errors.js";
import { formatRefusal } from "../../../admin/refusal.js";
import { DEFAULT_REASON } from "../../../admin/sidecars/requests.js";
import type { CommonOptions } from "../../../cli/arguments/options.js";
import { requireDuration } from "../../../cli/arguments/values.js";
import type { CliContext } from "../../../cli/context.js";
import { reportOutcome } from "../../../cli/operation.js";
import { printResult } from "../../../cli/output/render.js";
import { formatSeconds } from "../../../platform/format.js";
import type { RemovePreviousJson, RestoreCommitJson } from "../schema/commit.js";
import { type CommitOptions, commitRestore } from "./commit.js";
import { removePrevious } from "./remove_previous.js";

export interface CommitFlags extends CommonOptions {
  readonly commit?: boolean;
  readonly undo?: boolean;
  readonly removePrevious?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly assumeNoMigration?: boolean;
  readonly deadline: string;
  readonly reason: string;
}

export function addCommitOptions(command: Command): void {
  command
    .option("--commit", "replace the cluster's data with the restored copy; with a target, prepare the copy first")
    .option("--undo", "return to the data that the last --commit or --undo replaced")
    .option("--remove-previous", "delete the replaced data that is kept for --undo, on all nodes or those in --on")
    .option("--assume-no-migration", "proceed if the leader cannot report whether an online migration is in progress")
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("--deadline <duration>", "time that a step of --commit or --undo may take without progress", "2m")
    .option("--reason <text>", "reason to record in the logs and the history", DEFAULT_REASON);
}

/** @throws if an option is invalid. */
export function commitOptionsOf(flags: CommitFlags): CommitOptions {
  const deadlineMs = requireDuration("--deadline", flags.deadline, "30s or 5m", 1);
  return {
    action: flags.undo === true ? "undo" : "commit",
    deadlineMs,
    reason: flags.reason,
    dryRun: flags.dryRun === true,
    assumeNoMigration: flags.assumeNoMigration,
    yes: flags.yes === true,
    output: flags.output,
  };
}

export async function runCommit(context: CliContext, cluster: Cluster, options: CommitOptions): Promise<void> {
  reportOutcome(context, options, await commitRestore(context, cluster, options), describeOutcome);
}

function describeOutcome(json: RestoreCommitJson): string {
  const { ok, changed, restore, refusal, reason, leader, term } = json;
  const what = json.action === "undo" ? "undo the restore" : "commit the restore";
  if (refusal !== null) return formatRefusal(refusal);
  if (!ok && changed === false)
    return `could not ${what}: ${reason}. The cluster keeps its data. Hint: check quorate status and quorate restore --status.`;
  if (!ok)
    return (
      `could not determine whether the data was replaced: ${reason}. Neither state is lost. Hint: once quorate status ` +
      "shows a leader, quorate history lists the restore if it took effect."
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

export async function runRemovePrevious(context: CliContext, cluster: Cluster, options: CommitOptions): Promise<void> {
  const json = await removePrevious(context, cluster, options);
  context.exitWith(json.ok ? EXIT.done : EXIT.failed);
  for (const { node, reason } of json.failed)
    writeLines(context.stderr, `could not remove the previous data of ${node}: ${reason}`);
  printResult(context, options, json, formatRemovedData);
}

function formatRemovedData({ ok, dry_run, previous }: RemovePreviousJson): string {
  if (dry_run) return "dry run: nothing was changed";
  const removed = previous.filter((each) => each.removed);
  if (ok && removed.length === 0) return "no node has previous data";
  return removed.map(({ node, directory }) => `removed ${directory} on ${node}`).join("\n");
}
