import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ArchiveContinuity } from "../../../../src/postgres/backup_repository/continuity.js";
import { segmentName } from "../../../../src/postgres/data_directory/segment_name.js";

/** 16 segments per directory. */
const SIZE = 2n ** 28n;
const history = { timeline: 4n, ancestors: [{ timeline: 2n, end: 21n * SIZE + 100n }] };
const nameOf = (n: number, timeline = n < 21 ? 2n : 4n) => segmentName({ timeline, number: BigInt(n) }, SIZE);
const numbers = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);

function archiveOf(length: number) {
  // The former leader has archived past the branch point.
  const names = new Set([...numbers(0, length).map((n) => nameOf(n)), nameOf(21, 2n), nameOf(22, 2n)]);
  const listings: number[] = [];
  const continuity = new ArchiveContinuity({
    segments: async (_, prefixes = []) => {
      listings.push(prefixes.length);
      return [...names].filter((name) => prefixes.includes(name.slice(0, 16)));
    },
  });
  const gapsUpTo = async (end: number) => {
    const span = { history, segmentBytes: SIZE, from: 3n * SIZE + 40n, to: BigInt(end) * SIZE };
    const gaps = await continuity.findGaps(span, new AbortController().signal);
    return gaps.map(({ from, to }) => numbers(Number(from / SIZE), Number(to / SIZE)));
  };
  return { names, listings, gapsUpTo };
}

test("finds exactly the missing segments of the history, as the archive grows", async () =>
  await fc.assert(
    fc.property(fc.subarray(numbers(0, 60)), async (lost) => {
      const { names, gapsUpTo } = archiveOf(60);
      for (const n of lost) names.delete(nameOf(n));
      for (const end of [10, 21, 22, 60]) {
        const [gaps, expected] = [await gapsUpTo(end), lost.filter((n) => n >= 3 && n < end)];
        expect(gaps.flat()).toEqual(expected);
        expect(gaps).toHaveLength(expected.filter((n) => !expected.includes(n - 1)).length);
      }
    }),
  ));

test("later checks list a few directories, and still notice a removed and a returned segment", async () => {
  const { names, listings, gapsUpTo } = archiveOf(1700);
  expect(await gapsUpTo(1600)).toEqual([]);
  names.delete(nameOf(800));
  for (const end of numbers(1601, 1660)) await gapsUpTo(end);
  expect(await gapsUpTo(1660)).toEqual([[800]]);
  names.add(nameOf(800));
  expect(await gapsUpTo(1660)).toEqual([]);
  expect(Math.max(...listings.slice(1))).toBeLessThanOrEqual(5);
});
