import { isStillRunning, listProc, type ProcEntry, sendSignal } from "../../../src/local_cluster/proc_files.js";
import { waitFor } from "./waiting.js";

const EXIT_TIMEOUT_MS = 60_000;

/** Identifies a node's processes by its sidecar and its data directory. */
export interface NodeProcesses {
  readonly sidecarPid: number | null;
  readonly dataDir: string;
}

/** All processes that a power failure on the node's host would end. */
export function listNode({ sidecarPid, dataDir }: NodeProcesses): readonly ProcEntry[] {
  const all = listProc();
  const matches = new Map<number, ProcEntry>();
  for (const entry of all) {
    if (entry.pid === sidecarPid || isUnder(entry.cwd, dataDir) || entry.args.some((arg) => isUnder(arg, dataDir)))
      matches.set(entry.pid, entry);
  }
  for (let before = -1; before !== matches.size;) {
    before = matches.size;
    for (const entry of all) if (matches.has(entry.parent)) matches.set(entry.pid, entry);
  }
  return [...matches.values()];
}

/** The node's PostgreSQL processes, with the postmaster first. */
export function listPostgresOf(dataDir: string): readonly ProcEntry[] {
  const processes = listProc().filter(
    ({ executable, cwd }) => executable === "postgres" && isUnder(cwd, `${dataDir}/pgdata`),
  );
  const pids = new Set(processes.map(({ pid }) => pid));
  return processes.sort((a, b) => Number(pids.has(a.parent)) - Number(pids.has(b.parent)));
}

/**
 * Kills all these processes simultaneously, like a power failure. They are frozen first, because a backend that
 * outlives its postmaster by a millisecond stops waiting for the quorum. That cannot happen in a real power failure.
 */
export async function killAll(list: () => readonly ProcEntry[]): Promise<void> {
  await waitFor("the killed processes to exit", EXIT_TIMEOUT_MS, () => {
    const running = list();
    for (const entry of running) sendSignal(entry, "SIGSTOP");
    for (const entry of running) sendSignal(entry, "SIGKILL");
    return !running.some(isStillRunning);
  });
}

/** Kills one process. Processes that depend on it must detect that. */
export async function killOne(entry: ProcEntry): Promise<void> {
  sendSignal(entry, "SIGKILL");
  await waitFor(`process ${entry.pid} to exit`, EXIT_TIMEOUT_MS, () => !isStillRunning(entry));
}

function isUnder(path: string, dir: string): boolean {
  return path === dir || path.startsWith(`${dir}/`);
}
