import { writeSync } from "node:fs";
import type { Command } from "commander";
import { requireNode } from "../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { prepareDataDir } from "../admin_client/node/startup_checks.js";
import {
  addCommonOptions,
  type CommonOptions,
  requireConfig,
  untrustedConfigReason,
} from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { errorCodeOf } from "../core/failure.js";
import { errorMessage } from "../platform/errors.js";
import { isContainerMainProcess } from "../platform/process/container.js";
import { startKeepalives } from "../platform/process/container_supervisor.js";
import { redactText } from "../platform/telemetry/redact.js";

/** The part of the sidecar that `run` uses; main.ts injects it. */
export interface RunningSidecar {
  stop(postgres: "fence" | "hand_over" | "detach"): Promise<void>;
  readonly failed: Promise<string>;
  isFailsafeReady?(): boolean;
}

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

const DISK_FAILURES: ReadonlySet<string> = new Set(["EIO", "EROFS"]);

const EXAMPLES = `
Examples:
  quorate run -c quorate.yaml --node n1
  QUORATE_NODE=n1 quorate run -c quorate.yaml
  quorate run -c quorate.yaml                 if this host's name or address matches exactly one node

SIGTERM stops only the sidecar. PostgreSQL keeps running, and a promptly restarted sidecar resumes in the same term.
With --stop-postgres, or as the main process of a container, SIGTERM also stops PostgreSQL, and a leader switches over
first. SIGHUP, which the systemd unit sends at a stop or reboot, does the same. SIGINT (Ctrl-C) stops both
immediately, and the other nodes elect a leader. If the sidecar is killed or hangs, PostgreSQL keeps running for as long
as a quorum replicates. The sidecar logs JSON lines to standard error.

--record FILE appends every event and decision of the sidecar to FILE, for replay in the repository with
\`npm run -s sim -- --replay FILE...\`. An idle node records about 4 MB per hour. At 256 MB the file is rotated to FILE.1,
replacing the previous one. It contains no passwords. kill -9 loses the last 100 ms.`;

export interface RunOptions {
  /** The file that records the inputs and outputs of the core, or null. */
  readonly record: string | null;
  readonly version: string;
}

/**
 * @param prepare performs the steps that require root, then drops root privileges permanently. Returns a function that
 * starts the sidecar. All modules are loaded by then, because the PostgreSQL user may be unable to read them.
 */
export function registerRun(
  prepare: (config: ClusterConfig, node: NodeConfig, options: RunOptions) => Promise<() => Promise<RunningSidecar>>,
) {
  return (program: Command, context: CliContext): void => {
    const command = program
      .command("run")
      .description("run the sidecar (HA daemon) of a node, which manages PostgreSQL and failover")
      .option("--stop-postgres", "also stop PostgreSQL on SIGTERM; a leader switches over first")
      .option("--record <file>", "append the sidecar's events and decisions to this file, for replay")
      .addHelpText("after", EXAMPLES);
    addCommonOptions(command).action(async (_: unknown, self: Command) => {
      const options = self.opts<CommonOptions & { record?: string; stopPostgres?: true }>();
      // The first load determines the node. The second reads that node's password files and prints warnings.
      const quietContext = { ...context, stderr: { write: () => undefined } };
      const loaded = await requireConfig(quietContext, { config: options.config, secrets: "skip" });
      const untrusted =
        self.getOptionValueSource("config") === "default" ? untrustedConfigReason(options.config) : null;
      if (untrusted !== null) throw new CommandFailed(EXIT.configuration, "untrusted_config", untrusted);
      const chosen = requireNode(context, loaded, options.node);
      const config = await requireConfig(context, { config: options.config, secrets: "read", node: chosen.id });
      const node = requireNode(context, config, chosen.id);
      const runOptions = { record: options.record ?? null, version: context.version };
      const start = await prepare(config, node, runOptions).catch(throwStartFailed);
      const problem = await prepareDataDir(node, config.file);
      if (problem !== null) throw new CommandFailed(EXIT.failed, "data_dir_unusable", problem);
      const onSigterm = options.stopPostgres === true || isContainerMainProcess() ? "hand_over" : "detach";
      await runUntilStopped(context, onSigterm, start);
    });
  };
}

function throwStartFailed(error: unknown): never {
  throw new CommandFailed(EXIT.failed, errorCodeOf(error, "start_failed"), errorMessage(error));
}

async function runUntilStopped(
  context: CliContext,
  onSigterm: "hand_over" | "detach",
  start: () => Promise<RunningSidecar>,
): Promise<void> {
  const stopped = untilSignal();
  const uncaught = untilUncaught();
  const sidecar = await start().catch(throwStartFailed);
  startKeepalives();
  const end = await Promise.race([
    stopped.then((signal) => ({ signal })),
    sidecar.failed.then((reason) => ({ reason })),
    uncaught.then((reason) => ({ reason })),
  ]);
  if ("reason" in end && sidecar.isFailsafeReady?.() === true) exitUnsupervised(end.reason);
  const actionBySignal = { SIGTERM: onSigterm, SIGHUP: "hand_over", SIGINT: "fence" } as const;
  await sidecar.stop("signal" in end ? actionBySignal[end.signal] : "fence").catch((error: NodeJS.ErrnoException) => {
    if (!DISK_FAILURES.has(error.code ?? "")) throw error;
    const cause = "reason" in end ? `. The sidecar was stopping because ${end.reason}` : "";
    throw new CommandFailed(
      EXIT.failed,
      "shutdown_failed",
      `could not shut the sidecar down cleanly: ${error.message}${cause}`,
      { hint: "check whether PostgreSQL is still running, and check the disk of data_dir (dmesg)" },
    );
  });
  if ("reason" in end)
    throw new CommandFailed(
      EXIT.failed,
      "sidecar_failed",
      `the sidecar failed and fenced PostgreSQL, so that this node accepts no writes: ${end.reason}`,
    );
  context.exitWith(end.signal === "SIGINT" ? EXIT.interrupted : EXIT.done);
}

/** Exits as abruptly as a kill would: after an unexpected error, an orderly shutdown could do more harm. */
function exitUnsupervised(reason: string): never {
  const msg = `the sidecar failed, and PostgreSQL keeps running until it has been restarted: ${reason}`;
  const line = { level: "fatal", time: new Date().toISOString(), code: "sidecar_failed", msg: redactText(msg) };
  try {
    writeSync(process.stderr.fd, `${JSON.stringify(line)}\n`);
  } finally {
    process.exit(EXIT.failed);
  }
}

/** Treats an uncaught error as a sidecar failure. */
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
