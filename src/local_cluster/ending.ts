import { readdir, readFile, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import type { DemoHome } from "./home.js";
import { removeHome } from "./home.js";
import { sendSignal, stillRuns } from "./proc_files.js";
import { type DemoProcess, listDemoProcesses } from "./processes.js";
import { freeSegments, listSegments, readMarks } from "./shared_memory.js";
import { DemoFailed, until } from "./waiting.js";

/** A sidecar fences PostgreSQL before it exits, which can be slow during initdb or a clone, or on a busy host. */
const TERM_MS = 20_000;
const KILL_MS = 5_000;
const EVERY_MS = 100;

/** Cleanup runs in response to Ctrl-C, so it must not be abortable. Every wait has a deadline instead. */
const NEVER = new AbortController().signal;

/**
 * Stops all processes of a local cluster and removes its directory. Returns whatever could not be cleaned up.
 * Idempotent.
 */
export async function endDemo(home: DemoHome): Promise<readonly string[]> {
  // Stopped processes would not handle the SIGINT below.
  for (const process of listDemoProcesses(home)) sendSignal(process, "SIGCONT");
  await stopSidecars(home);
  await killRest(home);
  const marks = await readMarks(home);
  await freeSegments(marks);
  const sockets = await foreignSocketDirs(home);
  for (const dir of sockets) await rm(dir, { recursive: true, force: true });
  const problems: string[] = [];
  await removeHome(home).catch((error: Error) => problems.push(`directory ${home.dir}: ${error.message}`));
  const processes = listDemoProcesses(home).map(({ pid, kind }) => `process ${pid} (${kind})`);
  const segments = (await listSegments(marks)).map(({ id }) => `shared memory segment ${id}`);
  return [...problems, ...processes, ...segments];
}

async function stopSidecars(home: DemoHome): Promise<void> {
  const asked = new Set<number>();
  const sidecars = () => listDemoProcesses(home).filter(({ kind }) => kind === "sidecar");
  await gone(TERM_MS, () => {
    const running = sidecars();
    for (const sidecar of running) {
      // Signal each sidecar once. Later rounds catch sidecars that were started manually in the meantime.
      if (!asked.has(sidecar.pid)) sendSignal(sidecar, "SIGINT");
      asked.add(sidecar.pid);
    }
    return running;
  });
}

/** Kills processes that survived the SIGINT or had already been orphaned. */
async function killRest(home: DemoHome): Promise<void> {
  await gone(KILL_MS, () => {
    const running = listDemoProcesses(home);
    for (const process of running) sendSignal(process, "SIGKILL");
    return running;
  });
}

/** Waits until all processes have exited or the deadline passes. The caller reports any that remain. */
async function gone(deadlineMs: number, running: () => readonly DemoProcess[]): Promise<void> {
  const none = () => (running().some(stillRuns) ? null : true);
  await until(none, { what: "the processes to exit", deadlineMs, everyMs: EVERY_MS, signal: NEVER }).catch((error) => {
    if (!(error instanceof DemoFailed)) throw error;
  });
}

/**
 * If the cluster's path is too long for a socket, the sockets are in a separate directory, recorded in postmaster.opts.
 */
async function foreignSocketDirs(home: DemoHome): Promise<readonly string[]> {
  const found = new Set<string>();
  for (const node of await readdir(home.dir).catch(() => [])) {
    const options = await readFile(join(home.dir, node, "pgdata", "postmaster.opts"), "utf8").catch(() => "");
    const dir = /unix_socket_directories=([^"\n]+)/.exec(options)?.[1];
    if (dir !== undefined && /^quorate-[0-9a-f]{16}$/.test(basename(dir))) found.add(dir);
  }
  return [...found];
}
