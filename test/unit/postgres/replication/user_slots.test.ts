import { describe, expect, it } from "vitest";
import { isOnlyWarning } from "../../../../src/core/messages/status_codes.js";
import { needsConsent } from "../../../../src/core/messages/takeover.js";
import type { WalsenderRow } from "../../../../src/postgres/replication/observe.js";
import {
  followerSlotProblems,
  leaderSlotProblems,
  reportedSlotProblems,
} from "../../../../src/postgres/replication/slot_problems.js";
import { ARCHIVE_SLOT } from "../../../../src/postgres/replication/slots.js";
import { slotsToWaitFor } from "../../../../src/postgres/replication/synchronized_slots.js";
import { findSlotsMissingWal, planSlots } from "../../../../src/postgres/replication/user_slots.js";
import type { UserSlot } from "../../../../src/postgres/sql/slots.js";

function slot(slot_name: string, overrides: Partial<UserSlot> = {}): UserSlot {
  const flags = { active: false, failover: false, synced: false, pins_rows: false };
  return {
    slot_name,
    slot_type: "physical",
    database: null,
    restart_lsn: "0/3000000",
    wal_status: "reserved",
    safe_bytes: 4e9,
    lag_bytes: 0,
    keep_bytes: 4e9,
    ...flags,
    ...overrides,
  };
}
const logical = (name: string, overrides: Partial<UserSlot> = {}) =>
  slot(name, { slot_type: "logical", database: "shop", pins_rows: true, ...overrides });

describe("user-defined physical slots on a follower", () => {
  it("are created and advanced to match the leader", () => {
    const plan = planSlots([slot("barman"), slot("fresh", { restart_lsn: null })], [], new Set());
    expect(plan).toMatchObject({
      drop: [],
      create: [
        { name: "barman", reserve: true },
        { name: "fresh", reserve: false },
      ],
      advance: [{ name: "barman", has: "0/3000000" }],
      ofLeader: ["barman", "fresh"],
    });
  });

  it("are dropped when the leader drops them, unless active or created locally", () => {
    const localSlots = [slot("barman"), slot("used", { active: true }), slot("mine")];
    const plan = planSlots([], localSlots, new Set(["barman", "used"]));
    expect(plan).toMatchObject({ drop: ["barman"], create: [], ofLeader: ["used"], gone: [] });
  });

  it("are recreated if they reserve no WAL, have lost WAL or hold back xmin", () => {
    const localSlots = [
      slot("a", { restart_lsn: null }),
      slot("b", { wal_status: "lost" }),
      slot("c", { pins_rows: true }),
    ];
    const plan = planSlots([slot("a"), slot("b"), slot("c"), slot("d")], [...localSlots, slot("d")], new Set());
    expect(plan.drop).toEqual(["a", "b", "c"]);
    expect(plan.create.map(({ name }) => name)).toEqual(["a", "b", "c"]);
  });

  it("are reported if they would start after their consumer's position", () => {
    const localSlots = [slot("barman", { restart_lsn: "0/9000000" })];
    expect(findSlotsMissingWal([slot("barman")], localSlots, () => false)).toEqual(["barman"]);
    expect(findSlotsMissingWal([slot("barman")], localSlots, () => true)).toEqual([]);
    expect(findSlotsMissingWal([slot("barman", { restart_lsn: "0/9000000" })], localSlots, () => false)).toEqual([]);
  });
});

