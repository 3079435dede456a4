import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { type Command, Option } from "commander";
import { noConfig, WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { type LoadOptions, type LoadResult, loadConfig } from "../../config/load.js";
import { formatProblem } from "../../config/problems.js";
import { redactText } from "../../telemetry/redact.js";
import type { CliContext } from "../context.js";

export type OutputFormat = "text" | "json";

export interface CommonOptions {
  readonly config: string;
  readonly node?: string;
  readonly output: OutputFormat;
}

export function addOutputOption(command: Command): Command {
  return command
    .addOption(
      new Option("-o, --output <format>", "text for people, json for programs")
        .choices(["text", "json"])
        .default("text"),
    )
    .addOption(new Option("--json", "the same as -o json").implies({ output: "json" }));
}

const WHICH_NODE = "the node (default: QUORATE_NODE, else the one with an address of this host)";

/** `--config`, `--node` and `-o`, the same for every command that needs a cluster. */
export function addCommonOptions(command: Command, node: string = WHICH_NODE): Command {
  command.option("-c, --config <file>", WHICH_CONFIG);
  command.option("--node <id>", node);
  return addOutputOption(command);
}

/**
 * Why root must not take the file of the working directory unasked: it names programs to run, and somebody else wrote it.
 * @param uid the user of this process.
 */
export function foreignFile(file: string, uid = process.geteuid?.()): string | null {
  if (uid !== 0 || !existsSync(file)) return null;
  const owner = statSync(file).uid;
  if (owner === 0 || statSync(resolve(file, "..")).uid === 0) return null;
  return `${resolve(file)} belongs to user id ${owner}, and so does not decide what root runs; if you trust it, name it: -c ${file}`;
}

/** Loads the configuration for a command, or says where it was looked for. */
export async function loadNamed(context: CliContext, options: LoadOptions): Promise<LoadResult> {
  const message = noConfig(options.file, context);
  if (message === null) return loadConfig(options);
  return { kind: "refused", problems: [{ file: options.file, line: 1, column: 1, path: "", message }] };
}

/** Loads the configuration. If it is refused, the command ends with all problems on stderr and exit code 78. */
export async function requireConfig(
  context: CliContext,
  options: { readonly config: string; readonly secrets: "read" | "skip"; readonly node?: string | undefined },
): Promise<ClusterConfig> {
  const result = await loadNamed(context, {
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

/** The node that the command line names, as an argument or by --node; undefined if neither. */
export function namedOnce(argument: string | undefined, flag: string | undefined): string | undefined {
  if (argument !== undefined && flag !== undefined && argument !== flag)
    throw new CommandFailed(
      EXIT.usage,
      "conflicting_arguments",
      `two nodes are named, ${argument} and ${flag}; name one`,
    );
  return argument ?? flag;
}

/** Of a command about one node, which asks another one: the leader. */
export const NODE_OR_CERTIFICATE = "the same as the argument; beside one, the node whose certificate to use";

export function requireNamed(argument: string | undefined, flag: string | undefined): string {
  const id = argument ?? flag;
  if (id === undefined)
    throw new CommandFailed(EXIT.usage, "missing_argument", "which node? Write its name behind the command");
  return id;
}

/** A line of a password file, for help and warnings. */
export const PASSFILE_LINE = "HOST:PORT:*:USER:PASSWORD";

/**
 * Says so if an option holds a password. It is taken, as scripts rely on that.
 * @param instead where the password belongs.
 */
export function warnOfPassword({ stderr }: CliContext, option: string, value: string, instead: string): void {
  if (redactText(value) === value) return;
  writeLines(
    stderr,
    `warning: every user of this host can read the password in ${option}, in the list of processes; next time ${instead}`,
  );
}

export const CODES = `

Exit codes: 0 done, 1 the change was undone, or its outcome is unknown (the message says which), 3 no sidecar answered,
4 refused, nothing was changed, 130 interrupted: the message says whether the order goes on.`;

/** `-U` and `-d` as with psql. */
export function addClientOptions(command: Command): Command {
  return command
    .option("-U, --user <name>", "the role that logs in (default: the superuser)")
    .option("-d, --database <name>", "the database", "postgres")
    .option("--prefer-standby", "a follower if there is one, for reads; needs libpq 14", false);
}
