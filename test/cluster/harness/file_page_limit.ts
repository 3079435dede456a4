/** Leaves a cgroup little memory for file pages, and few reads per second to bring them back. Needs cgroup v1. */
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hasCode } from "../../../src/platform/errors.js";
import { Periodic } from "../../../src/platform/periodic.js";

const [MEMORY, BLKIO] = ["/sys/fs/cgroup/memory", "/sys/fs/cgroup/blkio"];
const FILE_PAGES_BYTES = 20 * 1024 * 1024;
const ADJUST_INTERVAL_MS = 100;
const READS_PER_SECOND = 3000;

export function canLimitMemory(): boolean {
  return existsSync(join(MEMORY, "memory.limit_in_bytes")) && existsSync(BLKIO);
}

/** The directories of a cgroup in the two controllers. */
export function cgroupDirectories(name: string): readonly [memory: string, blkio: string] {
  return [join(MEMORY, name), join(BLKIO, name)];
}

export class FilePageLimit {
  readonly #memory: string;
  readonly #blkio: string;
  readonly #usualLimit: string;
  #failure: unknown = null;
  readonly #adjustments = new Periodic(() => this.#limit(`${this.#unreclaimableBytes() + FILE_PAGES_BYTES}`), {
    intervalMs: ADJUST_INTERVAL_MS,
    // The kernel refuses a lower limit if it cannot reclaim enough at once.
    onError: (error) => (this.#failure ??= hasCode(error, "EBUSY") ? null : error),
  });

  /** @param disk a path on the disk that is throttled. */
  constructor(
    cgroup: string,
    private readonly disk: string,
  ) {
    [this.#memory, this.#blkio] = cgroupDirectories(cgroup);
    this.#usualLimit = this.#read("memory.limit_in_bytes");
  }

  begin(): void {
    // The limit follows the processes' own use. One that outruns it waits for the next adjustment, and is not killed.
    writeFileSync(join(this.#memory, "memory.oom_control"), "1");
    this.#throttle(READS_PER_SECOND);
    this.#adjustments.start();
  }

  async end(): Promise<void> {
    await this.#adjustments.stop();
    this.#limit(this.#usualLimit);
    this.#throttle(0);
    if (this.#failure !== null) throw this.#failure;
  }

  majorPageFaults(): number {
    return this.#total("pgmajfault");
  }

  #limit(bytes: string): void {
    writeFileSync(join(this.#memory, "memory.limit_in_bytes"), bytes);
  }

  #throttle(reads: number): void {
    const { dev } = statSync(this.disk);
    writeFileSync(join(this.#blkio, "blkio.throttle.read_iops_device"), `${(dev >> 8) & 0xfff}:${dev & 0xff} ${reads}`);
  }

  #unreclaimableBytes(): number {
    const kernel = Number(this.#read("memory.kmem.usage_in_bytes"));
    return this.#total("rss") + this.#total("shmem") + this.#total("unevictable") + kernel;
  }

  /** Includes the cgroups below, which systemd creates in a container. */
  #total(name: string): number {
    return Number(new RegExp(`^total_${name} (\\d+)`, "m").exec(this.#read("memory.stat"))?.[1]);
  }

  #read(file: string): string {
    return readFileSync(join(this.#memory, file), "utf8");
  }
}
