import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { invocationCommand } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import type { CliContext } from "../../cli/context.js";
import { writeJson } from "../../cli/output/render.js";
import { paintFor } from "../../cli/output/terminal.js";
import { errorCodeOf, isFailure, withHint } from "../../core/failure.js";
import type { Policy } from "../../core/ruleset/policy.js";
import { destroyLocalCluster } from "../../local_cluster/cleanup.js";
import { type ClusterPaths, createClusterDir } from "../../local_cluster/cluster_dir.js";
import type { AnyFault } from "../../local_cluster/fault.js";
import { freePorts } from "../../local_cluster/free_ports.js";
import {
  type ClusterPlan,
  LOW_MEMORY_SETTINGS,
  PASSWORD_FILE,
  planNodes,
  portsNeeded,
  withLastAsWitness,
} from "../../local_cluster/plan.js";
import { errorMessage } from "../../platform/errors.js";
import { formatCount, formatElapsed, Progress } from "./progress.js";
import { inRegions } from "./regions.js";
import { type DemoReport, emptyReport, runScenario, type ScenarioContext } from "./scenario.js";

export interface DemoOptions {
  readonly nodes: number;
  readonly policy: Policy;
  readonly fault: AnyFault;
  readonly keep: boolean;
  readonly witness: boolean;
  readonly regions: boolean;
  readonly dir?: string;
  readonly output: "text" | "json";
}

/** Runs the demo, prints the result, and cleans up unless --keep is given. */
export async function runDemo(options: DemoOptions, context: CliContext): Promise<void> {
  const json = options.output === "json";
  const tty = json ? process.stderr.isTTY : process.stdout.isTTY;
  const progress = new Progress(json ? context.stderr : context.stdout, paintFor(context.env, tty === true));
  // Install the handlers before any directory or process exists, so that a signal always leads to cleanup.
  const interruption = catchInterruption((name, first) => {
    if (name === "SIGHUP") progress.mute();
    progress.line(first ? `\n${name}: stopping all demo processes` : "cleanup is still in progress");
  });
  try {
    const demoDir = await createClusterDir(options.dir);
    await runIn(demoDir, { options, context, progress, interruption });
  } catch (error) {
    if (error instanceof CommandFailed || !(error instanceof Error)) throw error;
    throw new CommandFailed(EXIT.failed, errorCodeOf(error, "demo_failed"), `the demo failed: ${error.message}`);
  } finally {
    interruption.release();
  }
}

interface Run {
  readonly options: DemoOptions;
  readonly context: CliContext;
  readonly progress: Progress;
  readonly interruption: Interruption;
}

async function runIn(demoDir: ClusterPaths, run: Run): Promise<void> {
  const { options, context, progress, interruption } = run;
  const { signal } = interruption;
  let report: DemoReport | null = null;
  let failure: unknown = null;
  try {
    const scenario: ScenarioContext = {
      home: demoDir,
      plan: await plan(demoDir, options),
      fault: options.fault,
      progress,
      signal,
    };
    report = emptyReport(scenario);
    progress.line(`Quorate demo: ${options.nodes} local nodes in ${demoDir.dir}\n`);
    await runScenario(scenario, report);
  } catch (error) {
    failure = error;
  }
  // With --keep, a failed demo is also kept for inspection. With an invalid configuration, nothing was started.
  const kept = options.keep && !signal.aborted && !isFailure(failure, "CONFIG_REFUSED");
  const left = kept ? [] : await cleanUp(demoDir, progress);
  if (signal.aborted) return interrupted(context, left);
  if (isFailure(failure, "CONFIG_REFUSED"))
    throw new CommandFailed(EXIT.configuration, "invalid_config", failure.message);
  if (report === null) throw failure;
  const final: DemoReport = {
    ...report,
    ok: report.ok && failure === null && left.length === 0,
    left_behind: [...left],
  };
  printSummary(final, progress);
  if (kept) printKeepInstructions(final, progress);
  if (options.output === "json") writeJson(context.stdout, final);
  if (!final.ok) throw new CommandFailed(EXIT.failed, "demo_failed", failureMessage(final, failure, kept));
}

