import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { DAMAGED_PART, guardKeptWal, keptDirectories } from "../../../src/postgres/clone/damaged_data.js";
import { bytesBelow, RejoinCheck } from "../../../src/postgres/clone/rejoin_check.js";
import type { SafeStartOptions } from "../../../src/postgres/server/start_options.js";
import { tempDir } from "../../temp_dir.js";

it("sums file sizes under a directory without following symlinks, and stops at the limit", async () => {
  const home = await tempDir();
  await mkdir(join(home, "data/base/1"), { recursive: true });
  await mkdir(join(home, "elsewhere"));
  await writeFile(join(home, "elsewhere/big"), Buffer.alloc(5000));
  await writeFile(join(home, "data/base/1/1259"), Buffer.alloc(300));
  await writeFile(join(home, "data/PG_VERSION"), "15\n");
  await symlink(join(home, "elsewhere"), join(home, "data/pg_wal"));
  expect(await bytesBelow(join(home, "data"), 1e9)).toBe(303);
  expect(await bytesBelow(join(home, "data"), 3)).toBeGreaterThanOrEqual(3);
  expect(await bytesBelow(join(home, "data"), 0)).toBe(0);
  expect(await bytesBelow(join(home, "nothing"), 1e9)).toBe(0);
});

it("measures the data size again when free disk space has changed, or after an hour", async () => {
  const dataDir = await tempDir();
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const binaries = { binDir: "/nowhere", major: 15, version: "15.1" } as SafeStartOptions["binaries"];
  const bytesSeen = async (check: RejoinCheck, atMs: number) => {
    nowMs = atMs;
    await check.count();
    return (await check.at({ timeline: 1n, lsn: 0n })).bytes;
  };
  const [little, huge] = [32 * 2 ** 20, 2 ** 50].map((enough) => new RejoinCheck({ binaries, dataDir }, enough));
  if (little === undefined || huge === undefined) throw new Error("expected two checks");
  expect([await bytesSeen(little, 0), await bytesSeen(huge, 0)]).toEqual([0, 0]);
  await writeFile(join(dataDir, "table"), Buffer.alloc(4 * 2 ** 20, 1));
  expect(await bytesSeen(little, 59_000)).toBe(0);
  expect([await bytesSeen(little, 61_000), await bytesSeen(huge, 61_000)]).toEqual([4 * 2 ** 20, 0]);
  expect(await bytesSeen(huge, 3_600_001)).toBe(4 * 2 ** 20);
});

async function withLinkedWal(): Promise<{ home: string; dataDir: string; kept: string }> {
  const home = await tempDir();
  const dataDir = join(home, "data");
  await mkdir(join(dataDir, "pg_tblspc"), { recursive: true });
  await mkdir(join(home, "wal"));
  await symlink(join(home, "wal"), join(dataDir, "pg_wal"));
  return { home, dataDir, kept: join(home, "wal", DAMAGED_PART) };
}

it("never rewinds a node that keeps damaged WAL in its pg_wal", async () => {
  const { home, dataDir, kept } = await withLinkedWal();
  await mkdir(kept);
  await writeFile(join(home, "pg_rewind"), "", { mode: 0o700 });
  const binaries = { binDir: home, major: 15, version: "15.1" } as SafeStartOptions["binaries"];
  const { noRewind } = await new RejoinCheck({ binaries, dataDir }, 1).at({ timeline: 1n, lsn: 0n });
  expect(noRewind).toContain(DAMAGED_PART);
  const rewind = vi.fn(async () => undefined);
  await expect(guardKeptWal(dataDir, rewind)).rejects.toThrow(DAMAGED_PART);
  expect(rewind).not.toHaveBeenCalled();
  expect(await keptDirectories(dataDir)).toEqual([kept]);
});

it("removes the damaged WAL that a rewind copied from its source, even if the rewind fails", async () => {
  const { dataDir, kept } = await withLinkedWal();
  await guardKeptWal(dataDir, () => mkdir(kept));
  expect(await keptDirectories(dataDir)).toEqual([]);
  const failure = new Error("the source is gone");
  await expect(guardKeptWal(dataDir, () => mkdir(kept).then(() => Promise.reject(failure)))).rejects.toBe(failure);
  expect(await keptDirectories(dataDir)).toEqual([]);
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
  const bytesSeen = async (atMs: number) => {
    nowMs = atMs;
    await check.count();
    return (await check.at({ timeline: 1n, lsn: 0n })).bytes;
  };
  tookMs = 1_000;
  expect(await bytesSeen(0)).toBe(0);
  await writeFile(join(dataDir, "table"), Buffer.alloc(4 * 2 ** 20, 1));
  expect(await bytesSeen(190_000)).toBe(0);
  expect(await bytesSeen(210_000)).toBe(4 * 2 ** 20);
});
