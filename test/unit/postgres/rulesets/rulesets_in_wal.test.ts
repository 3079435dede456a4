import { expect, test } from "vitest";
import { mentions } from "../../../../src/postgres/rulesets/rulesets_in_wal.js";

const SEGMENT = 2 ** 16;
const LOCATOR = Buffer.from([5, 0, 0, 0, 1, 64, 0, 0]);

function filesOf(wal: Buffer) {
  const read = async (lsn: bigint) => wal.subarray(Number(lsn), (Math.floor(Number(lsn) / SEGMENT) + 1) * SEGMENT);
  return { segmentBytes: BigInt(SEGMENT), read };
}

test.for([
  { boundary: 8192, header: 24 },
  { boundary: SEGMENT, header: 40 },
])("finds a table's locator wherever a page header of $header bytes divides it", async ({ boundary, header }) => {
  for (let before = 0; before <= LOCATOR.length; before++) {
    const wal = Buffer.alloc(2 * SEGMENT, 0xff);
    LOCATOR.copy(wal, boundary - before, 0, before);
    LOCATOR.copy(wal, boundary + header, before);
    const search = (table: string, from: number) => mentions(filesOf(wal), table, BigInt(from), BigInt(wal.length));
    expect(await search("5/16385", 100)).toBe(true);
    expect(await search("5/16386", 100)).toBe(false);
    expect(await search("5/16385", boundary + header + 8)).toBe(false);
  }
});

test("missing WAL may mention any table", async () => {
  expect(await mentions(filesOf(Buffer.alloc(SEGMENT)), "5/16385", 0n, BigInt(2 * SEGMENT))).toBe(true);
});
