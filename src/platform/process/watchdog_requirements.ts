/** What a host needs for the fencing watchdog, without which a replaced primary can serve stale reads indefinitely. */

import { access, constants, stat } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { HAS_PROC } from "./proc_table.js";

/** Where `spawn` searches if PATH is not set. */
const DEFAULT_PATH = "/usr/bin:/bin";

/** Null if the watchdog can run, and on systems other than Linux, which are only for development. */
export async function checkWatchdogRequirements(path = process.env.PATH ?? DEFAULT_PATH): Promise<Failure | null> {
  if (process.platform !== "linux") return null;
  const unavailable = (reason: string, hint: string) =>
    new Failure("watchdog_unavailable", `could not run the fencing watchdog: ${reason}`, { hint });
  if (!HAS_PROC) return unavailable("/proc is not mounted", "mount /proc");
  // The watchdog runs in the root directory, where a relative entry finds nothing.
  const found = await Promise.all(path.split(delimiter).map((dir) => isExecutable(join("/", dir, "bash"))));
  return found.includes(true) ? null : unavailable(`bash is not in PATH (${path})`, "install the package bash");
}

async function isExecutable(file: string): Promise<boolean> {
  try {
    await access(file, constants.X_OK);
    return (await stat(file)).isFile();
  } catch {
    return false;
  }
}
