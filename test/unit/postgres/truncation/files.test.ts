import { mkdir, mkdtemp, readdir, rm, symlink, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { removeDerivedFiles } from "../../../../src/postgres/truncation/derived_files.js";
import { keptTailPath, listKeptTails } from "../../../../src/postgres/truncation/kept_tails.js";
import type { CheckContext } from "../../../../src/postgres/truncation/obstacle.js";
import { TailEffects } from "../../../../src/postgres/truncation/tail_effects.js";
import { transactionObstacle } from "../../../../src/postgres/truncation/transaction_files.js";

async function dataDirWith(files: Record<string, string | Buffer>): Promise<string> {
  const dataDir = await mkdtemp(join(tmpdir(), "quorate-truncation-"));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const always = ["pg_replslot", "pg_commit_ts", "pg_multixact/offsets", "pg_twophase"];
  for (const path of [...always, ...Object.keys(files).map(dirname)])
    await mkdir(join(dataDir, path), { recursive: true });
  for (const [path, content] of Object.entries(files)) await writeFile(join(dataDir, path), content);
  return dataDir;
}

test.each([
  ["pg_logical/snapshots", "0-FF8.snap", "1-100.snap"],
  ["pg_logical/mappings", "map-5-4eb-1_F8-2e0-2e1", "map-5-4eb-1_108-2e0-2e1"],
  [
    "pg_wal/summaries",
    "0000000100000000000000280000000100000100.summary",
    "0000000100000000000000280000000100000108.summary",
  ],
])("only the files in %s that describe the tail are removed", async (directory, before, after) => {
  const dataDir = await dataDirWith({ [`${directory}/${before}`]: "", [`${directory}/${after}`]: "" });
  await removeDerivedFiles(dataDir, 0x1_0000_0100n);
  expect(await readdir(join(dataDir, directory))).toEqual([before]);
});

test.each([
  ["is the newest status", 0b1001, "status_written"],
  ["precedes a commit", 0b0110, undefined],
])("an abort after a wraparound that %s", async (_, statuses, code) => {
  const dataDir = await dataDirWith({
    "pg_xact/0FFF": Buffer.alloc(2 ** 18, 0x55),
    "pg_xact/0000": Buffer.from([0, statuses]),
  });
  const context = { dataDir, major: 18, control: { checkpointNextXid: 2 ** 32 - 9 } } as CheckContext;
  expect((await transactionObstacle(context, new TailEffects(context)))?.code).toBe(code);
});

test("kept tails are listed newest first, without links and other directories", async () => {
  const dataDir = await dataDirWith({ "pg_wal/diverged-1-abcdef/segment": "" });
  const pathOf = (lsn: number) => keptTailPath(dataDir, { timeline: 1n, lsn: BigInt(lsn) });
  for (const seconds of [1, 2]) {
    await mkdir(pathOf(seconds));
    await utimes(pathOf(seconds), seconds, seconds);
  }
  await symlink(pathOf(1), pathOf(3));
  expect(await listKeptTails(dataDir)).toEqual([2, 1].map((n) => ({ path: pathOf(n), keptAtMs: n * 1000 })));
});
