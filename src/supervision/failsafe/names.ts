import { readProcess } from "../../platform/process/proc_table.js";
import { readArguments } from "../../platform/process/titles.js";

/** Until the process can prove the lease. */
export const STARTING_NAME = "quorate-start";
/** From then on, which shows its predecessor that it may exit. Also its `argv0` from the start. */
export const READY_NAME = "quorate-lease";

/** Whether this is a failsafe process, of any version, that can prove the lease of the node in `dataDir`. */
export async function isReadyFailsafe(pid: number, dataDir: string): Promise<boolean> {
  const name = readProcess(pid)?.name;
  return name === READY_NAME && (await argumentsOf(pid)).at(-1) === dataDir;
}

async function argumentsOf(pid: number): Promise<readonly string[]> {
  return (await readArguments(pid))?.filter((arg) => arg !== "") ?? [];
}
