/** Reports progress during a slow startup, which would otherwise look like a hang. */
import { Periodic } from "../../platform/periodic.js";

const FIRST_MS = 2_000;
const REPEAT_MS = 10_000;

const toStderr = (message: string): void => void process.stderr.write(`quorate/testing: ${message}\n`);

export function reportStartupProgress(
  nodes: number,
  dir: string,
  log: (message: string) => void = toStderr,
): { readonly end: () => void } {
  const startedMs = performance.now();
  let pauseMs = FIRST_MS;
  const report = (): void => {
    const seconds = Math.round((performance.now() - startedMs) / 1000);
    log(`still bootstrapping a cluster of ${nodes} nodes after ${seconds} s; logs are in ${dir}`);
    pauseMs = REPEAT_MS;
  };
  const reports = new Periodic(report, { pauseMs: () => pauseMs }).start();
  return { end: () => void reports.stop() };
}
