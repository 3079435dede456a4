/** Copies of a running primary's data directory, as a crash would leave it. */
import { mkdir, open, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { Lsn } from "../../../../src/core/wal/lsn.js";
import type { Position } from "../../../../src/core/wal/position.js";
import { hasCode } from "../../../../src/platform/errors.js";
import { listByDataDir } from "../../../../src/platform/process/proc_table.js";
import { crc32c } from "../../../../src/postgres/data_directory/crc32c.js";
import { segmentName } from "../../../../src/postgres/data_directory/segment_name.js";
import { findRecoveryEnd } from "../../../../src/postgres/data_directory/wal_end.js";
import { checkTail } from "../../../../src/postgres/truncation/check.js";
import type { CheckOptions } from "../../../../src/postgres/truncation/obstacle.js";
import { truncateTail } from "../../../../src/postgres/truncation/truncate.js";
import { traitsOf } from "../../../../src/postgres/versions.js";
import { copyDirectory } from "../../../cluster/server_harness/initdb_template.js";
import { binaries, Instance, testUser } from "../../../cluster/server_harness/instance.js";

export const SEGMENT = 2n ** 20n;

export const segmentAt = (lsn: Lsn): string => segmentName({ timeline: 2n, number: lsn / SEGMENT }, SEGMENT);

export async function walEnd(dataDir: string): Promise<Lsn> {
  const end = await findRecoveryEnd(dataDir);
  if (end === null) throw new Error(`no WAL in ${dataDir}`);
  return end.lsn;
}

async function signalAll(dataDir: string, signal: NodeJS.Signals): Promise<void> {
  for (const { pid } of await listByDataDir(dataDir)) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if (!hasCode(error, "ESRCH")) throw error;
    }
  }
}

export class CrashImage {
  private constructor(
    readonly instance: Instance,
    readonly branch: Position,
    readonly end: Lsn,
  ) {}

  static async of({ dataDir }: Instance, lsn: Lsn): Promise<CrashImage> {
    const copy = await Instance.empty(binaries);
    onTestFinished(() => copy.destroy());
    await signalAll(dataDir, "SIGSTOP");
    try {
      await copyDirectory(dataDir, copy.dataDir);
    } finally {
      await signalAll(dataDir, "SIGCONT");
      await rm(join(copy.dataDir, "postmaster.pid"), { force: true });
    }
    return new CrashImage(copy, { timeline: 2n, lsn }, await walEnd(copy.dataDir));
  }

  get dataDir(): string {
    return this.instance.dataDir;
  }

  path(...parts: string[]): string {
    return join(this.dataDir, ...parts);
  }

  check(overrides: Partial<CheckOptions> = {}) {
    const { dataDir, branch, end } = this;
    return checkTail({
      dataDir,
      major: binaries.major,
      branch,
      end,
      signal: AbortSignal.timeout(60_000),
      ...overrides,
    });
  }

  async code(overrides: Partial<CheckOptions> = {}): Promise<string | null> {
    return (await this.check(overrides))?.code ?? null;
  }

  truncate(end = this.end): Promise<string> {
    return truncateTail({ dataDir: this.dataDir, user: testUser, branch: this.branch, end });
  }

  /** Checks while one file is changed. */
  async codeWith(file: string, change: (bytes: Buffer) => Buffer | Promise<Buffer>, overrides = {}) {
    const original = await readFile(this.path(file));
    await writeFile(this.path(file), await change(Buffer.from(original)));
    return this.code(overrides).finally(() => writeFile(this.path(file), original));
  }

  codeWithControl(offset: number, value: number) {
    const { crc } = traitsOf(binaries.major).control;
    return this.codeWith("global/pg_control", (bytes) => {
      bytes.writeUInt32LE(value, offset);
      bytes.writeUInt32LE(crc32c(bytes.subarray(0, crc)), crc);
      return bytes;
    });
  }

  /** Returns a function that restores the current contents of these directories. */
  async save(...directories: string[]): Promise<() => Promise<void>> {
    const saved = (directory: string) => join(this.instance.root, directory);
    for (const directory of directories) {
      await mkdir(saved(directory));
      await copyDirectory(this.path(directory), saved(directory));
    }
    return async () => {
      for (const directory of directories) {
        await rm(this.path(directory), { recursive: true });
        await copyDirectory(saved(directory), this.path(directory));
      }
    };
  }

  /** Truncates, but stops at an fsync, which follows every change. Returns false if there were fewer. */
  async truncateUntilSync(count: number): Promise<boolean> {
    const handle = await open(this.dataDir);
    const prototype: { sync(): Promise<void> } = Object.getPrototypeOf(handle);
    await handle.close();
    const { sync } = prototype;
    const interruption = new Error("interrupted");
    let calls = 0;
    prototype.sync = () => (++calls === count ? Promise.reject(interruption) : Promise.resolve());
    try {
      await this.truncate();
      return false;
    } catch (error) {
      if (error !== interruption) throw error;
      return true;
    } finally {
      prototype.sync = sync;
    }
  }
}
