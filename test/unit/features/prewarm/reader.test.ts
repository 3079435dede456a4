import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import fc from "fast-check";
import { expect, test } from "vitest";
import { parseList } from "../../../../src/features/prewarm/reader/page_list.js";
import { Pass } from "../../../../src/features/prewarm/reader/pass.js";
import { runsOf, withGaps } from "../../../../src/features/prewarm/reader/plan.js";
import { readCostMs } from "../../../../src/features/prewarm/reader/throttle.js";
import { tempDir } from "../../../support/temp_dir.js";

const LAYOUT = { dataDir: "/data", versionDir: "PG_17_1", blockBytes: 1 };
const TABLE = "1663 5 100 0 0";

function line(file: string, ...masks: number[]): string {
  const words = Int32Array.from(masks.flatMap((mask, index) => [index, mask]));
  return `${file} ${Buffer.from(words.buffer).swap32().toString("base64")}\n`;
}

async function passOptions() {
  const dataDir = await tempDir();
  await mkdir(join(dataDir, "base/5"), { recursive: true });
  await writeFile(join(dataDir, "base/5/100"), "pages");
  await symlink("100", join(dataDir, "base/5/101"));
  return { ...LAYOUT, dataDir, bytesPerS: 2 ** 20, memoryBytes: 1000, previousMemoryBytes: 1000 };
}

async function run(current: string, { previous = "", isCached = false, ...budgets } = {}) {
  const options = { ...(await passOptions()), ...budgets };
  const reads: string[] = [];
  const reader = {
    diskBytes: 0,
    read: async (_: number, position: number, length: number) => {
      reads.push(`${position}+${length}`);
      if (!isCached) reader.diskBytes += length;
    },
  };
  const lists = { current: parseList([current], options), previous: parseList([previous], options) };
  const pass = new Pass(lists, options, reader);
  await pass.run();
  return { reads, ...pass.progress() };
}

test.each([
  [TABLE, "/data/base/5/100"],
  ["1664 0 1262 2 0", "/data/global/1262_vm"],
  ["16400 5 100 1 3", "/data/pg_tblspc/16400/PG_17_1/5/100_fsm.3"],
])("%s names %s", (file, path) => expect(parseList([line(file, 1)], LAYOUT)).toMatchObject([{ path }]));

test.each([line("1663 .. 100 0 0", 1), line("1663 5 PG_VERSION 0 0", 1), line("1663 5 100 3 0", 1), `${TABLE} AAAA`])(
  "rejects %j",
  (text) => expect(() => parseList([text], LAYOUT)).toThrow(),
);

test("reads cover the hot blocks and the gaps of up to four", () => {
  const masks = fc.array(fc.nat(31), { maxLength: 20 }).map((bits) => bits.reduce((mask, n) => mask | (1 << n), 0));
  const matchesOracle = (mask: number) => {
    const runs = [
      ...(mask >>> 0)
        .toString(2)
        .padStart(32, "0")
        .matchAll(/1(0{0,4}1)*/g),
    ];
    const expected = runs.map(({ index, 0: { length } }) => ({ first: 32 - index - length, count: length }));
    expect(runsOf(withGaps(mask))).toEqual(expected);
  };
  fc.assert(fc.property(masks, matchesOracle), { examples: [[-1]] });
});

test.each([
  [6, ["32+3", "0+3"], 4],
  [5, ["34+1", "32+1", "2+1", "0+1"], 4],
  [3, ["2+1", "0+1"], 2],
  [0, [], 0],
])("with memory for %i blocks, reads %j", async (memoryBytes, reads, cachedBytes) => {
  const options = { isCached: false, memoryBytes };
  expect(await run(line(TABLE, 0b101, 0b101), options)).toMatchObject({ reads, hotBytes: 4, cachedBytes });
});

test("a later pass reads a sample and the new pages, and all pages after an eviction", async () => {
  const [previous, current] = [line(TABLE, 1), line(TABLE, 0b111, 1)];
  expect((await run(previous, { previous, isCached: true })).reads).toEqual(["0+1"]);
  expect((await run(current, { previous, isCached: true })).reads).toEqual(["0+1", "32+1", "1+2"]);
  expect(await run(current, { previous })).toMatchObject({ reads: ["0+1", "32+1", "0+3"], cachedBytes: 4 });
});

test("reads the pages that an earlier budget excluded", async () => {
  const options = { previous: line(TABLE, 3), isCached: true, previousMemoryBytes: 0 };
  expect((await run(options.previous, options)).reads).toEqual(["0+2"]);
});

test("skips a dropped table, and follows no link", async () => {
  expect(await run(line("1663 5 7 0 0", 3))).toMatchObject({ reads: [], cachedBytes: 2 });
  await expect(run(line("1663 5 101 0 0", 1))).rejects.toMatchObject({ cause: { code: "ELOOP" } });
});

test("the rate limits bytes and requests, and a slow disk gets a pause", () => {
  const rate = 32_768_000;
  expect([readCostMs(8192, 1, rate), readCostMs(262_144, 1, rate), readCostMs(8192, 50, rate)]).toEqual([1, 8, 200]);
});
