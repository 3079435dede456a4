import { existsSync } from "node:fs";
import { Command, CommanderError } from "commander";
import { findConfig } from "../admin/configuration/lookup.js";
import { CommandFailed, EXIT, type ExitCode } from "../admin/errors.js";
import { redactText } from "../telemetry/redact.js";
import { commonFirst, setConfig } from "./arguments/common_options.js";
import { explainUnknownCommands, registerNotYet } from "./arguments/unknown_command.js";
import type { CliContext } from "./context.js";
import { printableOutput } from "./output/terminal.js";
import { addParts, type Part, part, partsFor } from "./parts.js";

const EXAMPLES = `
Examples:
  quorate config check quorate.yaml             is the configuration right?
  quorate run -c quorate.yaml --node n1         run the sidecar of n1
  quorate status -c quorate.yaml -o json        who leads, and what is wrong?
  quorate watch -c quorate.yaml                 the same, live
  quorate explain -c quorate.yaml               why do writes wait? which nodes may fail next?
  quorate history -c quorate.yaml               who led when and why?
  quorate report -c quorate.yaml                one archive for the person who helps, without secrets
  quorate tls init -c quorate.yaml              certificates, for hosts that talk over a network
  quorate switchover -c quorate.yaml --to n2    let n2 lead, without losing a write
  quorate restart n2 --pending -c quorate.yaml  restart the Postgres of n2, if a setting needs it
  quorate policy set zones:2 -c quorate.yaml    copies in two zones from now on, while writes go on
  quorate pause -c quorate.yaml                 stop automatic elections, until resume

Exit codes: 0 done, 1 failed, 3 no sidecar answered, 4 refused because it would not be safe now,
64 usage, 78 configuration refused, 130 interrupted. Of status: 0 healthy, 1 degraded, 2 no leader.`;

/** Commands that need no adapters. */
const OWN: readonly Part[] = [
  part(["config"], async () => (await import("./commands/config_check.js")).registerConfigCheck),
  part(["tls"], async () => (await import("./commands/tls_init.js")).registerTlsInit),
  part(["completion"], async () => (await import("./commands/completion.js")).registerCompletion, {
    describesAll: true,
  }),
  part(["man"], async () => (await import("./commands/completion.js")).registerMan, { describesAll: true }),
  part(["version"], async () => (await import("./commands/version.js")).registerVersion),
];

/** What main.ts hands in; `runCli` collects the exit code. */
export type CliDependencies = Omit<CliContext, "exitWith" | "screen">;

/**
 * Runs one command and resolves to the exit code; never ends the process itself.
 * Commands that need adapters (`run`, `status`, `demo`) are registered by the caller through `more`.
 */
export async function runCli(
  argv: readonly string[],
  dependencies: CliDependencies,
  more: readonly Part[] = [],
): Promise<number> {
  let code: ExitCode = EXIT.done;
  const context: CliContext = {
    ...dependencies,
    screen: dependencies.stdout,
    stdout: printableOutput(dependencies.stdout),
    stderr: printableOutput(dependencies.stderr),
    exitWith: (wanted) => {
      code = wanted;
    },
  };
  const program = newProgram(context);
  await addParts(program, context, partsFor(argv, [...more, ...OWN]));
  registerNotYet(program, context);
  inheritBehaviour(program);
  explainUnknownCommands(program);
  try {
    await program.parseAsync(commonFirst(argv, program), { from: "user" });
    return code;
  } catch (error) {
    const ended = report(error, context);
    if (ended === EXIT.usage) await sayMeant(argv, program, context);
    return ended;
  }
}

/** Below a message about a wrong command line: the right one, ready to be typed. */
async function sayMeant(argv: readonly string[], program: Command, context: CliContext): Promise<void> {
  const [{ meantBy }, { loadConfig }] = await Promise.all([
    import("./arguments/suggestions.js"),
    import("../config/load.js"),
  ]);
  const at = argv.findIndex((word) => word === "-c" || word === "--config");
  const named = at === -1 ? undefined : argv[at + 1];
  // Behind `psql`, it may be a statement.
  const file = named !== undefined && existsSync(named) ? named : findConfig(context.env)?.file;
  const read = file === undefined ? null : await loadConfig({ file, env: context.env, secrets: "skip" });
  const config = read?.kind === "loaded" ? read.config : null;
  const names = { cluster: config?.cluster ?? null, nodes: config?.nodes.map(({ id }) => id) ?? [] };
  const meant = meantBy(argv, names, program);
  if (meant === null || meant === ["quorate", ...argv].join(" ")) return;
  context.stderr.write(`type: ${redactText(meant)}\n`);
}

function newProgram(context: CliContext): Command {
  const program = new Command("quorate")
    .description(
      "A sidecar beside each Postgres: a durability quorum before a commit is acknowledged, and automatic failover.",
    )
    .version(context.version, "-V, --version", "print the version alone")
    .addHelpText("after", EXAMPLES)
    .exitOverride()
    .configureOutput({
      writeOut: (text) => context.stdout.write(text),
      writeErr: (text) => context.stderr.write(redactText(text)),
    })
    .showSuggestionAfterError()
    .hook("preAction", (_, command) => setConfig(command, context))
    .showHelpAfterError("(quorate --help lists the commands and examples)");
  return program;
}

/** commander copies settings only to subcommands that it creates. Without them a subcommand would end the process itself. */
function inheritBehaviour(command: Command): void {
  for (const child of command.commands) {
    child.copyInheritedSettings(command);
    child.showHelpAfterError(`(${pathOf(child)} --help shows its options and examples)`);
    inheritBehaviour(child);
  }
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}

function report(error: unknown, context: CliContext): number {
  // commander has printed its message already; --help and --version end with 0.
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.done : EXIT.usage;
  if (error instanceof CommandFailed) {
    // It may repeat what was typed.
    context.stderr.write(`${redactText(error.message)}\nerror code: ${error.code}\n`);
    return error.exitCode;
  }
  const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
  context.stderr.write(`an unexpected error; please report this: ${redactText(detail)}\nerror code: internal_error\n`);
  return EXIT.failed;
}
