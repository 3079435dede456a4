import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { directorySize, RejoinCheck } from "../../../../src/postgres/clone/rejoin_check.js";
import {
  DAMAGED_SUBDIR,
  guardKeptWal,
  listKeptWithParts,
} from "../../../../src/postgres/data_replacement/kept_data.js";
import type { SafeStartOptions } from "../../../../src/postgres/server/start_options.js";
import { tempDir } from "../../../support/temp_dir.js";

// On the real disk, other processes can free as much space as a test uses.
const disk = vi.hoisted(() => ({ bfree: 2 ** 30, bsize: 1 }));
vi.mock("node:fs/promises", async (importOriginal) => ({
  ...(await importOriginal<typeof import("node:fs/promises")>()),
  statfs: async () => disk,
}));

async function addTable(dataDir: string, bytes: number): Promise<void> {
  await writeFile(join(dataDir, "table"), Buffer.alloc(bytes, 1));
  disk.bfree -= bytes;
}

it("sums file sizes under a directory without following symlinks, and stops at the limit", async () => {
  const rootDir = await tempDir();
  await mkdir(join(rootDir, "data/base/1"), { recursive: true });
  await mkdir(join(rootDir, "elsewhere"));
  await writeFile(join(rootDir, "elsewhere/big"), Buffer.alloc(5000));
  await writeFile(join(rootDir, "data/base/1/1259"), Buffer.alloc(300));
  await writeFile(join(rootDir, "data/PG_VERSION"), "15\n");
  await symlink(join(rootDir, "elsewhere"), join(rootDir, "data/pg_wal"));
  expect(await directorySize(join(rootDir, "data"), 1e9)).toBe(303);
  expect(await directorySize(join(rootDir, "data"), 3)).toBeGreaterThanOrEqual(3);
  expect(await directorySize(join(rootDir, "data"), 0)).toBe(0);
  expect(await directorySize(join(rootDir, "nothing"), 1e9)).toBe(0);
});

it("measures the data size again when free disk space has changed, or after an hour", async () => {
  const dataDir = await tempDir();
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const binaries = { binDir: "/nowhere", major: 15, version: "15.1" } as SafeStartOptions["binaries"];
  const measuredBytes = async (check: RejoinCheck, atMs: number) => {
    nowMs = atMs;
    await check.measure();
    return (await check.optionsAt({ timeline: 1n, lsn: 0n })).bytes;
  };
  const [small, huge] = [32 * 2 ** 20, 2 ** 50].map((limitBytes) => new RejoinCheck({ binaries, dataDir }, limitBytes));
  if (small === undefined || huge === undefined) throw new Error("expected two checks");
  expect([await measuredBytes(small, 0), await measuredBytes(huge, 0)]).toEqual([0, 0]);
  await addTable(dataDir, 4 * 2 ** 20);
  expect(await measuredBytes(small, 59_000)).toBe(0);
  expect([await measuredBytes(small, 61_000), await measuredBytes(huge, 61_000)]).toEqual([4 * 2 ** 20, 0]);
  expect(await measuredBytes(huge, 3_600_001)).toBe(4 * 2 ** 20);
});

async function withLinkedWal(): Promise<{ home: string; dataDir: string; kept: string }> {
  const rootDir = await tempDir();
  const dataDir = join(rootDir, "data");
  await mkdir(join(dataDir, "pg_tblspc"), { recursive: true });
  await mkdir(join(rootDir, "wal"));
  await symlink(join(rootDir, "wal"), join(dataDir, "pg_wal"));
  return { home: rootDir, dataDir, kept: join(rootDir, "wal", DAMAGED_SUBDIR) };
}

it("never rewinds a node that keeps damaged WAL in its pg_wal", async () => {
  const { home: rootDir, dataDir, kept } = await withLinkedWal();
  await mkdir(kept);
  await writeFile(join(rootDir, "pg_rewind"), "", { mode: 0o700 });
  const binaries = { binDir: rootDir, major: 15, version: "15.1" } as SafeStartOptions["binaries"];
  const { noRewind } = await new RejoinCheck({ binaries, dataDir }, 1).optionsAt({ timeline: 1n, lsn: 0n });
  expect(noRewind).toContain(DAMAGED_SUBDIR);
  const rewind = vi.fn(async () => undefined);
  await expect(guardKeptWal(dataDir, rewind)).rejects.toThrow(DAMAGED_SUBDIR);
  expect(rewind).not.toHaveBeenCalled();
  expect(await listKeptWithParts(dataDir, "damaged")).toEqual([kept]);
});

it("removes the damaged WAL that a rewind copied from its source, even if the rewind fails", async () => {
  const { dataDir, kept } = await withLinkedWal();
  await guardKeptWal(dataDir, () => mkdir(kept));
  expect(await listKeptWithParts(dataDir, "damaged")).toEqual([]);
  const failure = new Error("the source is gone");
  await expect(guardKeptWal(dataDir, () => mkdir(kept).then(() => Promise.reject(failure)))).rejects.toBe(failure);
  expect(await listKeptWithParts(dataDir, "damaged")).toEqual([]);
});

it("waits longer after a slow size measurement", async () => {
  const dataDir = await tempDir();
  let [nowMs, tookMs] = [0, 0];
  const clock = vi.spyOn(performance, "now").mockImplementation(() => {
    nowMs += tookMs;
    return nowMs;
  });
  onTestFinished(() => clock.mockRestore());
  const binaries = { binDir: "/nowhere", major: 15, version: "15.1" } as SafeStartOptions["binaries"];
  const check = new RejoinCheck({ binaries, dataDir }, 32 * 2 ** 20);
  const measuredBytes = async (atMs: number) => {
    nowMs = atMs;
    await check.measure();
    return (await check.optionsAt({ timeline: 1n, lsn: 0n })).bytes;
  };
  tookMs = 1_000;
  expect(await measuredBytes(0)).toBe(0);
  await addTable(dataDir, 4 * 2 ** 20);
  expect(await measuredBytes(190_000)).toBe(0);
  expect(await measuredBytes(210_000)).toBe(4 * 2 ** 20);
});
