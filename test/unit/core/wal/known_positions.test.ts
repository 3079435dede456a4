import { expect, test } from "vitest";
import { raised } from "../../../../src/core/wal/known_positions.js";

const BOUND = { timeline: 2n, lsn: 0x1000n };

test.each([
  ["the end of a record", 2n, 0x2090n, { timeline: 2n, lsn: 0x2090n }],
  ["a lower LSN of a later term", 3n, 0x90n, { timeline: 3n, lsn: 0x90n }],
  ["an older observation", 2n, 0x90n, BOUND],
  ["a page boundary, which may be within a record", 2n, 0x4000n, BOUND],
  ["the end of a page header", 2n, 0x4018n, BOUND],
])("a bound after %s", (_, timeline, lsn, expected) => {
  expect(raised(BOUND, timeline, lsn)).toEqual(expected);
});
