import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  ANNOTATION,
  decideBackup,
  feasibleType,
  mayExpire,
  retryDelayMs,
  type Situation,
} from "../../../../src/features/backup/decide.js";
import type { BaseBackup } from "../../../../src/postgres/backup_repository/repository.js";
import { at, backupAt, HISTORY, WEEKLY } from "./service/samples.js";

const SUNDAY = at("2026-03-01T02:00:00");
const DAY_MS = 86_400_000;
const FULL = backupAt(SUNDAY + 1000, "full", [2n, 500n]);
/** It ends beyond the branch point: its leader was replaced before a quorum had that WAL. */
const UNDECIDED = backupAt(SUNDAY + DAY_MS, "incremental", [2n, 1001n]);

function situation(backups: readonly BaseBackup[], nowMs: number, change: Partial<Situation> = {}): Situation {
  return { backups, history: HISTORY, restoreTerm: 0n, schedule: WEEKLY, nowMs, ...change };
}

describe("a full backup is due at once", () => {
  const schedule = { full: null, incremental: null };

  test.for([[[]], [[backupAt(SUNDAY, "full", [2n, 1001n])]], [[backupAt(SUNDAY, "full", [3n, 900n])]]] as const)(
    "if the history contains none (%#)",
    ([backups]) =>
      expect(decideBackup(situation(backups, SUNDAY + 5000, { schedule }))).toMatchObject({
        type: "full",
        reason: "no_usable_backup",
      }),
  );

  test("after a restore, until one has been taken on a later timeline", () => {
    const change = { schedule, restoreTerm: 3n };
    expect(decideBackup(situation([FULL], SUNDAY, change))).toMatchObject({ type: "full", reason: "restored" });
    expect(feasibleType("incremental", situation([FULL], SUNDAY, change))).toBe("full");
    expect(decideBackup(situation([FULL, backupAt(SUNDAY, "full", [4n, 1100n])], SUNDAY, change))).toBeNull();
  });
});

describe("the schedule", () => {
  test("makes a backup due exactly at its time", () => {
    expect(decideBackup(situation([FULL], SUNDAY + DAY_MS - 1))).toBeNull();
    const slotMs = SUNDAY + DAY_MS;
    expect(decideBackup(situation([FULL], slotMs))).toEqual({
      type: "incremental",
      reason: "schedule",
      slotMs,
      sinceMs: slotMs,
    });
  });

  test("makes up for all missed times with one backup, which is full if one of them was", () => {
    const nowMs = SUNDAY + 9.5 * DAY_MS;
    expect(decideBackup(situation([FULL], nowMs))).toMatchObject({
      type: "full",
      slotMs: SUNDAY + 9 * DAY_MS,
      sinceMs: SUNDAY + DAY_MS,
    });
    expect(decideBackup(situation([FULL, backupAt(nowMs, "full", [4n, 1100n])], nowMs + 5000))).toBeNull();
  });

  test("does not take an incremental backup for a full one", () => {
    const manual = backupAt(SUNDAY + 7 * DAY_MS + 1000, "incremental", [4n, 1100n]);
    expect(decideBackup(situation([FULL, manual], manual.stoppedAtMs))).toMatchObject({ type: "full" });
  });

  test("repeats a backup that a failover made useless, without building on it", () => {
    expect(decideBackup(situation([FULL, UNDECIDED], UNDECIDED.stoppedAtMs))).toMatchObject({
      type: "full",
      slotMs: SUNDAY + DAY_MS,
    });
  });

  test("trusts the annotation if the recorded start is before the scheduled time", () => {
    const slotMs = SUNDAY + DAY_MS;
    const early = backupAt(slotMs - 2000, "incremental", [4n, 1100n], {
      [ANNOTATION.slot]: new Date(slotMs).toISOString(),
    });
    expect(decideBackup(situation([FULL, early], slotMs + 5000))).toBeNull();
  });

  test("is not suspended by a backup from a wrong clock, or by a malformed annotation", () => {
    const future = backupAt(SUNDAY + 365 * DAY_MS, "incremental", [4n, 1100n], { [ANNOTATION.slot]: "soon" });
    expect(decideBackup(situation([FULL, future], SUNDAY + DAY_MS))).toMatchObject({ slotMs: SUNDAY + DAY_MS });
  });

  test("takes each slot once, under leaders with skewed clocks whose backups may be aborted", async () => {
    const step = fc.record({
      passesMs: fc.nat(DAY_MS / 2),
      skewMs: fc.integer({ min: -60_000, max: 60_000 }),
      aborts: fc.boolean(),
    });
    const property = fc.property(fc.array(step, { maxLength: 40, size: "max" }), (steps) => {
      const backups = [FULL];
      const slots: number[] = [];
      let nowMs = SUNDAY + 120_000;
      for (const { passesMs, skewMs, aborts } of steps) {
        // Short steps, so that several leaders act around the same scheduled time.
        nowMs = passesMs % 2 === 0 ? nowMs + (passesMs % 1000) : SUNDAY + Math.ceil((nowMs - SUNDAY) / DAY_MS) * DAY_MS;
        const due = decideBackup(situation(backups, nowMs + skewMs));
        if (due?.slotMs == null || aborts) continue;
        slots.push(due.slotMs);
        const annotations = { [ANNOTATION.slot]: new Date(due.slotMs).toISOString() };
        backups.push(backupAt(nowMs + skewMs, due.type, [4n, BigInt(1100 + slots.length)], annotations));
        expect(decideBackup(situation(backups, nowMs + skewMs))).toBeNull();
      }
      expect(slots).toEqual([...new Set(slots)].sort((a, b) => a - b));
    });
    await fc.assert(property, { seed: 1, numRuns: 30 });
  });
});

test("retention is applied only while the newest full backup is in the history", () => {
  const abandoned = backupAt(SUNDAY + DAY_MS, "full", [3n, 1200n]);
  const allowed = (...backups: BaseBackup[]) => mayExpire({ backups, history: HISTORY });
  expect([allowed(), allowed(FULL, abandoned), allowed(FULL, UNDECIDED)]).toEqual([false, false, true]);
});

test("the delay after failures doubles up to a limit, and is at least as long as the attempt", () => {
  expect([1, 2, 3, 2000].map((failures) => retryDelayMs(failures, 0))).toEqual([5000, 10_000, 20_000, 900_000]);
  expect([retryDelayMs(1, 600_000), retryDelayMs(1, DAY_MS)]).toEqual([600_000, 3_600_000]);
});
