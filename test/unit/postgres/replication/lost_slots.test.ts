import { expect, test } from "vitest";
import type { SlotRecord } from "../../../../src/core/status/leaderships.js";
import { type LeaderSlots, lostSlotProblems, nextSlotRecord } from "../../../../src/postgres/replication/lost_slots.js";
import type { UserSlot } from "../../../../src/postgres/sql/slots.js";

const HOUR_MS = 3_600_000;
const CDC: UserSlot = {
  slot_name: "cdc",
  slot_type: "logical",
  database: "shop",
  restart_lsn: "0/10",
  active: false,
  wal_status: "reserved",
  safe_bytes: null,
  lag_bytes: 0,
  keep_bytes: 0,
  failover: false,
  synced: false,
  pins_rows: true,
};
const FIRST: LeaderSlots = { term: 2, leader: "n1", slots: [CDC], asStandby: [], unixMs: 0 };
const FAILOVER = { term: 3, leader: "n2", slots: [] };

/** The record after these checks, which follow one of the first leader. */
function after(...checks: readonly Partial<LeaderSlots>[]): SlotRecord {
  return checks.reduce<SlotRecord>(
    (record, check) => nextSlotRecord(record, { ...FIRST, ...check }),
    nextSlotRecord(null, FIRST),
  );
}

test("a slot that the next leader lacks is recorded and reported", () => {
  const { lost, missing } = after(FAILOVER, FAILOVER);
  expect(lost).toEqual([{ slot_name: "cdc", database: "shop", term: 3, at_unix_ms: 0 }]);
  expect(lostSlotProblems(missing)).toMatchObject([
    { code: "logical_slot_lost", text: expect.stringContaining("cdc") },
  ]);
});

test.for<[string, readonly Partial<LeaderSlots>[]]>([
  ["was dropped", [{ slots: [] }, FAILOVER]],
  ["was invalidated", [{ slots: [{ ...CDC, wal_status: "lost" }] }, FAILOVER]],
  ["copied a table", [{ slots: [{ ...CDC, slot_name: "pg_16384_sync_16390_77" }] }, FAILOVER]],
  ["is physical", [{ slots: [{ ...CDC, slot_type: "physical" }] }, FAILOVER]],
  ["is on the same leader", [{ term: 3 }]],
  ["was synchronized", [{ ...FAILOVER, slots: [{ ...CDC, synced: true }] }]],
  ["an extension had copied", [{ ...FAILOVER, slots: [CDC], asStandby: ["cdc"] }]],
])("a slot that %s is not lost", ([, checks]) => {
  expect(after(...checks)).toMatchObject({ lost: [], missing: [] });
});

test("the history names a slot that its consumer has recreated at once", () => {
  expect(after({ ...FAILOVER, slots: [CDC] })).toMatchObject({ lost: [{ slot_name: "cdc" }], missing: [] });
});

test("the warning outlasts a leader change, and ends after a day or for good with a new slot", () => {
  const later = { term: 4, leader: "n3", slots: [] };
  expect(after(FAILOVER, { ...later, unixMs: 23 * HOUR_MS })).toMatchObject({ lost: [], missing: [{ term: 3 }] });
  expect(after(FAILOVER, { ...later, unixMs: 24 * HOUR_MS }).missing).toEqual([]);
  expect(after(FAILOVER, { ...FAILOVER, slots: [CDC] }, FAILOVER)).toMatchObject({ lost: [{ term: 3 }], missing: [] });
});
