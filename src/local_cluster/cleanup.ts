import { readdir, readFile, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { hasPublicCode } from "../core/failure.js";
import type { ClusterPaths } from "./cluster_dir.js";
import { removeClusterDir } from "./cluster_dir.js";
import { isStillRunning, sendSignal } from "./proc_files.js";
import { type ClusterProcess, listClusterProcesses } from "./processes.js";
import { freeSegments, listSegments, readSegmentFilter } from "./shared_memory.js";
import { until } from "./waiting.js";

/** A sidecar fences PostgreSQL before it exits, which can be slow during initdb or a clone, or on a busy host. */
const TERM_MS = 20_000;
const KILL_MS = 5_000;
const POLL_INTERVAL_MS = 100;

/** Cleanup runs in response to Ctrl-C, so it must not be abortable. Every wait has a deadline instead. */
const NEVER = new AbortController().signal;

/**
 * Stops all processes of a local cluster and removes its directory. Returns whatever could not be cleaned up.
 * Idempotent.
 */
export async function destroyLocalCluster(paths: ClusterPaths): Promise<readonly string[]> {
  // Stopped processes would not handle the SIGINT below.
  for (const process of listClusterProcesses(paths)) sendSignal(process, "SIGCONT");
  await stopSidecars(paths);
  await killRemaining(paths);
  const filter = await readSegmentFilter(paths);
  await freeSegments(filter);
  const sockets = await externalSocketDirs(paths);
  for (const dir of sockets) await rm(dir, { recursive: true, force: true });
  const problems: string[] = [];
  await removeClusterDir(paths).catch((error: Error) => problems.push(`directory ${paths.dir}: ${error.message}`));
  const processes = listClusterProcesses(paths).map(({ pid, kind }) => `process ${pid} (${kind})`);
  const segments = (await listSegments(filter)).map(({ id }) => `shared memory segment ${id}`);
  return [...problems, ...processes, ...segments];
}

async function stopSidecars(paths: ClusterPaths): Promise<void> {
  const signaled = new Set<number>();
  const sidecars = () => listClusterProcesses(paths).filter(({ kind }) => kind === "sidecar");
  await waitForExit(TERM_MS, () => {
    const running = sidecars();
    for (const sidecar of running) {
      // Signal each sidecar once. Later rounds catch sidecars that were started manually in the meantime.
      if (!signaled.has(sidecar.pid)) sendSignal(sidecar, "SIGINT");
      signaled.add(sidecar.pid);
    }
    return running;
  });
}

/** Kills processes that survived the SIGINT or had already been orphaned. */
async function killRemaining(paths: ClusterPaths): Promise<void> {
  await waitForExit(KILL_MS, () => {
    const running = listClusterProcesses(paths);
    for (const process of running) sendSignal(process, "SIGKILL");
    return running;
  });
}

/** Waits until all processes have exited or the deadline passes. The caller reports any that remain. */
async function waitForExit(deadlineMs: number, running: () => readonly ClusterProcess[]): Promise<void> {
  const none = () => (running().some(isStillRunning) ? null : true);
  await until(none, { what: "the processes to exit", deadlineMs, everyMs: POLL_INTERVAL_MS, signal: NEVER }).catch(
    (error) => {
      if (!hasPublicCode(error)) throw error;
    },
  );
}

/**
 * If the cluster's path is too long for a socket, the sockets are in a separate directory, recorded in postmaster.opts.
 */
async function externalSocketDirs(paths: ClusterPaths): Promise<readonly string[]> {
  const dirs = new Set<string>();
  for (const node of await readdir(paths.dir).catch(() => [])) {
    const options = await readFile(join(paths.dir, node, "pgdata", "postmaster.opts"), "utf8").catch(() => "");
    const dir = /unix_socket_directories=([^"\n]+)/.exec(options)?.[1];
    if (dir !== undefined && /^quorate-[0-9a-f]{16}$/.test(basename(dir))) dirs.add(dir);
  }
  return [...dirs];
}
