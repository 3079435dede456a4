import { Failure } from "../core/failure.js";
import type { ClusterPaths } from "./cluster_dir.js";
import type { LocalStatusNode } from "./cluster_status.js";
import { isStillRunning, type ProcEntry, readEntry, sendSignal } from "./proc_files.js";
import { isSidecar, listPostgres } from "./processes.js";
import { until, wallMs } from "./waiting.js";

/** `postmaster` kills PostgreSQL but not its sidecar. `node` kills both at once, like a host crash. */
export type Fault = "postmaster" | "node";

/** `zone` and `region` kill all nodes that share this label with the leader. The policy must require two values of it. */
export type AnyFault = Fault | "zone" | "region";

export const FAULTS: readonly Fault[] = ["postmaster", "node"];

export interface KillResult {
  /** Wall-clock time just before the first kill. */
  readonly atMs: number;
  readonly killed: readonly number[];
}

const EXIT_TIMEOUT_MS = 5_000;
const POLL_INTERVAL_MS = 5;

/** Kills a node's processes after verifying that the PIDs in its status belong to this cluster. */
export async function injectFault(
  fault: AnyFault,
  paths: ClusterPaths,
  node: LocalStatusNode,
  signal: AbortSignal,
): Promise<KillResult> {
  const postmaster = requirePostmaster(node);
  const sidecar = requireSidecar(paths, node);
  return kill(fault, { manager: sidecar, postmaster, dir: node.data_dir }, signal);
}

/** The processes of one node. */
export interface Victim {
  /** The sidecar, or its equivalent in a cluster that Quorate does not manage. */
  readonly manager: ProcEntry;
  readonly postmaster: ProcEntry;
  /** Contains the working directory of every PostgreSQL process. */
  readonly dir: string;
}

/** Sends SIGKILL and resolves when all the processes have exited. */
export async function kill(
  fault: AnyFault,
  { manager, postmaster, dir }: Victim,
  signal: AbortSignal,
): Promise<KillResult> {
  // Kill the manager first, so that it cannot report the crash of PostgreSQL. The loop below catches children that the
  // postmaster forks after this list was made.
  const victims = fault === "postmaster" ? [postmaster] : [manager, postmaster, ...listPostgres(dir)];
  const atMs = wallMs();
  for (const victim of victims) sendSignal(victim, "SIGKILL");
  await until(
    () => {
      const left = fault === "postmaster" ? victims : [...victims, ...listPostgres(dir)];
      const running = left.filter(isStillRunning);
      for (const victim of running) sendSignal(victim, "SIGKILL");
      return running.length === 0 ? true : null;
    },
    { what: `the killed processes in ${dir} to exit`, deadlineMs: EXIT_TIMEOUT_MS, everyMs: POLL_INTERVAL_MS, signal },
  );
  return { atMs, killed: [...new Set(victims.map(({ pid }) => pid))] };
}

function requirePostmaster(node: LocalStatusNode): ProcEntry {
  const postmasters = listPostgres(node.data_dir).filter(({ pid }) => pid === node.postmaster_pid);
  const [postmaster] = postmasters;
  if (postmaster !== undefined) return postmaster;
  throw new Failure(
    "demo_failed",
    `could not kill the postmaster of ${node.id}: reported PID ${node.postmaster_pid ?? "unknown"} is not a ` +
      `PostgreSQL process in ${node.data_dir}; no process was killed`,
  );
}

function requireSidecar(paths: ClusterPaths, node: LocalStatusNode): ProcEntry {
  const entry = node.sidecar_pid === null ? null : readEntry(node.sidecar_pid);
  if (entry !== null && isSidecar(entry, paths)) return entry;
  throw new Failure(
    "demo_failed",
    `could not kill the sidecar of ${node.id}: reported PID ${node.sidecar_pid ?? "unknown"} is not a sidecar ` +
      `that uses ${paths.config}; no process was killed`,
  );
}
