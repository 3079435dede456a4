import type { Command } from "commander";
import { requireNode } from "../../admin/configuration/lookup.js";
import { CommandFailed, codeOf, EXIT } from "../../admin/errors.js";
import { dataDirTrouble, endsItsContainer } from "../../admin/node/startup_checks.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { explain } from "../../platform/errors.js";
import { addCommonOptions, type CommonOptions, foreignFile, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";

/** What `run` needs of the sidecar; main.ts hands it in. */
export interface RunningSidecar {
  stop(postgres: "fence" | "hand_over" | "leave"): Promise<void>;
  readonly failed: Promise<string>;
}

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

const DISK_FAILURES: ReadonlySet<string> = new Set(["EIO", "EROFS"]);

const EXAMPLES = `
Examples:
  quorate run -c quorate.yaml --node n1
  QUORATE_NODE=n1 quorate run -c quorate.yaml
  quorate run -c quorate.yaml                 on a host whose name or address the file gives to one node

SIGTERM stops the sidecar alone. Its Postgres goes on, and a sidecar that is started again soon takes it over, in the same
term. With --stop-postgres, and as the main process of a container, SIGTERM stops Postgres too; a leader hands over first.
So does SIGHUP, which the systemd unit sends at a reboot. SIGINT (Ctrl-C) stops both at once, and the other nodes elect a leader.
Logs are JSON lines on standard error.

--record FILE appends each event and decision of the sidecar, to be replayed in the repository by
\`npm run -s sim -- --replay FILE...\`. That is some 4 MB an hour on an idle node. At 256 MB the file becomes FILE.1 and
replaces the one before. It holds no password. A kill -9 loses the last tenth of a second.`;

export interface RunOptions {
  /** The file in which to record what the core sees and does; null for none. */
  readonly record: string | null;
  /** The version of Quorate. */
  readonly version: string;
}

/**
 * @param prepare does what only root can, and then leaves root for good. Returns how to start the sidecar, with all
 * modules loaded: Postgres' user may not be able to read them.
 */
export function registerRun(
  prepare: (config: ClusterConfig, node: NodeConfig, options: RunOptions) => Promise<() => Promise<RunningSidecar>>,
) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("run")
      .description("run the sidecar of one node: it starts Postgres, and takes part in elections")
      .option("--stop-postgres", "at SIGTERM stop Postgres as well; a leader hands over first")
      .option("--record <file>", "append what the core sees and does to this file, to be replayed and checked")
      .addHelpText("after", EXAMPLES);
    addCommonOptions(command).action(async (_: unknown, self: Command) => {
      const options = self.opts<CommonOptions & { record?: string; stopPostgres?: true }>();
      // The first load finds out which node this is, the second reads that node's password files and prints warnings.
      const silent = { ...context, stderr: { write: () => undefined } };
      const loaded = await requireConfig(silent, { config: options.config, secrets: "skip" });
      const foreign = self.getOptionValueSource("config") === "default" ? foreignFile(options.config) : null;
      if (foreign !== null) throw new CommandFailed(EXIT.configuration, "untrusted_config", foreign);
      const chosen = requireNode(context, loaded, options.node);
      const config = await requireConfig(context, { config: options.config, secrets: "read", node: chosen.id });
      const node = requireNode(context, config, chosen.id);
      const wanted = { record: options.record ?? null, version: context.version };
      const start = await prepare(config, node, wanted).catch(refuse);
      const trouble = await dataDirTrouble(node, config.file);
      if (trouble !== null) throw new CommandFailed(EXIT.failed, "data_dir_unusable", trouble);
      const atTerm = options.stopPostgres === true || endsItsContainer() ? "hand_over" : "leave";
      await runUntilStopped(context, atTerm, start);
    });
  };
}

function refuse(error: unknown): never {
  throw new CommandFailed(EXIT.failed, codeOf(error, "start_failed"), explain(error));
}

async function runUntilStopped(
  context: CliContext,
  atTerm: "hand_over" | "leave",
  start: () => Promise<RunningSidecar>,
): Promise<void> {
  const stopped = untilSignal();
  const broken = untilUncaught();
  const sidecar = await start().catch(refuse);
  const end = await Promise.race([
    stopped.then((signal) => ({ signal })),
    sidecar.failed.then((reason) => ({ reason })),
    broken.then((reason) => ({ reason })),
  ]);
  const atSignal = { SIGTERM: atTerm, SIGHUP: "hand_over", SIGINT: "fence" } as const;
  await sidecar.stop("signal" in end ? atSignal[end.signal] : "fence").catch((error: NodeJS.ErrnoException) => {
    if (!DISK_FAILURES.has(error.code ?? "")) throw error;
    const cause = "reason" in end ? ` The sidecar was stopping because ${end.reason}.` : "";
    throw new CommandFailed(
      EXIT.failed,
      "shutdown_failed",
      `could not shut down cleanly: ${error.message}.${cause} Hint: check the disk of data_dir (dmesg).`,
    );
  });
  if ("reason" in end)
    throw new CommandFailed(
      EXIT.failed,
      "sidecar_failed",
      `the sidecar stopped, and fenced its Postgres: ${end.reason}`,
    );
  context.exitWith(end.signal === "SIGINT" ? EXIT.interrupted : EXIT.done);
}

/** An uncaught error must not leave Postgres without a sidecar: it ends the sidecar like a failure, which fences. */
function untilUncaught(): Promise<string> {
  return new Promise((resolve) => {
    process.on("uncaughtException", (error) => resolve(error.stack ?? error.message));
    process.on("unhandledRejection", (cause) =>
      resolve(cause instanceof Error ? (cause.stack ?? cause.message) : String(cause)),
    );
  });
}

function untilSignal(): Promise<(typeof SIGNALS)[number]> {
  return new Promise((resolve) => {
    for (const signal of SIGNALS) process.on(signal, () => resolve(signal));
  });
}
