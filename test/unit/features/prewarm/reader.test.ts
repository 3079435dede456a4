import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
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

const masks = fc.array(fc.nat(31), { maxLength: 20 }).map((bits) => bits.reduce((mask, n) => mask | (1 << n), 0));

test.each([0, 1, 2, 3, 4])("reads cover the hot blocks and the gaps of up to %i", async (gap) => {
  const matchesOracle = (mask: number) => {
    const runs = [
      ...(mask >>> 0)
        .toString(2)
        .padStart(32, "0")
        .matchAll(new RegExp(`1(0{0,${gap}}1)*`, "g")),
    ];
    const expected = runs.map(({ index, 0: { length } }) => ({ first: 32 - index - length, count: length }));
    expect(runsOf(withGaps(mask, gap))).toEqual(expected);
  };
  await fc.assert(fc.property(masks, matchesOracle), { examples: [[-1]] });
});

test.each([
  [6, ["32+3", "0+3"], 4],
  [5, ["34+1", "32+1", "2+1", "0+1"], 4],
  [3, ["0+3"], 2],
  [2, ["2+1", "0+1"], 2],
  [0, [], 0],
])("with memory for %i blocks, reads %j", async (memoryBytes, reads, cachedBytes) => {
  const options = { isCached: false, memoryBytes };
  expect(await run(line(TABLE, 0b101, 0b101), options)).toMatchObject({ reads, hotBytes: 4, cachedBytes });
});

const blocksOf = (reads: readonly string[]) =>
  reads.flatMap((read) => {
    const [first = 0, count = 0] = read.split("+").map(Number);
    return Array.from({ length: count }, (_, i) => first + i);
  });

test("reads no gaps if every fifth page is hot, although they would fit in memory", async () => {
  const { reads, cachedBytes } = await run(line(TABLE, 0x42108421, 0x42108421));
  expect([blocksOf(reads).length, cachedBytes]).toEqual([14, 14]);
});

test("passes with a changing list read every hot page, and at most half as many others", async () => {
  // Most of each list stays, so that a limit that followed from the whole list would be exceeded.
  const lists = fc.array(fc.array(masks, { minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 5 });
  const staysWithinLimit = async (changing: number[][]) => {
    const read = new Set<number>();
    let [previous, previousHot, newlyHot]: [string, number[], number] = ["", [], 0];
    for (const list of changing.map((each) => [...each, 0, 0, 0].slice(0, 3).concat(-1, -1, -1))) {
      const hot = list.flatMap((mask, i) => [...Array(32).keys()].flatMap((n) => (mask & (1 << n) ? i * 32 + n : [])));
      const current = line(TABLE, ...list);
      const { reads, cachedBytes } = await run(current, { previous, isCached: true });
      for (const block of blocksOf(reads)) read.add(block);
      const added = hot.filter((block) => !previousHot.includes(block));
      newlyHot += added.length;
      expect([hot.filter((block) => !read.has(block)), cachedBytes]).toEqual([[], hot.length]);
      expect(new Set(blocksOf(reads).filter((block) => !previousHot.includes(block))).size).toBeLessThanOrEqual(
        1.5 * added.length,
      );
      expect(read.size).toBeLessThanOrEqual(1.5 * newlyHot);
      [previous, previousHot] = [current, hot];
    }
  };
  await fc.assert(fc.property(lists, staysWithinLimit), { numRuns: 40 });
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
