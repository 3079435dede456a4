/** The actions of `quorate restore` that replace the cluster's data, or delete data that was replaced. */
import type { Command } from "commander";
import { type Cluster, writeLines } from "../../../admin/context.js";
import { CommandFailed, EXIT } from "../../../admin/errors.js";
import { DEFAULT_REASON, exitCodeOf, formatRefusal } from "../../../admin/sidecars/requests.js";
import type { CommonOptions } from "../../../cli/arguments/options.js";
import type { CliContext } from "../../../cli/context.js";
import { writeJson } from "../../../cli/output/render.js";
import { parseDuration } from "../../../config/units.js";
import { formatSeconds } from "../../../platform/format.js";
import type { RestoreCommitJson } from "../schema/commit.js";
import { type CommitOptions, commitRestore, type RestoreTerminal } from "./commit.js";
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
export function commitOptionsOf(context: CliContext, flags: CommitFlags): CommitOptions {
  const deadlineMs = parseDuration(flags.deadline);
  if (deadlineMs === undefined || deadlineMs === 0)
    throw new CommandFailed(
      EXIT.usage,
      "invalid_argument",
      `invalid --deadline ${flags.deadline}: expected a duration such as 30s or 5m`,
    );
  return {
    action: flags.undo === true ? "undo" : "commit",
    deadlineMs,
    reason: flags.reason,
    dryRun: flags.dryRun === true,
    assumeNoMigration: flags.assumeNoMigration,
    yes: flags.yes === true,
    showPlan: (text) => writeLines(flags.output === "json" ? context.stderr : context.stdout, text),
  };
}

export async function runCommit(
  context: CliContext,
  cluster: Cluster,
  options: CommitOptions & Pick<CommonOptions, "output">,
  terminal: RestoreTerminal,
): Promise<void> {
  const json = await commitRestore(context, cluster, options, terminal);
  if (json === null) return context.exitWith(EXIT.interrupted);
  context.exitWith(exitCodeOf(json));
  if (options.output === "json") writeJson(context.stdout, json);
  writeLines(options.output === "json" || !json.ok ? context.stderr : context.stdout, describeOutcome(json));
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

export async function runRemovePrevious(
  context: CliContext,
  cluster: Cluster,
  options: CommitOptions & Pick<CommonOptions, "output">,
  { prompter }: RestoreTerminal,
): Promise<void> {
  const json = await removePrevious(cluster, options, prompter);
  context.exitWith(json.ok ? EXIT.done : EXIT.failed);
  for (const { node, reason } of json.failed)
    writeLines(context.stderr, `could not remove the previous data of ${node}: ${reason}`);
  if (options.output === "json") return writeJson(context.stdout, json);
  const removed = json.previous
    .filter((each) => each.removed)
    .map(({ node, directory }) => `removed ${directory} on ${node}`);
  if (json.dry_run) writeLines(context.stdout, "dry run: nothing was changed");
  else if (removed.length > 0 || json.ok) writeLines(context.stdout, removed.join("\n") || "no node has previous data");
}
