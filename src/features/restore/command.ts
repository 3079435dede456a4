import { type Command, InvalidArgumentError } from "commander";
import { requireNodeByName } from "../../admin_client/configuration/lookup.js";
import { requireTerminal } from "../../admin_client/confirmation.js";
import { type Cluster, writeLines } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { DEFAULT_REASON } from "../../admin_client/sidecars/requests.js";
import { withInterrupt } from "../../admin_client/waiting.js";
import { addCommonOptions, type CommonOptions } from "../../cli/arguments/options.js";
import { requireDuration } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";
import { reportOutcome } from "../../cli/operation.js";
import { printResult } from "../../cli/output/render.js";
import { openCluster } from "../../cli/query.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { withHint } from "../../core/failure.js";
import { TERM_MAX } from "../../core/wal/position.js";
import type { RestoreJson } from "../../json_output/restore.js";
import type { RecoveryTarget } from "../../json_output/restored_copy.js";
import type { RepoNumber } from "../../postgres/backup_repository/settings.js";
import { parseRepo } from "../backup/client.js";
import { type CommitOptions, commitRestore, refuseCopyEarly } from "./command/commit.js";
import { copyStatus, dataNodes, discardCopies } from "./command/copies.js";
import { prepareCopies } from "./command/prepare.js";
import { removePrevious } from "./command/remove_previous.js";
import { parseTarget, type TargetFlags } from "./decide/prepare_target.js";
import { describeOutcome, formatRemovedData } from "./text/commit.js";
import { NEXT_STEP, renderRestore } from "./text.js";

const HELP = `
Examples:
  quorate restore --to '2026-03-01 14:05:09+01'   prepare a read-only copy as of that time
  quorate restore --to-xid 7412 --before          the same, just before this transaction committed
  quorate restore --commit                        replace the cluster's data with the copy
  quorate restore --to-name upgrade --commit      both steps in one command
  quorate restore --undo                          return to the data that was replaced
  quorate restore --status
  quorate restore --discard

A target prepares a restored copy next to the data of every data node that has the disk space, and replaces an earlier
copy. The cluster keeps running unchanged. A later target continues the replay. The work goes on if this command is
interrupted or a sidecar restarts; repeat the command to follow it. Inspect the copy with quorate psql --restored.

--commit and --undo need every member. They show what is discarded and ask for confirmation. The nodes keep the replaced
data until --remove-previous, so a second --undo reverses the first. After a crash at any step, the cluster continues
with either the old or the new data, and quorate history shows which.

If no node has data, --to latest --commit bootstraps the cluster from its backups, with the parameters and hba rules
that are stored with them (quorate backup config). With restore_from, the result is a copy of another cluster. The same
command refreshes a copy that has no section backup. If masking fails, the restored copies are discarded.

Exit codes: 0 success, 1 failure or unknown outcome, 3 no sidecar responded, 4 refused, 130 interrupted.`;

interface RestoreFlags extends CommitFlags, TargetFlags {
  readonly timeline?: number;
  readonly backup?: string;
  readonly repo?: RepoNumber;
  readonly on?: string;
  readonly status?: boolean;
  readonly discard?: boolean;
}

export function registerRestore(program: Command, context: CliContext): void {
  const command = program
    .command("restore")
    .description("point-in-time recovery: restore a copy from the backups, inspect it, and make it the cluster's data")
    .option("--to <target>", "recovery target: a time with its zone, an LSN, or latest")
    .option("--to-lsn <lsn>", "recover up to the WAL record at this LSN")
    .option("--to-xid <xid>", "recover up to the commit of this transaction")
    .option("--to-name <name>", "recover up to the last restore point with this name")
    .option("--before", "stop just before the time, record or transaction instead of including it")
    .option("--timeline <number>", "follow this timeline, such as one that a restore abandoned", parseTimeline)
    .option("--backup <label>", "base backup to begin with (default: the newest before the target)")
    .option("--repo <number>", "restore from repository 1 or 2 (default: the one whose WAL reaches further)", parseRepo)
    .option("--on <nodes>", "use the copies or previous data of only these nodes, separated by commas")
    .option("--status", "show the restored copies, or the progress of their preparation")
    .option("--discard", "remove the restored copies, and stop their preparation")
    .option("--dry-run", "check the request and change nothing")
    .addHelpText("after", HELP);
  addCommitOptions(command);
  addCommonOptions(command, "node whose certificate to use; to act on only some nodes, use --on").action(
    (flags: RestoreFlags) => run(context, flags),
  );
}

function parseTimeline(text: string): number {
  if (/^[1-9]\d{0,9}$/.test(text) && BigInt(text) <= TERM_MAX) return Number(text);
  throw new InvalidArgumentError("Expected a positive integer.");
}