describe("logical slots", () => {
  it("of a former leader are dropped, whether or not the new leader has them", () => {
    const localSlots = [logical("cdc"), logical("sync"), logical("reads_here")];
    const plan = planSlots([logical("sync", { failover: true })], localSlots, new Set(["cdc", "sync"]));
    expect(plan.drop).toEqual(["cdc", "sync"]);
    expect(plan.gone.map(({ slot_name }) => slot_name)).toEqual(["cdc"]);
  });

  it("that PostgreSQL synchronizes are left alone", () => {
    const copy = logical("sync", { failover: true, synced: true });
    expect(planSlots([logical("sync", { failover: true })], [copy], new Set()).drop).toEqual([]);
    expect(planSlots([], [copy], new Set(["sync"])).drop).toEqual([]);
  });

  it("that a failover would lose are reported in advance", () => {
    expect(leaderSlotProblems([slot("barman"), logical("sync", { failover: true })], 18, 4e9)).toEqual([]);
    const [problem] = leaderSlotProblems([logical("cdc"), logical("audit")], 15, 4e9);
    expect(problem?.text).toContain("cdc (shop), audit (shop)");
    expect(isOnlyWarning(problem ?? {})).toBe(true);
    const [fixable] = leaderSlotProblems([logical("cdc")], 17, 4e9);
    expect(fixable?.next).toContain("failover = true");
    expect(isOnlyWarning(fixable ?? {})).toBe(false);
    expect(leaderSlotProblems([slot("barman", { wal_status: "lost" })], 18, 4e9)[0]?.code).toBe("slot_cut_off");
    const problemCodes = (safe_bytes: number | null) =>
      leaderSlotProblems([slot("barman", { wal_status: "extended", safe_bytes })], 18, 4e9).map(({ code }) => code);
    expect([problemCodes(2e9), problemCodes(9e8), problemCodes(null)]).toEqual([[], ["slot_far_behind"], []]);
    const retaining = (name: string, lag_bytes: number) =>
      leaderSlotProblems([slot(name, { lag_bytes })], 18, 4e9).map(({ code }) => code);
    expect([retaining("barman", 3e9), retaining("barman", 5e9)]).toEqual([[], ["slot_retains_wal"]]);
    expect(retaining(ARCHIVE_SLOT, 5e9)).toEqual([]);
    const idle = [logical("sync", { failover: true, active: false }), slot("barman", { active: false })];
    const unconsumed = followerSlotProblems(idle, [], ["barman"]);
    expect(unconsumed.map(({ code }) => code)).toEqual(["logical_slot_unconsumed", "physical_slot_unconsumed"]);
    for (const persistent of [[], unconsumed])
      expect(reportedSlotProblems(unconsumed, persistent).filter(isOnlyWarning).filter(needsConsent)).toHaveLength(2);
    const duringTableSync = (subscriber: boolean, table: boolean) =>
      followerSlotProblems(
        [
          logical("sub", { failover: true, active: subscriber }),
          logical("pg_1_sync_2_3", { failover: true, active: table }),
        ],
        [logical("sub", { synced: true })],
        [],
      ).map(({ code }) => code);
    expect(duringTableSync(true, false)).toEqual([]);
    expect(followerSlotProblems([logical("pg_1_sync_2_3", { failover: true, active: false })], [], [])).toEqual([]);
    expect(duringTableSync(true, true)).toEqual(["logical_slot_not_synchronized"]);
    expect(duringTableSync(false, false)).toEqual(["logical_slot_unconsumed"]);
    const leader = [logical("sync", { failover: true, active: true })];
    const missing = followerSlotProblems(leader, [], []);
    expect(reportedSlotProblems(missing, [])).toMatchObject([{ code: "logical_slot_synchronizing" }]);
    expect(reportedSlotProblems(missing, missing)).toMatchObject([{ code: "logical_slot_not_synchronized" }]);
    expect(followerSlotProblems(leader, [logical("sync", { synced: true })], [])).toEqual([]);
    const late = followerSlotProblems([], [], ["quorate_archive", "barman"]);
    expect(late.map(({ code }) => code)).toEqual(["archive_needs_leader", "slot_copy_begins_late"]);
    expect(reportedSlotProblems(late, [])).toMatchObject([{ code: "slot_copy_begins_late" }]);
    expect(late[1]?.text).toContain("barman");
  });
});

describe("slots that logical subscribers wait for", () => {
  const sender = (id: string, flushLsn: bigint, state = "streaming"): WalsenderRow => {
    const positions = { sentLsn: flushLsn, writeLsn: flushLsn, replayLsn: flushLsn };
    return { applicationName: `${id}@7`, backendPid: 1, state, slot: `quorate_${id}_x`, flushLsn, ...positions };
  };
  const names = 'ANY 1 ("n2@7", "n3@7")';

  it("selects the most advanced standby and keeps it while it streams", () => {
    const both = [sender("n2", 5n), sender("n3", 9n)];
    expect(slotsToWaitFor(names, both, [])).toEqual(["quorate_n3_x"]);
    expect(slotsToWaitFor(names, both, ["quorate_n2_x"])).toEqual(["quorate_n2_x"]);
    expect(slotsToWaitFor(names, [sender("n2", 5n, "catchup"), sender("n3", 9n)], ["quorate_n2_x"])).toEqual([
      "quorate_n3_x",
    ]);
    expect(slotsToWaitFor('ANY 2 ("n2@7", "n3@7")', both, [])).toEqual(["quorate_n2_x", "quorate_n3_x"]);
  });

  it("selects none if the leader is the only member, since a dropped slot would block forever", () => {
    expect(slotsToWaitFor('ANY 1 ("n1/own@7")', [{ ...sender("n1/own", 9n), slot: null }], ["quorate_n2_x"])).toEqual(
      [],
    );
  });

  it("never selects an asynchronous standby, and changes nothing while too few are streaming", () => {
    expect(slotsToWaitFor(names, [sender("n4", 9n)], [])).toBeNull();
    expect(slotsToWaitFor("", [sender("n2", 9n)], [])).toBeNull();
  });
});
