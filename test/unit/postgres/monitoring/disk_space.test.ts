import { expect, test } from "vitest";
import { describeNoSpace, evaluateDiskSpace, quantizeBytes } from "../../../../src/postgres/monitoring/disk_space.js";

const MB = 2 ** 20;
const SEGMENT = 16 * MB;

const disk = (freeMb: number, what = "the data") => ({ label: what, path: `/srv/${what}`, freeBytes: freeMb * MB });

test("a small disk after bootstrap and a nearly full large disk both have enough space", () => {
  expect(evaluateDiskSpace([disk(158)], SEGMENT, false)?.space).toEqual({ freeBytes: 144 * MB, lacking: false });
  expect(evaluateDiskSpace([disk(100_000)], SEGMENT, false)?.problem).toBeNull();
});

test("space is low below two WAL segments, and sufficient again only at twice that", () => {
  const lacking = (freeMb: number, before: boolean) =>
    evaluateDiskSpace([disk(freeMb)], SEGMENT, before)?.space.lacking;
  expect([33, 31].map((mb) => lacking(mb, false))).toEqual([false, true]);
  expect([33, 63, 64].map((mb) => lacking(mb, true))).toEqual([true, true, false]);
  expect(evaluateDiskSpace([disk(900)], 1024 * MB, false)?.space.lacking).toBe(true);
});

test("reports the fullest disk with its path, free space and a hint", () => {
  const result = evaluateDiskSpace([disk(5000), disk(12, "the WAL"), disk(4000, "the state file")], SEGMENT, false);
  expect(result?.exhausted).toBe(true);
  expect(result?.problem).toEqual({
    code: "disk_full",
    text: expect.stringMatching(/12 MB.*\/srv\/the WAL.*32 MB/),
    next: expect.stringContaining("64 MB"),
  });
});

test("names the first of several paths on one disk, despite writes between the measurements", () => {
  const paths = [disk(12), { ...disk(12, "the state file"), freeBytes: 12 * MB - 4096 }];
  expect(evaluateDiskSpace(paths, SEGMENT, false)?.fullest.label).toBe("the data");
});

test("reports nothing without measurements", () => {
  expect(evaluateDiskSpace([], SEGMENT, true)).toBeNull();
});

test("rounds free space down to whole MB, in steps of at most one eighth", () => {
  expect([0, 1, MB - 1, MB, 3.7 * MB, 1000 * MB, 1023 * MB].map((bytes) => quantizeBytes(bytes) / MB)).toEqual([
    ...[0, 0, 0, 1, 3, 960, 960],
  ]);
});

test("attributes a failure to the full disk, even if the error is not ENOSPC", () => {
  const [full, low, fine] = [12, 30, 5000].map((mb) => evaluateDiskSpace([disk(mb)], SEGMENT, false));
  const sessionClosed = new Error("the session with Postgres is over; open another one");
  const enospc = Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
  const named = /12 MB.*\/srv\/the data/;
  expect(describeNoSpace(new Error("cannot write pg_hba.conf", { cause: enospc }), full ?? null)).toMatch(named);
  expect(describeNoSpace(sessionClosed, full ?? null)).toMatch(named);
  expect(describeNoSpace(sessionClosed, full ?? null)).toContain(sessionClosed.message);
  expect(describeNoSpace(sessionClosed, low ?? null)).toBeNull();
  expect(describeNoSpace(sessionClosed, null)).toBeNull();
  expect(describeNoSpace(enospc, fine ?? null)).toContain(enospc.message);
});

test("a disk without inodes is full, and a node with slightly more is no successor", () => {
  const withInodes = (freeInodes: number, wasLow = false, freeMb = 9000) =>
    evaluateDiskSpace([disk(500), { ...disk(freeMb), freeInodes }], SEGMENT, wasLow);
  expect(withInodes(0)).toMatchObject({
    space: { freeBytes: 0, lacking: true },
    lacksInodes: true,
    exhausted: true,
    ample: false,
    problem: { code: "disk_full" },
  });
  expect(describeNoSpace(new Error("closed"), withInodes(0))).toContain("inodes");
  expect([withInodes(100), withInodes(199, true), withInodes(200, true)].map((each) => each?.space.lacking)).toEqual([
    false,
    true,
    false,
  ]);
  expect(withInodes(150)?.space.freeBytes).toBeLessThan(4 * (withInodes(99)?.space.freeBytes ?? 0));
  expect(withInodes(0, false, 1)).toMatchObject({ lacksInodes: false, space: { lacking: true } });
});
