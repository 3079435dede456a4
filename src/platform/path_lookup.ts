/** Guards the system calls that Node.js makes on the event loop, although they resolve a path: `connect` and `spawn`. */
import { access } from "node:fs/promises";

/** By path, so that a hung file system occupies only one thread of the pool. */
const lookups = new Map<string, Promise<unknown>>();

/**
 * Resolves the path and checks a permission in the thread pool. Never rejects, since the guarded call reports any error
 * itself, and stays pending while the file system hangs.
 * @param mode as for `access`.
 */
export function untilPathResponds(path: string, mode: number): Promise<unknown> {
  return lookups.getOrInsertComputed(path, () =>
    Promise.allSettled([access(path, mode)]).then(() => lookups.delete(path)),
  );
}
