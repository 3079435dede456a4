import { readFile } from "node:fs/promises";
import { rounded } from "./statistics.js";

/** Linux reports CPU time in units of 10 ms, regardless of the kernel's tick rate. */
const TICKS_PER_SECOND = 100;

/** User and system CPU time, excluding exited children. */
export async function cpuSeconds(pid: number): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, "latin1");
  // Field 2 is the command in parentheses and may contain spaces. User time is field 14, system time field 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** PSS divides shared memory among the processes that map it. */
export async function memory(pid: number): Promise<{ readonly pss_mb: number; readonly rss_mb: number }> {
  const text = await readFile(`/proc/${pid}/smaps_rollup`, "latin1");
  const megabytes = (name: string) => {
    const kilobytes = new RegExp(`^${name}:\\s+(\\d+) kB`, "m").exec(text)?.[1];
    return rounded(Number(kilobytes) / 1024, 1);
  };
  return { pss_mb: megabytes("Pss"), rss_mb: megabytes("Rss") };
}
