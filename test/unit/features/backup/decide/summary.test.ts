import { expect, test } from "vitest";
import { recoverableJson } from "../../../../../src/features/backup/decide/summary.js";
import { decideBackup, mayExpire } from "../../../../../src/features/backup/decide.js";
import { backupAt, HISTORY } from "../service/samples.js";

/** Each ends at the time in seconds that equals its LSN. */
const [FIRST, SECOND] = [backupAt(499_000, "full", [2n, 500n]), backupAt(1_999_000, "full", [4n, 2000n])];

test.for([
  ["no gap", SECOND, null, "500-3000", undefined, true],
  ["a gap between the backups", SECOND, [900n, 1200n], "500-900 2000-3000", undefined, true],
  ["a gap after both", SECOND, [2500n, 2600n], "500-2500", "archive_gap", true],
  ["a gap within the newest", SECOND, [1900n, 2100n], "500-1900", "archive_gap", false],
  ["only a damaged backup after the gap", { ...SECOND, isDamaged: true }, [900n, 1200n], "500-900", undefined, false],
] as const)("the ranges, due backup and expiry with %s", ([, newest, gap, ...expected]) => {
  const gaps = gap === null ? [] : [{ from: gap[0], to: gap[1], firstSegment: "", lastSegment: "" }];
  const schedule = { full: null, incremental: null };
  const situation = { backups: [FIRST, newest], history: HISTORY, restoreTerm: 0n, schedule, nowMs: 0, gaps };
  const range = recoverableJson(situation, { end: 3000n, gaps, timeAt: (lsn) => Number(lsn) * 1000 })!;
  const text = [...range.earlier!, range].map(({ from, to }) => `${Date.parse(from) / 1000}-${Date.parse(to) / 1000}`);
  expect([text.join(" "), decideBackup(situation)?.reason, mayExpire(situation)]).toEqual(expected);
});
