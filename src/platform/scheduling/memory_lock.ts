/** Keeps the kernel from evicting program code when memory is short: design/detection.md#overload */
import { existsSync, readFileSync } from "node:fs";
import { errorMessage } from "../errors.js";

/** In the installation. Absent from the npm archive, and from a checkout that was built without a C compiler. */
export const MEMORY_LOCK_ADDON = "dist/memory_lock.node";

const loaded: { exports: unknown } = { exports: {} };

/** Needs root, or a sufficient RLIMIT_MEMLOCK. @returns why nothing is locked, or null. */
export function lockProgramCode(addon: string): string | null {
  if (!existsSync(addon)) return `${addon} is not installed`;
  try {
    process.dlopen(loaded, addon);
  } catch (error) {
    return errorMessage(error);
  }
  const isLocked = /^VmLck:\s*[1-9]/m.test(readFileSync("/proc/self/status", "utf8"));
  return isLocked ? null : "the limit on locked memory (ulimit -l) is too low";
}

/** Returns the free pages of the C library's heap to the kernel. Does nothing unless the addon has been loaded. */
export function releaseFreeMemory(): void {
  if (typeof loaded.exports === "function") loaded.exports();
}
