import { Worker } from "node:worker_threads";

const WORKER = `
const { parentPort, workerData } = require("node:worker_threads");
import(workerData.url).then((module) => parentPort.postMessage(module[workerData.name](...workerData.args)));
`;

/** The outcome of a call. A mutant may loop forever. */
export type Outcome<T> =
  { readonly kind: "returned"; readonly value: T } | { readonly kind: "threw" | "hung"; readonly reason: string };

/** Calls an exported function of a bundle in a worker thread, for at most `deadlineMs`. */
export function callInWorker<T>(
  url: string,
  name: string,
  args: readonly unknown[],
  deadlineMs: number,
): Promise<Outcome<T>> {
  const worker = new Worker(WORKER, { eval: true, workerData: { url, name, args } });
  return new Promise((resolve) => {
    const end = (outcome: Outcome<T>) => {
      clearTimeout(deadline);
      void worker.terminate();
      resolve(outcome);
    };
    const deadline = setTimeout(
      () => end({ kind: "hung", reason: `worker did not respond within ${deadlineMs} ms` }),
      deadlineMs,
    );
    worker.once("message", (value: T) => end({ kind: "returned", value }));
    worker.once("error", (error) => end({ kind: "threw", reason: String(error) }));
    worker.once("exit", (code) => end({ kind: "threw", reason: `worker exited with code ${code} without a result` }));
  });
}
