import { listProc, type ProcEntry, sendSignal, stillRuns } from "../../../src/local_cluster/proc_files.js";
import { waitFor } from "./waiting.js";

const GONE_MS = 60_000;

/** Identifies a node's processes by its sidecar and its data directory. */
export interface NodeProcesses {
  readonly sidecarPid: number | null;
  readonly dataDir: string;
}

/** All processes that a power failure on the node's host would end. */
export function listNode({ sidecarPid, dataDir }: NodeProcesses): readonly ProcEntry[] {
  const all = listProc();
  const found = new Map<number, ProcEntry>();
  for (const entry of all) {
    if (entry.pid === sidecarPid || isUnder(entry.cwd, dataDir) || entry.args.some((arg) => isUnder(arg, dataDir)))
      found.set(entry.pid, entry);
  }
  for (let before = -1; before !== found.size; ) {
    before = found.size;
    for (const entry of all) if (found.has(entry.parent)) found.set(entry.pid, entry);
  }
  return [...found.values()];
}

/** The node's PostgreSQL processes, with the postmaster first. */
export function listPostgresOf(dataDir: string): readonly ProcEntry[] {
  const own = listProc().filter(({ program, cwd }) => program === "postgres" && isUnder(cwd, `${dataDir}/pgdata`));
  const pids = new Set(own.map(({ pid }) => pid));
  return own.sort((a, b) => Number(pids.has(a.parent)) - Number(pids.has(b.parent)));
}

/**
 * Kills all these processes simultaneously, like a power failure. They are frozen first, because a backend that
 * outlives its postmaster by a millisecond stops waiting for the quorum. That cannot happen in a real power failure.
 */
export async function killAll(list: () => readonly ProcEntry[]): Promise<void> {
  await waitFor("the killed processes to exit", GONE_MS, () => {
    const running = list();
    for (const entry of running) sendSignal(entry, "SIGSTOP");
    for (const entry of running) sendSignal(entry, "SIGKILL");
    return !running.some(stillRuns);
  });
}

/** Kills one process. Processes that depend on it must detect that. */
export async function killOne(entry: ProcEntry): Promise<void> {
  sendSignal(entry, "SIGKILL");
  await waitFor(`process ${entry.pid} to exit`, GONE_MS, () => !stillRuns(entry));
}

function isUnder(path: string, dir: string): boolean {
  return path === dir || path.startsWith(`${dir}/`);
}
