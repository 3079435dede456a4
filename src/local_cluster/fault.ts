import type { DemoStatusNode } from "./cluster_status.js";
import type { DemoHome } from "./home.js";
import { type ProcEntry, readEntry, sendSignal, stillRuns } from "./proc_files.js";
import { isSidecar, listPostgres } from "./processes.js";
import { DemoFailed, until, wallMs } from "./waiting.js";

/** `postmaster`: Postgres dies and its sidecar lives. `node`: both die at once, like the whole machine. */
export type Fault = "postmaster" | "node";

/** `zone`: all nodes of the leader's zone die at once. It needs a policy that asks for copies in two zones. */
export type AnyFault = Fault | "zone";

export const FAULTS: readonly Fault[] = ["postmaster", "node"];

export interface Strike {
  /** Wall clock just before the first kill. */
  readonly atMs: number;
  readonly killed: readonly number[];
}

const GONE_MS = 5_000;
const EVERY_MS = 5;

/** Sends SIGKILL, after it has checked that the process ids of the status are processes of this demo. */
export async function strike(
  fault: AnyFault,
  home: DemoHome,
  node: DemoStatusNode,
  signal: AbortSignal,
): Promise<Strike> {
  const postmaster = requirePostmaster(node);
  const sidecar = requireSidecar(home, node);
  return kill(fault, { manager: sidecar, postmaster, dir: node.data_dir }, signal);
}

/** The processes of one node. */
export interface Victim {
  /** The sidecar, or what a cluster without Quorate has in its place. */
  readonly manager: ProcEntry;
  readonly postmaster: ProcEntry;
  /** All Postgres processes work below it. */
  readonly dir: string;
}

/** Sends SIGKILL, and resolves when none of the processes is left. */
export async function kill(
  fault: AnyFault,
  { manager, postmaster, dir }: Victim,
  signal: AbortSignal,
): Promise<Strike> {
  // The manager dies first, so that it cannot report the death of its Postgres. The postmaster may fork more children
  // after this list: the loop below finds them.
  const victims = fault === "postmaster" ? [postmaster] : [manager, postmaster, ...listPostgres(dir)];
  const atMs = wallMs();
  for (const victim of victims) sendSignal(victim, "SIGKILL");
  await until(
    () => {
      const left = fault === "postmaster" ? victims : [...victims, ...listPostgres(dir)];
      const running = left.filter(stillRuns);
      for (const victim of running) sendSignal(victim, "SIGKILL");
      return running.length === 0 ? true : null;
    },
    { what: `the killed processes in ${dir} to be gone`, deadlineMs: GONE_MS, everyMs: EVERY_MS, signal },
  );
  return { atMs, killed: [...new Set(victims.map(({ pid }) => pid))] };
}

function requirePostmaster(node: DemoStatusNode): ProcEntry {
  const postmasters = listPostgres(node.data_dir).filter(({ pid }) => pid === node.postmaster_pid);
  const [postmaster] = postmasters;
  if (postmaster !== undefined) return postmaster;
  throw new DemoFailed(
    `the status says that the postmaster of ${node.id} is process ${node.postmaster_pid ?? "unknown"}, but that process is no Postgres in ${node.data_dir}; nothing was killed`,
  );
}

function requireSidecar(home: DemoHome, node: DemoStatusNode): ProcEntry {
  const entry = node.sidecar_pid === null ? null : readEntry(node.sidecar_pid);
  if (entry !== null && isSidecar(entry, home)) return entry;
  throw new DemoFailed(
    `the status says that the sidecar of ${node.id} is process ${node.sidecar_pid ?? "unknown"}, but that process does not run with ${home.config}; nothing was killed`,
  );
}