function checkAction(flags: RestoreFlags, target: RecoveryTarget | null): void {
  const given = [target !== null || flags.commit, flags.undo, flags.status, flags.discard, flags.removePrevious];
  const actions = given.filter((isGiven) => isGiven === true).length;
  if (actions !== 1)
    throw new CommandFailed(
      EXIT.usage,
      actions === 0 ? "missing_argument" : "conflicting_arguments",
      "specify a recovery target, --commit or both, or else one of --undo, --status, --discard and --remove-previous",
      { hint: "see quorate restore --help" },
    );
  if (target === null && (flags.timeline ?? flags.backup ?? flags.repo) !== undefined)
    throw new CommandFailed(
      EXIT.usage,
      "conflicting_arguments",
      "--timeline, --backup and --repo require a recovery target",
    );
}

async function run(context: CliContext, flags: RestoreFlags): Promise<void> {
  const target = parseTarget(flags);
  checkAction(flags, target);
  const cluster = await openCluster(context, flags);
  const nodes = selectedNodes(cluster, flags) ?? dataNodes(cluster);
  if (flags.status === true) return print(context, flags, await copyStatus(cluster, nodes));
  if (flags.node !== undefined && flags.on === undefined && nodes.length > 1 && (flags.discard || flags.removePrevious))
    writeLines(
      context.stderr,
      withHint(
        `warning: --node selects only the certificate, so this deletes on ${nodes.map(({ id }) => id).join(", ")}`,
        `to delete on one node, use --on ${flags.node}`,
      ),
    );
  if (flags.discard === true)
    return print(context, flags, await discardCopies(context, cluster, nodes, flags.dryRun === true));
  const options = { ...commitOptionsOf(flags), nodes: nodes.map(({ id }) => id) };
  if (flags.removePrevious === true) return runRemovePrevious(context, cluster, options);
  if (target === null) return runCommit(context, cluster, options);
  if (flags.commit === true && !options.yes && !options.dryRun) requireTerminal(context);
  const isRefresh = target.kind === "latest" && (flags.timeline ?? flags.backup ?? flags.repo) === undefined;
  const refused = flags.commit === true ? await refuseCopyEarly(context, cluster, options, isRefresh) : null;
  if (refused !== null) return reportOutcome(context, options, refused, describeOutcome);
  const request = {
    target,
    timeline: flags.timeline ?? null,
    backup: flags.backup ?? null,
    ...(flags.repo && { repo: flags.repo }),
  };
  const preparation = { request, nodes: selectedNodes(cluster, flags), dryRun: options.dryRun };
  const prepared = await withInterrupt(context, (signal) => prepareCopies(context, cluster, preparation, signal));
  const commits = flags.commit === true && !options.dryRun && prepared.error === null;
  // With `-o json`, stdout carries only the result of the last step.
  if (commits && flags.output === "json") print({ ...context, stdout: context.stderr }, { output: "text" }, prepared);
  else print(context, flags, prepared);
  if (commits) return runCommit(context, cluster, { ...options, copyId: prepared.plan?.id });
  if (flags.output === "text" && !options.dryRun) writeLines(context.stdout, `\n${NEXT_STEP}`);
}

function selectedNodes({ config }: Cluster, { on }: RestoreFlags): NodeConfig[] | null {
  if (on === undefined) return null;
  const nodes = [...new Set(on.split(","))].map((id) => requireNodeByName(config, id.trim()));
  const witness = nodes.find((node) => node.witness);
  if (witness === undefined) return nodes;
  throw new CommandFailed(EXIT.usage, "invalid_argument", `${witness.id} is a witness, which stores no data`, {
    hint: "specify data nodes",
  });
}

/** @throws CommandFailed after printing the result, if that is a failure. */
function print(context: CliContext, { output }: Pick<CommonOptions, "output">, json: RestoreJson): void {
  printResult(context, { output }, json, renderRestore);
  for (const { message } of json.warnings) writeLines(context.stderr, `warning: ${message}`);
  if (json.error === null) return;
  const isUnreachable = json.action !== "prepare" && json.nodes.every(({ error }) => error?.code === "no_response");
  const exitCode = isUnreachable ? EXIT.unreachable : json.dry_run ? EXIT.refused : EXIT.failed;
  throw new CommandFailed(exitCode, json.error.code, json.error.message);
}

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

export async function runRemovePrevious(context: CliContext, cluster: Cluster, options: CommitOptions): Promise<void> {
  const json = await removePrevious(context, cluster, options);
  context.exitWith(json.ok ? EXIT.done : EXIT.failed);
  for (const { node, reason } of json.failed)
    writeLines(context.stderr, `could not remove the previous data of ${node}: ${reason}`);
  printResult(context, options, json, formatRemovedData);
}
