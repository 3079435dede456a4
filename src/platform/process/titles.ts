/**
 * Reads the command lines of other processes. The read takes the memory lock of that process, so it lasts for as long as
 * a starved or hung holder keeps the lock, whatever the priority of the reader.
 */
import { closeSync, openSync, read } from "node:fs";
import { promisify } from "node:util";

const readPart = promisify(read);
const PART_BYTES = 4000;
/** For each reader of many processes. */
const CONCURRENT_READS_MAX = 4;

/** A process that blocks reads occupies one thread of the pool, however many callers ask for it. */
const reads = new Map<number, Promise<string[] | null>>();

/** Returns null if the process has exited or there is no /proc. Never rejects. */
export function readArguments(pid: number): Promise<string[] | null> {
  return reads.getOrInsertComputed(pid, () =>
    readCommandLine(pid)
      .then(
        (text) => text.split("\0"),
        () => null,
      )
      .finally(() => reads.delete(pid)),
  );
}

/** Opening and closing take no lock. `readFile` would need four round trips through the pool instead of one. */
async function readCommandLine(pid: number): Promise<string> {
  const file = openSync(`/proc/${pid}/cmdline`, "r");
  try {
    const part = Buffer.allocUnsafe(PART_BYTES);
    for (let text = ""; ;) {
      const { bytesRead } = await readPart(file, part, 0, PART_BYTES, null);
      text += part.toString("latin1", 0, bytesRead);
      if (bytesRead < PART_BYTES) return text;
    }
  } finally {
    closeSync(file);
  }
}

/** Returns the process title as shown by `ps`, or null if the process has exited. */
export async function readTitle(pid: number): Promise<string | null> {
  return (await readArguments(pid))?.join(" ").trim() ?? null;
}

/** For periodic probes, which must not wait. Each sample shows the titles that were read since an earlier one. */
export class TitleSampler {
  private titles = new Map<number, string | null>();
  private queue = new Set<number>();
  private readonly reading = new Set<number>();

  /** The result lacks the processes whose title has not been read yet, and has null for those that have exited. */
  sample(pids: readonly number[]): ReadonlyMap<number, string | null> {
    const wanted = new Set(pids);
    this.titles = new Map(this.titles.entries().filter(([pid]) => wanted.has(pid)));
    // Those that still wait keep their turn.
    this.queue = new Set([...this.queue, ...pids].filter((pid) => wanted.has(pid) && !this.reading.has(pid)));
    this.readNext();
    return this.titles;
  }

  private readNext(): void {
    for (const pid of this.queue) {
      if (this.reading.size >= CONCURRENT_READS_MAX) return;
      this.queue.delete(pid);
      this.reading.add(pid);
      void readTitle(pid).then((title) => {
        this.titles.set(pid, title);
        this.reading.delete(pid);
        this.readNext();
      });
    }
  }
}
