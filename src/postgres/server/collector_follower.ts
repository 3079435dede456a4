/** Reads what the logging collector appends to its files, across rotation, truncation and restarts of the server. */
import { stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { listDirectory } from "../../platform/exists.js";
import { currentLogFile, readLogPart } from "./collector_log.js";
import { logSize } from "./log_files.js";

const NEWLINE = 0x0a;
/** While the output is blocked, rotations beyond this number drop the oldest file. */
const FILES_MAX = 100;

export class CollectorFollower {
  /** The files with unread lines, oldest first. The last one is the current file. */
  private readonly files: { readonly path: string; offset: number }[] = [];
  /** The file sizes as of the last rotation. PostgreSQL appends to a file whose name recurs, unless it truncates it. */
  private sizes = new Map<string, number>();
  private readonly startedUnixMs = Date.now();

  constructor(private readonly dataDir: string) {}

  /** Checks for a rotation. @param fromEnd skips the existing lines of the current file. */
  async poll(fromEnd = false): Promise<void> {
    const path = (await currentLogFile(this.dataDir))?.path;
    if (path === undefined || path === this.files.at(-1)?.path) return;
    this.files.push({ path, offset: fromEnd ? await logSize(path) : await this.firstNewByte(path) });
    if (this.files.length > FILES_MAX) this.files.shift();
    this.sizes = await fileSizes(dirname(path));
  }

  /** Passes new bytes to `consume`, which returns how many it used. Returns whether more may be waiting. */
  async read(length: number, consume: (bytes: Buffer) => number): Promise<boolean> {
    const [file] = this.files;
    if (file === undefined) return false;
    const bytes = await readLogPart(file.path, length, (size) => {
      if (size < file.offset) file.offset = 0;
      return file.offset;
    });
    file.offset += consume(bytes);
    if (bytes.length > 0) return true;
    if (this.files.length === 1) return false;
    // The collector closed this file before it announced the next one.
    this.files.shift();
    return true;
  }

  private async firstNewByte(path: string): Promise<number> {
    const before = this.sizes.get(path);
    if (before === undefined) {
      // In a directory that was not in use before, only the creation time shows that a file has old lines.
      const { birthtimeMs = 0, size = 0 } = (await stat(path).catch(() => null)) ?? {};
      return birthtimeMs > 0 && birthtimeMs < this.startedUnixMs - 1_000 ? size : 0;
    }
    // If no line ends at the old size, the file was truncated.
    return (await readLogPart(path, 1, () => before - 1))[0] === NEWLINE ? before : 0;
  }
}

async function fileSizes(directory: string): Promise<Map<string, number>> {
  const sizes = new Map<string, number>();
  const names = await listDirectory(directory);
  for (const name of names) sizes.set(join(directory, name), await logSize(join(directory, name)));
  return sizes;
}
