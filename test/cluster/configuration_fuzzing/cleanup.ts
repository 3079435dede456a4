/** Cleanup functions for resources that would outlive this process. */
const cleanups = new Set<() => Promise<void>>();
let interrupted = false;

/**
 * Registers the cleanup of a resource that is about to start. @returns a function that runs the cleanup once.
 * @throws {Error} after an interrupt, so that nothing new starts.
 */
export function registerCleanup(cleanUp: () => Promise<void>): () => Promise<void> {
  if (interrupted) throw new Error("interrupted");
  let running: Promise<void> | null = null;
  cleanups.add(cleanUp);
  return () => {
    running ??= cleanUp().finally(() => cleanups.delete(cleanUp));
    return running;
  };
}

/** Cleans up after an interrupt. Runs everything twice, because work in progress may still create files. */
export async function runAllCleanups(): Promise<void> {
  interrupted = true;
  const pending = [...cleanups];
  for (const _ of ["first", "again"]) await Promise.allSettled(pending.map((cleanUp) => cleanUp()));
}
