import { expect, test } from "vitest";
import { inSteps, roomLeft, whyNoSpace } from "../../../src/postgres/watch/room_left.js";

const MB = 2 ** 20;
const SEGMENT = 16 * MB;

const disk = (freeMb: number, what = "the data") => ({ what, path: `/srv/${what}`, freeBytes: freeMb * MB });

test("a small disk that has just been founded has room, and so has a large one that is nearly full", () => {
  expect(roomLeft([disk(158)], SEGMENT, false)?.room).toEqual({ freeBytes: 144 * MB, lacking: false });
  expect(roomLeft([disk(100_000)], SEGMENT, false)?.trouble).toBeNull();
});

test("without room for two segments it lacks room, and has it again only with twice as much", () => {
  const lacking = (freeMb: number, before: boolean) => roomLeft([disk(freeMb)], SEGMENT, before)?.room.lacking;
  expect([33, 31].map((mb) => lacking(mb, false))).toEqual([false, true]);
  expect([33, 63, 64].map((mb) => lacking(mb, true))).toEqual([true, true, false]);
  expect(roomLeft([disk(900)], 1024 * MB, false)?.room.lacking).toBe(true);
});

test("the fullest disk counts, and the trouble names it, what is free, and what to do", () => {
  const left = roomLeft([disk(5000), disk(12, "the WAL"), disk(4000, "the state file")], SEGMENT, false);
  expect(left?.none).toBe(true);
  expect(left?.trouble).toEqual({
    code: "disk_full",
    text: expect.stringMatching(/12 MB.*\/srv\/the WAL.*32 MB/),
    next: expect.stringContaining("64 MB"),
  });
});

test("of places on one disk the first is named, whatever was written between two looks", () => {
  const places = [disk(12), { ...disk(12, "the state file"), freeBytes: 12 * MB - 4096 }];
  expect(roomLeft(places, SEGMENT, false)?.fullest.what).toBe("the data");
});

test("without any answer nothing is claimed", () => {
  expect(roomLeft([], SEGMENT, true)).toBeNull();
});

test("a figure changes in steps of an eighth at most, and in whole MB", () => {
  expect([0, 1, MB - 1, MB, 3.7 * MB, 1000 * MB, 1023 * MB].map((bytes) => inSteps(bytes) / MB)).toEqual([
    ...[0, 0, 0, 1, 3, 960, 960],
  ]);
});

test("a failure for want of room names the disk, whatever the operation saw of it", () => {
  const [full, low, fine] = [12, 30, 5000].map((mb) => roomLeft([disk(mb)], SEGMENT, false));
  const over = new Error("the session with Postgres is over; open another one");
  const enospc = Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
  const named = /12 MB.*\/srv\/the data/;
  expect(whyNoSpace(new Error("cannot write pg_hba.conf", { cause: enospc }), full ?? null)).toMatch(named);
  expect(whyNoSpace(over, full ?? null)).toMatch(named);
  expect(whyNoSpace(over, full ?? null)).toContain(over.message);
  expect(whyNoSpace(over, low ?? null)).toBeNull();
  expect(whyNoSpace(over, null)).toBeNull();
  expect(whyNoSpace(enospc, fine ?? null)).toContain(enospc.message);
});
