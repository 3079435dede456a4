import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { type Command, Option } from "commander";
import { CONFIG_OPTION_HELP, missingConfigMessage } from "../../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { type LoadOptions, type LoadResult, loadConfig } from "../../config/load.js";
import { formatProblem } from "../../config/problems.js";
import { withHint } from "../../core/failure.js";
import type { CliContext } from "../context.js";

export type OutputFormat = "text" | "json";

export interface CommonOptions {
  readonly config: string;
  readonly node?: string;
  readonly output: OutputFormat;
}

export function addOutputOption(command: Command): Command {
  return command
    .addOption(new Option("-o, --output <format>", "output format").choices(["text", "json"]).default("text"))
    .addOption(new Option("--json", "same as -o json").implies({ output: "json" }));
}

const NODE_HELP = "node name (default: QUORATE_NODE, or the node with an address of this host)";

/** Adds `--config`, `--node` and `-o`, which every cluster command accepts. */
export function addCommonOptions(command: Command, node: string = NODE_HELP): Command {
  command.option("-c, --config <file>", CONFIG_OPTION_HELP);
  command.option("--node <id>", node);
  return addOutputOption(command);
}

/**
 * Returns the reason why root must not implicitly use `file` from the working directory, or null. The configuration
 * names binaries to run, so a file of another user would let that user run code as root.
 * @param uid the effective user ID of this process.
 */
export function untrustedConfigReason(file: string, uid = process.geteuid?.()): string | null {
  if (uid !== 0 || !existsSync(file)) return null;
  const owner = statSync(file).uid;
  if (owner === 0 || statSync(resolve(file, "..")).uid === 0) return null;
  return withHint(
    `refusing to use ${resolve(file)} as root: the file is owned by user ID ${owner}`,
    `if you trust the file, specify it with -c ${file}`,
    "open",
  );
}

/** Loads the configuration. If the file is missing, the problem lists the locations that were searched. */
export async function loadCommandConfig(context: CliContext, options: LoadOptions): Promise<LoadResult> {
  const message = missingConfigMessage(options.file, context);
  if (message === null) return loadConfig(options);
  return { kind: "refused", problems: [{ file: options.file, line: 1, column: 1, path: "", message }] };
}

/** Loads the configuration. If it is invalid, fails with exit code 78 and lists all problems. */
export async function requireConfig(
  context: CliContext,
  options: { readonly config: string; readonly secrets: "read" | "skip"; readonly node?: string | undefined },
): Promise<ClusterConfig> {
  const result = await loadCommandConfig(context, {
    file: options.config,
    env: context.env,
    secrets: options.secrets,
    node: options.node,
  });
  if (result.kind === "refused") {
    throw new CommandFailed(EXIT.configuration, "invalid_config", result.problems.map(formatProblem).join("\n"));
  }
  for (const warning of result.warnings) context.stderr.write(`${formatProblem(warning)} (warning)\n`);
  return result.config;
}

/** Returns the node given as an argument or with --node, if any. Fails if the two differ. */
export function nodeArgument(argument: string | undefined, flag: string | undefined): string | undefined {
  if (argument !== undefined && flag !== undefined && argument !== flag)
    throw new CommandFailed(EXIT.usage, "conflicting_arguments", `conflicting nodes ${argument} and ${flag}`, {
      hint: "specify only one node",
    });
  return argument ?? flag;
}

/** The help of `--node` for a command that concerns one node but is sent to the leader. */
export const NODE_OR_CERTIFICATE_HELP = "same as the argument; with an argument, the node whose certificate to use";

export function requireNodeArgument(argument: string | undefined, flag: string | undefined): string {
  const id = argument ?? flag;
  if (id === undefined)
    throw new CommandFailed(EXIT.usage, "missing_argument", "missing node name", {
      hint: "specify the node after the command",
    });
  return id;
}

export const EXIT_CODES_HELP = `

Exit codes: 0 success, 1 change rolled back or outcome unknown (see the message), 3 no sidecar responded,
4 refused with no changes, 130 interrupted (the message states whether the request continues).`;

/** Adds the connection options; `-U` and `-d` work as in psql. */
export function addClientOptions(command: Command): Command {
  return command
    .option("-U, --user <name>", "database user name (default: the superuser)")
    .option("-d, --database <name>", "database name", "postgres")
    .option("--prefer-standby", "connect to a standby if one is available; requires libpq 14 or later", false);
}

/** The options of a command that may switch over. */
export function addConsentOptions(command: Command): Command {
  return command
    .option("--allow-unfit", "switch over even if the new leader would corrupt indexes, fail statements or lose a slot")
    .option("-y, --yes", "accept the loss of unlogged rows and logical slots in a switchover, without a question");
}
