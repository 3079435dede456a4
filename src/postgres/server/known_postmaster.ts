/**
 * The postmaster that this process last started or adopted, by data directory. Fencing begins with this process and its
 * children: they are found in /proc alone, whereas any access to the data directory can fail or hang with its disk.
 */
import { resolve } from "node:path";
import type { ProcessId } from "../../platform/proc_table.js";

const postmasters = new Map<string, ProcessId>();

export function rememberPostmaster(dataDir: string, postmaster: ProcessId): void {
  // Without a start time, a later process with the same pid would be killed in its place.
  if (postmaster.startTicks !== null) postmasters.set(resolve(dataDir), postmaster);
}

/** The process may have exited since. */
export function knownPostmaster(dataDir: string): ProcessId | undefined {
  return postmasters.get(resolve(dataDir));
}
