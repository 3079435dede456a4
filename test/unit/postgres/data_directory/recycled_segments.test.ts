import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { renameRecycled } from "../../../../src/postgres/data_directory/recycled_segments.js";
import { tempDir } from "../../../support/temp_dir.js";

const SEGMENT_BYTES = 1n << 24n;

/** Creates a pg_wal with these files. Each file contains its original name. */
async function walOf(names: readonly string[], ready: readonly string[] = []) {
  const dataDir = await tempDir();
  const wal = join(dataDir, "pg_wal");
  await mkdir(join(wal, "archive_status"), { recursive: true });
  for (const name of names) await writeFile(join(wal, name), name);
  for (const name of ready) await writeFile(join(wal, "archive_status", `${name}.ready`), "");
  const listFiles = async () => {
    const files = (await readdir(wal)).filter((name) => name !== "archive_status").sort();
    return Promise.all(files.map(async (name) => [name, await readFile(join(wal, name), "utf8")]));
  };
  return { dataDir, listFiles };
}

it("renames segments past the end of WAL in order, except newer timelines and unarchived ones", async () => {
  const { dataDir, listFiles } = await walOf(
    [
      ...["000000030000000000000007", "000000030000000000000008", "00000003000000000000000A"],
      ...["00000002000000000000000B", "00000003000000000000000C", "000000090000000000000009", "00000003.history"],
    ],
    ["00000003000000000000000C"],
  );
  const end = 8n * SEGMENT_BYTES - 100n;
  expect(await renameRecycled({ dataDir, term: 5n, end, segmentBytes: SEGMENT_BYTES })).toBe(3);
  expect(await listFiles()).toEqual([
    ["00000003.history", "00000003.history"],
    ["000000030000000000000007", "000000030000000000000007"],
    ["00000003000000000000000C", "00000003000000000000000C"],
    ["000000050000000000000008", "000000030000000000000008"],
    ["000000050000000000000009", "00000003000000000000000A"],
    ["00000005000000000000000A", "00000002000000000000000B"],
    ["000000090000000000000009", "000000090000000000000009"],
  ]);
});

it("keeps the first segment of the new timeline if the WAL ends at a segment boundary", async () => {
  const { dataDir, listFiles } = await walOf([
    "0000000300000001000000FE",
    "0000000300000001000000FF",
    "000000030000000200000000",
  ]);
  const end = (1n << 32n) + 0xffn * SEGMENT_BYTES;
  expect(await renameRecycled({ dataDir, term: 4n, end, segmentBytes: SEGMENT_BYTES })).toBe(1);
  expect((await listFiles()).map(([name]) => name)).toEqual([
    "0000000300000001000000FE",
    "0000000300000001000000FF",
    "000000040000000200000000",
  ]);
});
