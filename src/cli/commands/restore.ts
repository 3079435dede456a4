import { type Command, InvalidArgumentError, Option } from "commander";
import { requireNode, requireNodeByName } from "../../admin/configuration/lookup.js";
import { type Cluster, type UserTerminal, writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { copyStatus, dataNodes, discardCopies } from "../../admin/restore/copies.js";
import { prepareCopies } from "../../admin/restore/prepare.js";
import { parseTarget, type TargetFlags } from "../../admin/restore/prepare_target.js";
import { requireClientTls } from "../../admin/sidecars/certificates.js";
import type { RestoreJson } from "../../api/restore_schemas.js";
import type { RecoveryTarget } from "../../backup/restore_shapes.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { TERM_MAX } from "../../core/wal/position.js";
import { TERMINAL_OPERATOR } from "../arguments/confirmation.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext, RegisterCommand } from "../context.js";
import { writeJson } from "../output/render.js";
import { NEXT_STEP, renderRestore } from "../output/restore_text.js";

const HELP = `
Examples:
  quorate restore --to '2026-03-01 14:05:09+01'   prepare a read-only copy as of that time
  quorate restore --to-xid 7412 --before          the same, just before this transaction committed
  quorate restore --status
  quorate restore --discard

A target prepares a restored copy next to the data of every data node that has the disk space, and replaces an earlier
copy. The cluster keeps running unchanged. A later target continues the replay. The work goes on if this command is
interrupted or a sidecar restarts; repeat the command to follow it. Inspect the copy with quorate psql --restored.

Exit codes: 0 success, 1 failure or unknown outcome, 3 no sidecar responded, 4 refused, 130 interrupted.`;

interface RestoreFlags extends CommonOptions, TargetFlags {
  readonly timeline?: number;
  readonly backup?: string;
  readonly on?: string;
  readonly status?: boolean;
  readonly discard?: boolean;
  readonly dryRun?: boolean;
}

export function registerRestore(terminal: UserTerminal = TERMINAL_OPERATOR): RegisterCommand {
  return (program, context) => {
    const command = program
      .command("restore")
      .description(
        "point-in-time recovery: restore a copy from the backups, inspect it, and make it the cluster's data",
      )
      .option("--to <target>", "recovery target: a time with its zone, an LSN, or latest")
      .option("--to-lsn <lsn>", "recover up to the WAL record at this LSN")
      .option("--to-xid <xid>", "recover up to the commit of this transaction")
      .option("--to-name <name>", "recover up to the last restore point with this name")
      .option("--before", "stop just before the time, record or transaction instead of including it")
      .addOption(new Option("--exclusive").implies({ before: true }).hideHelp())
      .option("--timeline <number>", "follow this timeline, such as one that a restore abandoned", parseTimeline)
      .option("--backup <label>", "base backup to begin with (default: the newest before the target)")
      .option("--on <nodes>", "prepare, show or discard copies only on these nodes, separated by commas")
      .option("--status", "show the restored copies, or the progress of their preparation")
      .option("--discard", "remove the restored copies, and stop their preparation")
      .option("--dry-run", "check the request and change nothing")
      .addHelpText("after", HELP);
    addCommonOptions(command, "node whose certificate to use").action(() => run(context, command, terminal));
  };
}

function parseTimeline(text: string): number {
  if (/^[1-9]\d{0,9}$/.test(text) && BigInt(text) <= TERM_MAX) return Number(text);
  throw new InvalidArgumentError("Expected a positive integer.");
}

function checkAction(flags: RestoreFlags, target: RecoveryTarget | null): void {
  const actions = [target !== null, flags.status, flags.discard].filter((isGiven) => isGiven === true).length;
  if (actions !== 1)
    throw new CommandFailed(
      EXIT.usage,
      actions === 0 ? "missing_argument" : "conflicting_arguments",
      "specify exactly one of a recovery target, --status and --discard. Hint: see quorate restore --help.",
    );
  if (target === null && (flags.timeline ?? flags.backup) !== undefined)
    throw new CommandFailed(EXIT.usage, "conflicting_arguments", "--timeline and --backup require a recovery target");
}

async function run(context: CliContext, command: Command, terminal: UserTerminal): Promise<void> {
  const flags = command.opts<RestoreFlags>();
  const target = parseTarget(flags);
  checkAction(flags, target);
  const config = await requireConfig(context, { config: flags.config, secrets: "skip" });
  if (flags.node !== undefined) requireNode(context, config, flags.node);
  const cluster = { config, tls: await requireClientTls(context, config, flags.node) };
  const nodes = selectedNodes(cluster, flags) ?? dataNodes(cluster);
  if (flags.status === true) return print(context, flags, await copyStatus(cluster, nodes));
  if (target === null)
    return print(context, flags, await discardCopies(context, cluster, nodes, flags.dryRun === true));
  print(context, flags, await prepare(context, cluster, { ...flags, target }, terminal));
  if (flags.output === "text" && flags.dryRun !== true) writeLines(context.stdout, `\n${NEXT_STEP}`);
}

function selectedNodes({ config }: Cluster, { on }: RestoreFlags): NodeConfig[] | null {
  if (on === undefined) return null;
  const nodes = [...new Set(on.split(","))].map((id) => requireNodeByName(config, id.trim()));
  const witness = nodes.find((node) => node.witness);
  if (witness === undefined) return nodes;
  const message = `${witness.id} is a witness, which stores no data. Hint: specify data nodes.`;
  throw new CommandFailed(EXIT.usage, "invalid_argument", message);
}

async function prepare(
  context: CliContext,
  cluster: Cluster,
  flags: RestoreFlags & { readonly target: RecoveryTarget },
  { interrupts }: UserTerminal,
): Promise<RestoreJson> {
  const request = { target: flags.target, timeline: flags.timeline ?? null, backup: flags.backup ?? null };
  const options = { request, nodes: selectedNodes(cluster, flags), dryRun: flags.dryRun === true };
  const interrupted = new AbortController();
  const interrupt = () => interrupted.abort();
  interrupts.once("SIGINT", interrupt);
  return prepareCopies(context, cluster, options, interrupted.signal).finally(() =>
    interrupts.off("SIGINT", interrupt),
  );
}

/** @throws CommandFailed after printing the result, if that is a failure. */
function print(context: CliContext, { output }: CommonOptions, json: RestoreJson): void {
  const text = renderRestore(json);
  if (output === "json") writeJson(context.stdout, json);
  else if (text !== "") writeLines(context.stdout, text);
  for (const { message } of json.warnings) writeLines(context.stderr, `warning: ${message}`);
  if (json.error === null) return;
  const isUnreachable = json.action !== "prepare" && json.nodes.every(({ error }) => error?.code === "no_response");
  const exitCode = isUnreachable ? EXIT.unreachable : json.dry_run ? EXIT.refused : EXIT.failed;
  throw new CommandFailed(exitCode, json.error.code, json.error.message);
}
