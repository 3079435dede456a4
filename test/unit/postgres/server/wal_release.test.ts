import { expect, test } from "vitest";
import { MB } from "../../../../src/platform/format.js";
import { quantizeBytes } from "../../../../src/postgres/monitoring/disk_space.js";
import { walBudgetText, walLimits } from "../../../../src/postgres/server/wal_budget.js";
import {
  neededBytes,
  needsCheckpoint,
  planRelease,
  type RetainingSlot,
  spaceForSlots,
  type WalUsage,
} from "../../../../src/postgres/server/wal_release.js";

const absent = (mb: number): RetainingSlot => ({
  name: "n2",
  isProtected: false,
  isActive: false,
  lagBytes: mb * MB,
  isBehindCheckpoint: true,
});
const user = (mb: number, name = "cdc"): RetainingSlot => ({ ...absent(mb), name, isProtected: true });
const BUSY = { bytesPerS: 50 * MB };

function node(spaceMb: number, slots: RetainingSlot[], change: Partial<WalUsage> = {}) {
  const facts = {
    spaceBytes: quantizeBytes(spaceMb * MB),
    segmentBytes: 16 * MB,
    keepBytes: 4096 * MB,
    maxWalBytes: null,
    neededBytes: neededBytes(slots),
  };
  const usage = { slots, exactSpaceBytes: spaceMb * MB, bytesPerS: 0, isStreaming: false, ...change };
  return {
    facts,
    ...planRelease(facts, usage),
    checkpoints: (walMb: number) => needsCheckpoint(facts, usage, walMb * MB),
  };
}

test.each([
  [640, 300],
  [3072, 1400],
  [3900, 150],
])("an idle primary keeps a slot %i MB behind with %i MB free, and warns", (lag, free) => {
  const plan = node(lag + free, [user(lag)]);
  expect(plan).toMatchObject({ atRisk: [user(lag)], released: [], drop: [] });
  expect(plan.limits.max_slot_wal_keep_size).toBeGreaterThan(lag * MB);
  expect(plan.checkpoints(lag + 16)).toBe(false);
});

test("an absent member's slot goes first, unless that frees nothing", () => {
  const plan = node(1000, [absent(900), user(700)]);
  expect(plan).toMatchObject({ drop: [absent(900)], released: [] });
  expect(plan.checkpoints(916)).toBe(true);
  for (const slot of [absent(690), { ...absent(800), isActive: true }, { ...absent(800), isBehindCheckpoint: false }])
    expect(node(1000, [slot, user(700)]).drop).toEqual([]);
});

test.each<[string, number, Partial<WalUsage>]>([
  ["little space", 740, {}],
  ["fast writes", 940, BUSY],
  ["a standby, which must reach the next checkpoint", 940, { isStreaming: true, ...BUSY }],
])("only the slot that fills the disk is released: %s", (_, space, change) => {
  const plan = node(space, [user(640), user(300, "other")], change);
  expect(plan.released).toEqual([user(640)]);
  expect(plan.checkpoints(656)).toBe(true);
});

test("a growing slot is reported before it is released, and never released before a member's would be", () => {
  for (const space of [400, 1000, 3000, 5000, 70_000])
    for (const change of [{}, BUSY, { isStreaming: true }])
      for (let lag = 32; lag < space; lag += lag < 5000 ? 16 : 128) {
        const { facts, limits, released } = node(space, [user(lag)], change);
        expect(limits.max_slot_wal_keep_size).toBeGreaterThanOrEqual(walLimits(facts).max_slot_wal_keep_size);
        if (released.length > 0) expect(node(space, [user(lag - 32)], change).atRisk).toHaveLength(1);
      }
});

test("rejoin.keep_wal limits only the members' slots", () => {
  expect(node(50_000, [absent(5000)], BUSY)).toMatchObject({ limits: { max_slot_wal_keep_size: 4096 * MB }, drop: [] });
  for (const change of [BUSY, { isStreaming: true }]) {
    const plan = node(50_000, [absent(5000), user(4500)], change);
    expect(plan).toMatchObject({ drop: [absent(5000)], atRisk: [], released: [] });
    expect(walBudgetText(plan.facts, plan.limits)).toMatch(/^max_slot_wal_keep_size = 2\d{4}MB\n$/);
    expect(node(50_000, [absent(4000), user(10)], change).drop).toEqual([]);
  }
});

test("a slot may use a large disk, except for a share that stays free", () => {
  for (const change of [{}, { isStreaming: true }]) {
    for (let lag = 100; lag < 950_000; lag += 5000) {
      const { limits, released } = node(1_000_000, [user(lag)], change);
      expect(released).toEqual([]);
      expect(limits.max_slot_wal_keep_size).toBeGreaterThan((lag + 50_000) * MB);
    }
    const full = node(1_000_000, [user(980_000)], change);
    expect(full.released).toHaveLength(1);
    expect(full.checkpoints(980_016)).toBe(true);
  }
});

test("while no slot lags, the limit keeps a node without its sidecar from filling a large disk", () => {
  expect(node(50_000, [user(10)]).limits.max_slot_wal_keep_size).toBeLessThanOrEqual(25_000 * MB);
});

test("a file system without a size releases no protected slot", () => {
  const { facts } = node(1000, []);
  const [spaceBytes, slots] = [Number.POSITIVE_INFINITY, [absent(9000), user(8000)]];
  const usage = { slots, exactSpaceBytes: spaceBytes, bytesPerS: 0, isStreaming: false };
  const plan = planRelease({ ...facts, spaceBytes }, usage);
  expect(plan).toMatchObject({ drop: [absent(9000)], atRisk: [], released: [] });
  expect(walBudgetText({ ...facts, spaceBytes }, plan.limits)).toBe("max_slot_wal_keep_size = 1073741824MB\n");
  expect(needsCheckpoint({ ...facts, spaceBytes }, usage, 9000 * MB)).toBe(false);
});

test("released WAL waits for a regular checkpoint while the space lasts", () => {
  expect([{}, BUSY].map((change) => node(3000, [absent(2000)], change).checkpoints(2016))).toEqual([false, true]);
});

test("a test restore leaves the space with which every slot keeps its WAL", () => {
  const { facts } = node(50_000, []);
  expect(spaceForSlots(facts, [absent(20), { ...user(900), isBehindCheckpoint: false }])).toBe(0);
  for (let lag = 80; lag < 4096; lag += 50)
    for (const slot of [absent(lag), user(lag)]) {
      const { limits } = node(spaceForSlots(facts, [slot]) / MB, [slot], BUSY);
      expect(limits.max_slot_wal_keep_size).toBeGreaterThanOrEqual(slot.lagBytes);
    }
});
