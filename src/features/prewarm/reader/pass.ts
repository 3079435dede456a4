/** Reads the hot pages into the kernel's cache once. Those of the previous pass are only sampled. */
import { closeSync, constants, openSync } from "node:fs";
import { errorMessage, hasCode } from "../../../platform/errors.js";
import type { PassOptions, Progress } from "./messages.js";
import { CHUNK_BLOCKS, chunkCount, type HotFile, indexAt, maskAt, without } from "./page_list.js";
import { countBits, countBlocks, longestGap, planReads, runsOf, withGaps } from "./plan.js";
import type { ThrottledReader } from "./throttle.js";

/** Up to 128 samples per GB, which detect an eviction of 2% nine times out of ten. */
const CHUNKS_PER_SAMPLE = 32;

interface Task {
  readonly file: HotFile;
  /** What the previous pass read, and what has been added since. */
  readonly known: HotFile | undefined;
  readonly added: HotFile;
}

export class Pass {
  private readonly tasks: readonly Task[];
  private readonly hotBlocks: number;
  private readonly plannedBlocks: number;
  private missingBlocks: number;

  constructor(
    { current, previous }: Readonly<Record<"current" | "previous", readonly HotFile[]>>,
    private readonly options: PassOptions,
    private readonly reader: Pick<ThrottledReader, "read" | "diskBytes">,
  ) {
    const files = planReads(current, options.memoryBytes / options.blockBytes);
    const before = planReads(previous, options.previousMemoryBytes / options.blockBytes);
    const byPath = new Map(before.map((file) => [file.path, file]));
    this.tasks = files.map((file) => {
      const known = byPath.get(file.path);
      return { file, known, added: known === undefined ? file : without(file, known) };
    });
    this.hotBlocks = countBlocks(current);
    this.plannedBlocks = countBlocks(files);
    this.missingBlocks = countBlocks(this.tasks.map(({ added }) => added));
  }

  progress(): Progress {
    const { blockBytes } = this.options;
    const { user, system } = process.cpuUsage();
    return {
      hotBytes: this.hotBlocks * blockBytes,
      plannedBytes: this.plannedBlocks * blockBytes,
      cachedBytes: (this.plannedBlocks - this.missingBlocks) * blockBytes,
      diskBytes: this.reader.diskBytes,
      cpuMs: (user + system) / 1000,
    };
  }

  async run(): Promise<void> {
    // All samples come first, so that the progress shows the whole effect of an eviction.
    const missing: HotFile[] = [];
    for (const { file, known, added } of this.tasks) {
      const isEvicted = known !== undefined && (await withFile(known, (fd) => this.isEvicted(fd, known)));
      missing.push(isEvicted ? file : added);
    }
    this.missingBlocks = countBlocks(missing);
    const gap = longestGap(missing, this.options.memoryBytes / this.options.blockBytes - this.plannedBlocks);
    for (const file of missing.filter((each) => chunkCount(each) > 0))
      if ((await withFile(file, (fd) => this.readAll(fd, file, gap))) === null)
        this.missingBlocks -= countBlocks([file]);
  }

  private async isEvicted(fd: number, file: HotFile): Promise<boolean> {
    const { diskBytes } = this.reader;
    for (let n = 0; n < chunkCount(file) && this.reader.diskBytes === diskBytes; n += CHUNKS_PER_SAMPLE) {
      const i = Math.floor(Math.random() * chunkCount(file));
      const runs = runsOf(maskAt(file, i));
      const run = runs[Math.floor(Math.random() * runs.length)];
      if (run !== undefined)
        await this.read(fd, indexAt(file, i), run.first + Math.floor(Math.random() * run.count), 1);
    }
    return this.reader.diskBytes > diskBytes;
  }

  /** Reads backward. Ascending reads would start the kernel's readahead, which fills the cache with cold pages. */
  private async readAll(fd: number, file: HotFile, gap: number): Promise<void> {
    for (let i = chunkCount(file) - 1; i >= 0; i--) {
      const mask = maskAt(file, i);
      for (const { first, count } of runsOf(withGaps(mask, gap))) await this.read(fd, indexAt(file, i), first, count);
      this.missingBlocks -= countBits(mask);
    }
  }

  private read(fd: number, chunk: number, first: number, count: number): Promise<void> {
    const { blockBytes } = this.options;
    return this.reader.read(fd, (chunk * CHUNK_BLOCKS + first) * blockBytes, count * blockBytes);
  }
}

/** @returns null if the relation is unlogged, dropped, or not replayed yet. */
async function withFile<T>({ path }: HotFile, use: (fd: number) => Promise<T>): Promise<T | null> {
  try {
    const fd = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    return await use(fd).finally(() => closeSync(fd));
  } catch (cause) {
    if (hasCode(cause, "ENOENT")) return null;
    throw new Error(`could not read ${path}: ${errorMessage(cause)}`, { cause });
  }
}
