import { readdir, readlink, realpath } from "node:fs/promises";

/** Counts the descriptors that a process has open for a file or directory. Linux only. */
export async function descriptorsOf(pid: number | "self", path: string): Promise<number> {
  const wanted = await realpath(path);
  const numbers = await readdir(`/proc/${pid}/fd`);
  // A descriptor may be closed after it was listed.
  const targets = await Promise.all(numbers.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => null)));
  return targets.filter((target) => target === wanted).length;
}
