import { type Command, CommanderError } from "commander";
import { CommandFailed, EXIT, type ExitCode } from "../admin_client/errors.js";
import { applyDefaultConfig, reorderCommonOptions } from "../cli/arguments/common_options.js";
import { refuseHostCommand } from "../cli/arguments/host_commands.js";
import {
  type CommandModule,
  commandModule,
  commandNames,
  modulesFor,
  registerModules,
} from "../cli/command_modules.js";
import type { CliContext } from "../cli/context.js";
import { CommandWithHelp } from "../cli/output/help.js";
import { printableOutput } from "../cli/output/terminal.js";
import { redactText } from "../platform/telemetry/redact.js";

const EXAMPLES = `
Examples:
  quorate demo                             watch a failover on this machine
  quorate init --cluster shop db1 db2 db3  prepare a cluster of three hosts
  sudo quorate setup n1                    on each host: install its bundle, and start the node
  quorate status                           show the leader, replication lag and problems
  quorate config set work_mem=64MB         change a PostgreSQL parameter on all nodes
  quorate switchover --to n2               make n2 the leader, with no data loss
  quorate help switchover                  show the options and examples of a command

Exit codes: 0 success, 1 failure, 3 no sidecar responded, 4 refused as currently unsafe, 64 usage error,
78 invalid configuration, 130 interrupted. For status: 0 healthy, 1 degraded, 2 no leader.`;

/** Commands that need no adapters. */
const BUILTIN_COMMANDS: readonly CommandModule[] = [
  commandModule(["init"], async () => (await import("../features/installation/command.js")).registerInit),
  commandModule(["config"], async () => (await import("./config_check.js")).registerConfigCheck),
  commandModule(["tls"], async () => (await import("./tls_init.js")).registerTlsInit),
  commandModule(
    ["kubernetes"],
    async () => (await import("../features/kubernetes/command.js")).registerKubernetesSecrets,
  ),
  commandModule(["completion"], async () => (await import("./completion.js")).registerCompletion, {
    describesAll: true,
  }),
  commandModule(["man"], async () => (await import("./completion.js")).registerMan, { describesAll: true }),
  commandModule(["version"], async () => (await import("./version.js")).registerVersion),
];

/** The commands of patronictl that have another name here. */
const PATRONICTL_COMMANDS = new Map([
  ["topology", "status"],
  ["edit-config", "config edit"],
  ["show-config", "config show"],
  ["dsn", "uri"],
  ["query", "psql"],
  ["flush", "cancel"],
]);

/** The context that main.ts injects; `runCli` adds the rest. */
export type CliDependencies = Omit<CliContext, "exitWith" | "screen">;

/**
 * Runs one command and resolves to its exit code. Never exits the process. The caller passes the commands that need
 * adapters (`run`, `status`, `demo`) in `more`.
 */
export async function runCli(
  argv: readonly string[],
  dependencies: CliDependencies,
  more: readonly CommandModule[] = [],
): Promise<number> {
  let code: ExitCode = EXIT.done;
  const context: CliContext = {
    ...dependencies,
    screen: dependencies.stdout,
    stdout: printableOutput(dependencies.stdout),
    stderr: printableOutput(dependencies.stderr),
    exitWith: (exitCode) => {
      code = exitCode;
    },
  };
  const program = newProgram(context);
  await registerModules(program, context, modulesFor(argv, [...more, ...BUILTIN_COMMANDS]));
  inheritSettings(program);
  try {
    await program.parseAsync(reorderCommonOptions(resolveNestedHelp(argv, program), program), { from: "user" });
    return code;
  } catch (error) {
    return reportError(error, context);
  }
}

/** commander's help ignores a subcommand, as in `quorate help config set`, and does not name an unknown command. */
function resolveNestedHelp(argv: readonly string[], program: Command): readonly string[] {
  const [first = "", name = "", subcommand = ""] = argv;
  const isUnknown = (word: string) => word !== "help" && /^\w/.test(word) && !commandNames(program).includes(word);
  if (isUnknown(first)) return argv.filter((word) => word !== "--help" && word !== "-h");
  if (first === "help" && isUnknown(name)) return [name];
  const parent = program.commands.find((command) => [command.name(), ...command.aliases()].includes(name));
  const isNested = first === "help" && parent?.commands.some((command) => command.name() === subcommand) === true;
  return isNested ? [name, subcommand, "--help"] : argv;
}

/** Edits an error of commander. */
function formatUsageError(text: string): string {
  const [line, typed = ""] = /^error: unknown command '(.*)'$/m.exec(text) ?? [];
  const equivalent = PATRONICTL_COMMANDS.get(typed);
  if (equivalent !== undefined) return `${line}\n(Did you mean quorate ${equivalent}?)\n`;
  // These remove a node or its data. commander would suggest `remove` even for `promote`.
  if (line !== undefined && /\n.*\b(remove|reinit|uninstall)\b/.test(text)) return `${line}\n`;
  // commander lists the excess arguments, which may be the rest of an unquoted password.
  return text.replace(/^(error: too many arguments.*? but got \d+): .*/s, "$1.\n");
}

function newProgram(context: CliContext): Command {
  const program = new CommandWithHelp("quorate")
    .description("High availability for PostgreSQL: quorum-based synchronous replication and automatic failover.")
    .version(context.version, "-V, --version", "print the version number")
    .addHelpText("after", EXAMPLES)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => context.stdout.write(text),
      writeErr: (text) => context.stderr.write(redactText(text)),
      outputError: (text, write) => write(formatUsageError(text)),
    })
    .showSuggestionAfterError()
    .hook("preAction", (_, command) => {
      context.command = pathOf(command);
    })
    .hook("preAction", (_, command) => applyDefaultConfig(command, context))
    .hook("preAction", (_, command) => refuseHostCommand(pathOf(command).replace("quorate ", ""), command, context))
    .showHelpAfterError("(quorate --help lists the commands and examples)");
  return program;
}

/**
 * Applies the parent's settings to all subcommands. commander does so only for those that it creates, and the others
 * would exit the process themselves.
 */
function inheritSettings(command: Command): void {
  for (const child of command.commands) {
    child.copyInheritedSettings(command);
    child.showHelpAfterError(`(${pathOf(child)} --help shows its options and examples)`);
    inheritSettings(child);
  }
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}

function reportError(error: unknown, context: CliContext): number {
  // commander has already printed its message. --help and --version exit with 0.
  if (error instanceof CommanderError) {
    if (error.code === "commander.unknownCommand") context.stderr.write("error code: unknown_command\n");
    return error.exitCode === 0 ? EXIT.done : EXIT.usage;
  }
  if (error instanceof CommandFailed) {
    // The message may quote an argument that contains a password.
    context.stderr.write(`${redactText(error.message)}\nerror code: ${error.code}\n`);
    return error.exitCode;
  }
  const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
  context.stderr.write(
    `internal error, please report it as a bug: ${redactText(detail)}\nerror code: internal_error\n`,
  );
  return EXIT.failed;
}
