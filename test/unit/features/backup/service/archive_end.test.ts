import { expect, test } from "vitest";
import { archiveEndLsn, WalClock } from "../../../../../src/features/backup/service/archive_end.js";

const MB = 2n ** 20n;

test.for([
  ["its own timeline", "000000040000000000000009", 10n * MB],
  ["an ancestor", "000000020000000000000003", 4n * MB],
  ["an ancestor, beyond the branch point", "000000020000000000000009", 5n * MB],
  ["an abandoned timeline", "000000030000000000000009", null],
] as const)("the end of an archive whose highest segment is on %s", ([, last, end]) => {
  const contents = { systemIdentifier: "1", major: 15, backups: [], archive: { first: last, last } };
  const history = { timeline: 4n, ancestors: [{ timeline: 2n, end: 5n * MB + 100n }] };
  expect(archiveEndLsn(contents, history, MB)).toBe(end);
});

test("the recoverable time is never later than the first WAL that is not archived", () => {
  const clock = new WalClock();
  clock.record(MB + 1n, MB, 10_000);
  clock.record(2n * MB, MB, 20_000);
  clock.record(2n * MB + 1n, MB, 30_000);
  clock.record(7n * MB + 1n, MB, 40_000);
  clock.prune(2n * MB);
  expect([1n, 2n, 7n, 8n].map((n) => clock.timeAt(n * MB))).toEqual([null, 17_000, 27_000, 37_000]);
  // A restore returns to an earlier LSN.
  clock.record(2n * MB + 5n, MB, 50_000);
  expect([2n, 8n].map((n) => clock.timeAt(n * MB))).toEqual([17_000, 47_000]);
});
