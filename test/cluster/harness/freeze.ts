import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { ProcEntry } from "../../../src/local_cluster/proc_files.js";

export interface FreezeOptions {
  readonly sidecar: ProcEntry;
  readonly path: string;
  /** The text that the file must contain. If empty, the file only has to exist. */
  readonly text: string;
  readonly deadlineMs: number;
}

/** Plain JavaScript, because a worker that evaluates a string has no TypeScript loader. */
const WATCHER_SCRIPT = `
  const { readFileSync, watch } = require("node:fs");
  const { setPriority } = require("node:os");
  const { basename, dirname } = require("node:path");
  const { parentPort, workerData } = require("node:worker_threads");
  const { pid, path, text, deadlineMs } = workerData;
  // Only root may raise its priority. Other users miss the moment more often.
  try { setPriority(0, -20); } catch {}
  const read = () => { try { return readFileSync(path, "utf8"); } catch { return null; } };
  const end = () => {
    process.kill(pid, "SIGSTOP");
    parentPort.postMessage(read()?.includes(text) === true);
    process.exit();
  };
  watch(dirname(path), (_, name) => {
    if (name !== basename(path)) return;
    // The signal comes first: the file may be gone a millisecond later.
    process.kill(pid, "SIGSTOP");
    if (text === "" || read()?.includes(text)) end();
    process.kill(pid, "SIGCONT");
  });
  if (read()?.includes(text)) end();
  setTimeout(end, deadlineMs);
`;

/**
 * Freezes a sidecar as soon as one of its files appears. The file may exist only for a few fsyncs, and this thread is
 * too busy to react in time, so a worker watches it. Returns false if the moment was missed.
 */
export async function freezeAt({ sidecar, path, text, deadlineMs }: FreezeOptions): Promise<boolean> {
  const worker = new Worker(WATCHER_SCRIPT, { eval: true, workerData: { pid: sidecar.pid, path, text, deadlineMs } });
  const [reached] = (await once(worker, "message")) as [boolean];
  return reached;
}
