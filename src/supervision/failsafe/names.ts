/** The names of a failsafe process, by which users and the failsafe processes of other versions find it. */

import { Periodic } from "../../platform/periodic.js";
import { identify, isRunning, listNamed, readProcess } from "../../platform/process/proc_table.js";
import { setProcessName } from "../../platform/process/process_name.js";
import { readArguments } from "../../platform/process/titles.js";

/** Until the process can prove the lease. */
export const STARTING_NAME = "quorate-start";
/** From then on, which shows its predecessor that it may exit. Also its `argv0` from the start. */
export const READY_NAME = "quorate-lease";
/** The `READY_NAME` of 0.7.0, whose failsafe process waits for a successor with this name. */
export const OLD_READY_NAME = "quorate-failsaf";

const CHECK_INTERVAL_MS = 500;

/** Takes `READY_NAME`. While a failsafe process of 0.7.0 runs for the same node, it takes `OLD_READY_NAME` instead. */
export async function announceReady(dataDir: string): Promise<void> {
  const old: number[] = [];
  for (const pid of listNamed([STARTING_NAME, OLD_READY_NAME])) {
    const args = await argumentsOf(pid);
    if (args[0] !== READY_NAME && args.at(-1) === dataDir) old.push(pid);
  }
  const predecessors = old.flatMap((pid) => identify(pid) ?? []);
  setProcessName(predecessors.length === 0 ? READY_NAME : OLD_READY_NAME);
  if (predecessors.length === 0) return;
  const checks = new Periodic(
    () => {
      if (predecessors.some(isRunning)) return;
      setProcessName(READY_NAME);
      void checks.stop();
    },
    { intervalMs: CHECK_INTERVAL_MS },
  ).start();
}

/** Whether this is a failsafe process, of any version, that can prove the lease of the node in `dataDir`. */
export async function isReadyFailsafe(pid: number, dataDir: string): Promise<boolean> {
  const name = readProcess(pid)?.name;
  return (name === READY_NAME || name === OLD_READY_NAME) && (await argumentsOf(pid)).at(-1) === dataDir;
}

async function argumentsOf(pid: number): Promise<readonly string[]> {
  return (await readArguments(pid))?.filter((arg) => arg !== "") ?? [];
}
