import type { Trouble } from "../../core/messages/postgres_facts.js";
import type { UserSlot } from "../sql/slots.js";
import { ARCHIVE_SLOT } from "./slots.js";

/** From this version on Postgres copies a logical slot to followers, if it is marked for failover. */
const COPIES_SLOTS_FROM = 17;

/** What is left of the WAL that a slot may hold back, when its consumer is named: there must be time to start it again. */
const LITTLE_LEFT = 0.25;

/** What the next failover, or the next checkpoint, does to the slots of a leader. */
export function troublesOfLeader(slots: readonly UserSlot[], major: number): readonly Trouble[] {
  const logical = slots.filter(({ slot_type, failover }) => slot_type === "logical" && !failover);
  const copies = major >= COPIES_SLOTS_FROM;
  const cut = slots.filter(isCutOff);
  const behind = slots.filter((slot) => !isCutOff(slot) && isFarBehind(slot));
  const troubles: Trouble[] = [];
  if (logical.length > 0)
    troubles.push({
      code: copies ? "logical_slot_ends_with_leader" : "logical_slot_kept_by_leader_alone",
      text: `a failover or switchover loses ${named(logical)}: ${copies ? "not marked for failover" : `Postgres ${major} keeps logical slots on no other node`}`,
      next: copies
        ? "alter subscription NAME set (failover = true), or create the slot with failover = true"
        : "after it, create the slot again and let its subscriber copy the tables anew; Postgres 17 keeps such slots",
    });
  if (cut.length > 0)
    troubles.push({
      code: "slot_cut_off",
      text: `Postgres removes WAL that the consumer of ${named(cut)} has not read: it is further behind than rejoin.keep_wal`,
      next: "start the consumer again with a new slot, or drop the slot if nobody reads it",
    });
  if (behind.length > 0)
    troubles.push({
      code: "slot_far_behind",
      text: `the consumer of ${named(behind)} is far behind, and soon Postgres removes WAL that it has not read`,
      next: "start the consumer, or raise rejoin.keep_wal; drop the slot if its consumer has gone for good",
    });
  return troubles;
}

function isCutOff({ wal_status }: UserSlot): boolean {
  return wal_status === "lost" || wal_status === "unreserved";
}

/** What keeps the archive back is a trouble of its own. */
function isFarBehind({ slot_name, safe_bytes, keep_bytes }: UserSlot): boolean {
  return slot_name !== ARCHIVE_SLOT && safe_bytes !== null && safe_bytes < keep_bytes * LITTLE_LEFT;
}

/** What a follower lacks of the leader's slots. */
export function troublesOfFollower(
  leader: readonly UserSlot[],
  here: readonly UserSlot[],
  late: readonly string[],
): readonly Trouble[] {
  const synced = new Set(here.filter((slot) => slot.synced && slot.wal_status !== "lost").map((s) => s.slot_name));
  const missing = leader.filter((slot) => slot.failover && slot.wal_status !== "lost" && !synced.has(slot.slot_name));
  const troubles: Trouble[] = [];
  if (missing.length > 0)
    troubles.push({
      code: "logical_slot_not_synchronized",
      text: `${named(missing)} ${missing.length > 1 ? "are" : "is"} not on this follower yet, and would be lost if it led`,
      next: "let its subscriber read on; sync_replication_slots and hot_standby_feedback must be on, and wal_level logical",
    });
  if (late.includes(ARCHIVE_SLOT))
    troubles.push({
      code: "archive_needs_leader",
      text: "this follower lacks WAL that the archive does not have yet",
      next: "let the leader archive it before a switchover to this node: quorate status says if archive_command fails",
    });
  const consumers = late.filter((name) => name !== ARCHIVE_SLOT);
  if (consumers.length > 0)
    troubles.push({
      code: "slot_copy_begins_late",
      text: `this follower lacks WAL that the consumer of slot ${consumers.join(", ")} still needs`,
      next: "let the consumer catch up before a switchover to this node, or drop the slot if its consumer has gone for good",
    });
  return troubles;
}

function named(slots: readonly UserSlot[]): string {
  const names = slots.map(({ slot_name, database }) => (database === null ? slot_name : `${slot_name} (${database})`));
  return `slot${names.length > 1 ? "s" : ""} ${names.join(", ")}`;
}