async function plan(demoDir: ClusterPaths, options: DemoOptions): Promise<ClusterPlan> {
  const planned = planNodes(demoDir, options.nodes, await freePorts(portsNeeded(options.nodes)), options.policy);
  const nodes = options.witness ? withLastAsWitness(planned) : planned;
  const password = randomBytes(18).toString("base64url");
  // The clients in this process read the password from the environment, as libpq does.
  process.env.PGPASSWORD = password;
  const oneRegion = {
    cluster: "demo",
    declaredNew: true,
    nodes,
    policy: options.policy,
    settings: LOW_MEMORY_SETTINGS,
    binDir: null,
    password,
  };
  return options.regions ? inRegions(oneRegion) : oneRegion;
}

async function cleanUp(demoDir: ClusterPaths, progress: Progress): Promise<readonly string[]> {
  progress.step("stopping all processes and removing the directory");
  return destroyLocalCluster(demoDir);
}

function interrupted(context: CliContext, left: readonly string[]): void {
  context.exitWith(EXIT.interrupted);
  if (left.length > 0) context.stderr.write(`could not clean up: ${left.join("; ")}\n`);
}

function printSummary({ ok, writer, failover, verify }: DemoReport, progress: Progress): void {
  if (verify === null || failover === null) return;
  const { lost, duplicated, phantom } = verify;
  const more =
    duplicated + phantom === 0 ? "" : `, ${formatCount(duplicated)} duplicated, ${formatCount(phantom)} phantom`;
  const summary =
    `${formatCount(writer.acked)} rows acknowledged, ${formatCount(lost)} lost${more}, write downtime ` +
    `${formatElapsed(failover.outage_ms)}.`;
  progress.line();
  progress.line(progress.strong(ok ? progress.good(summary) : progress.bad(summary)));
  const rows = verify.nodes.map((node) => `${node.id} ${formatCount(node.rows)}`).join(", ");
  progress.line(
    `Rows found: ${rows}. Writes rejected: ${formatCount(writer.refused)}, outcome unknown: ${formatCount(writer.unknown)}.`,
  );
}

function printKeepInstructions({ uri, config, ledger, dir, nodes }: DemoReport, progress: Progress): void {
  progress.line(`
The cluster is still running:
  connect    PGPASSWORD=$(cat ${join(dir, PASSWORD_FILE)}) psql '${uri ?? "(no uri yet)"}'
  status     ${invocationCommand()} status -c ${config}
  ledger     ${ledger}, to compare with the table public.demo_ledger

Things to try while you watch the status:
  kill -9 the leader's postmaster (\`status -o json\` shows its PID)
  kill -9 a sidecar and its PostgreSQL server, then: ${invocationCommand()} run -c ${config} --node ${nodes[0]?.id ?? "n1"}

To stop the cluster:
  ${invocationCommand()} demo stop --dir ${dir}`);
}

function failureMessage(report: DemoReport, failure: unknown, kept: boolean): string {
  const hint = kept ? `; the cluster is kept in ${report.dir}` : "";
  if (failure !== null) return `the demo failed: ${errorMessage(failure)}${hint}`;
  if (report.left_behind.length > 0)
    return withHint(`could not clean up: ${report.left_behind.join("; ")}`, "stop these processes manually");
  return (
    "the rows on the nodes do not match the ledger; please report this as a bug, with the ledger and logs of a " +
    `demo run with --keep${hint}`
  );
}

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export interface Interruption {
  /** Aborted by the first signal, which cancels every wait of the demo. */
  readonly signal: AbortSignal;
  /** Restores the default signal handling, which terminates the process immediately. */
  release(): void;
}

/**
 * Converts Ctrl-C, SIGTERM and a closed terminal into an abort, so that the demo can stop its processes. Further
 * signals have no effect, because the cleanup is already running and has timeouts.
 */
export function catchInterruption(announce: (name: string, first: boolean) => void): Interruption {
  const controller = new AbortController();
  const onSignal = (name: NodeJS.Signals) => {
    const first = !controller.signal.aborted;
    controller.abort(new Error(`interrupted by ${name}`));
    announce(name, first);
  };
  // Every write fails once the terminal is closed, which must not interrupt the cleanup.
  const ignore = () => undefined;
  for (const name of SIGNALS) process.on(name, onSignal);
  process.stderr.on("error", ignore);
  return {
    signal: controller.signal,
    release: () => {
      for (const name of SIGNALS) process.off(name, onSignal);
      process.stderr.off("error", ignore);
    },
  };
}
