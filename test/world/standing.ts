/** Cleanup functions for resources that would outlive this process. */
const all = new Set<() => Promise<void>>();
let over = false;

/**
 * Registers the cleanup of a resource that is about to start. @returns a function that runs the cleanup once.
 * @throws {Error} after an interrupt, so that nothing new starts.
 */
export function standing(end: () => Promise<void>): () => Promise<void> {
  if (over) throw new Error("interrupted");
  let ended: Promise<void> | null = null;
  all.add(end);
  return () => {
    ended ??= end().finally(() => all.delete(end));
    return ended;
  };
}

/** Cleans up after an interrupt. Runs everything twice, because work in progress may still create files. */
export async function endStanding(): Promise<void> {
  over = true;
  const ends = [...all];
  for (const _ of ["first", "again"]) await Promise.allSettled(ends.map((end) => end()));
}
