import { stat, utimes } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";

/** Longer than the timestamp granularity of file systems that report a birth time. */
const TICK_MS = 20;

/**
 * Returns an ID that distinguishes a directory from a copy of it. The ID survives a rename and attaching the disk to
 * another host. Undefined if the file system does not report a birth time.
 */
export async function directoryIdentity(directory: string): Promise<string | undefined> {
  let stats = await stat(directory, { bigint: true });
  if (stats.birthtimeNs === stats.ctimeNs) {
    // Either the directory is new, or Node.js substitutes ctime for the birth time. In that case the two stay equal
    // after a change.
    await setTimeout(TICK_MS);
    await utimes(directory, new Date(), new Date());
    stats = await stat(directory, { bigint: true });
  }
  const { ino, birthtimeNs, ctimeNs } = stats;
  return birthtimeNs === 0n || birthtimeNs === ctimeNs ? undefined : `${ino}.${birthtimeNs}`;
}
