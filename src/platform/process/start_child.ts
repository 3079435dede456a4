/**
 * Starts a child process. `spawn` reports a failure in three ways, each of which can end this process:
 * - It throws, as for ENOMEM.
 * - It returns a child without pipes, as for EMFILE.
 * - It returns a child without a PID, as for ENOENT and EAGAIN. In some versions of Node.js, `kill` on that child signals
 *   PID 0, which means the whole process group of the caller.
 */

import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { Failure } from "../../core/failure.js";

export type StartedChild = ChildProcess & { readonly pid: number };

/**
 * Never throws. Returns null if the program could not be started.
 * @param onError receives the reason after this call has returned, and any later error in signaling the child.
 */
export function startChild(
  program: string,
  args: readonly string[],
  options: SpawnOptions,
  onError: (error: Error) => void,
): StartedChild | null {
  try {
    const child = spawn(program, args, options).on("error", onError);
    return child.pid === undefined ? null : (child as StartedChild);
  } catch (error) {
    process.nextTick(onError, error);
    return null;
  }
}

/** For callers that cannot wait for the reason of a failure. @throws if the program could not be started. */
export function requireChild(program: string, args: readonly string[], options: SpawnOptions): StartedChild {
  const child = startChild(program, args, options, () => undefined);
  if (child !== null) return child;
  throw new Failure("START_FAILED", `could not start ${program}`, {
    hint: "check that it exists, and the limits on processes and open files",
  });
}
