import type { Problem } from "../../core/messages/postgres_facts.js";
import type { ProblemCode } from "../../core/messages/status_codes.js";
import { identifier, literal, psqlCommand, runOnServer, sql } from "../../core/sql_hint.js";
import { formatMegabytes } from "../../platform/format.js";
import type { UserSlot } from "../sql/slots.js";
import { traitsOf } from "../versions.js";
import { ARCHIVE_SLOT } from "./slots.js";

/**
 * A consumer is reported when less than this fraction of the slot's WAL limit remains, which leaves time to restart it.
 */
const LOW_HEADROOM_FRACTION = 0.25;

const BEGINS_LATE = "slot_copy_begins_late";
const LOGICAL_UNCONSUMED = "logical_slot_unconsumed";
const PHYSICAL_UNCONSUMED = "physical_slot_unconsumed";
const NOT_SYNCHRONIZED = "logical_slot_not_synchronized";

/**
 * Reports the leader's slots that the next failover or checkpoint would lose, and those that may have been forgotten.
 * @param keepBytes `rejoin.keep_wal`, which the disks are expected to have space for.
 */
export function leaderSlotProblems(slots: readonly UserSlot[], major: number, keepBytes: number): readonly Problem[] {
  const logical = slots.filter(({ slot_type, failover }) => slot_type === "logical" && !failover);
  const supportsSync = traitsOf(major).failoverSlots;
  const unretained = slots.filter(isWalUnretained);
  const behind = slots.filter((slot) => !isWalUnretained(slot) && isFarBehind(slot));
  const large = slots.filter(
    (slot) =>
      slot.slot_name !== ARCHIVE_SLOT &&
      (slot.lag_bytes ?? 0) > keepBytes &&
      ![...unretained, ...behind].includes(slot),
  );
  const problems: Problem[] = [];
  if (logical[0] !== undefined)
    problems.push({
      code: supportsSync ? "logical_slot_ends_with_leader" : "logical_slot_kept_by_leader_alone",
      text:
        `a failover or switchover would lose ${formatSlots(logical)}: ` +
        `${supportsSync ? "failover is not enabled" : `PostgreSQL ${major} cannot synchronize logical slots to standbys`}`,
      next: supportsSync
        ? enableFailoverHint(logical[0])
        : "after a failover, recreate the slot and resynchronize the subscriber; PostgreSQL 17 and later can " +
          "preserve logical slots",
    });
  if (unretained.length > 0)
    problems.push({
      code: "slot_cut_off",
      text: `WAL needed by ${formatSlots(unretained)} is no longer retained: the consumer's lag exceeds the disk space`,
      next: `restart the consumer with a new slot${dropHint(unretained)}`,
    });
  if (behind.length > 0)
    problems.push({
      code: "slot_far_behind",
      text: `the consumer of ${formatSlots(behind)} is lagging, and WAL that it has not read will soon be removed`,
      next: `start the consumer, or add disk space${dropHint(behind)}`,
    });
  if (large.length > 0)
    problems.push({
      code: "slot_retains_wal",
      text: `the consumer of ${formatSlots(large)} is more than ${formatMegabytes(keepBytes)} behind, and its WAL is retained until the disk is nearly full`,
      next: `start the consumer${dropHint(large)}`,
    });
  return problems;
}

/**
 * The commit guard enables the option when decoding starts. A subscription has the name of its slot by default, and must
 * be disabled for this change.
 */
function enableFailoverHint({ slot_name }: UserSlot): string {
  const alter = sql`ALTER SUBSCRIPTION ${identifier(slot_name)}`;
  const statements = [sql`${alter} DISABLE`, sql`${alter} SET (failover = true)`, sql`${alter} ENABLE`];
  return `start its consumer; without the commit guard, create the slot with failover = true, or ${runOnServer("the subscriber", null, ...statements)}`;
}

/** Names one slot, since each needs a decision of its own. */
function dropHint(slots: readonly UserSlot[]): string {
  const slot = slots.find(({ slot_name }) => slot_name !== ARCHIVE_SLOT);
  if (slot === undefined) return "";
  const drop = sql`SELECT pg_catalog.pg_drop_replication_slot(${literal(slot.slot_name)})`;
  return `; if slot ${slot.slot_name} is no longer used, run: ${psqlCommand({ database: slot.database ?? undefined }, drop)}`;
}

function isWalUnretained({ wal_status }: UserSlot): boolean {
  return wal_status === "lost" || wal_status === "unreserved";
}

/** An archive backlog is reported as a separate problem. */
function isFarBehind({ slot_name, safe_bytes, keep_bytes }: UserSlot): boolean {
  return slot_name !== ARCHIVE_SLOT && safe_bytes !== null && safe_bytes < keep_bytes * LOW_HEADROOM_FRACTION;
}

/** Reports the leader's slots that would be missing or incomplete if this follower were promoted. */
export function followerSlotProblems(
  leader: readonly UserSlot[],
  local: readonly UserSlot[],
  late: readonly string[],
): readonly Problem[] {
  const synced = new Set(local.filter((slot) => slot.synced && slot.wal_status !== "lost").map((s) => s.slot_name));
  const missing = leader.filter(
    (slot) =>
      slot.failover && slot.wal_status !== "lost" && !synced.has(slot.slot_name) && !isCopyingTable(slot, leader),
  );
  const problems: Problem[] = [];
  if (missing.length > 0 && missing.every(({ active }) => !active))
    problems.push(unconsumedProblem(LOGICAL_UNCONSUMED, missing));
  else if (missing.length > 0)
    problems.push({
      code: NOT_SYNCHRONIZED,
      text:
        `${formatSlots(missing)} ${missing.length > 1 ? "are" : "is"} not yet synchronized to this follower and would be ` +
        "lost if it were promoted",
      next:
        "keep the subscriber running; synchronization requires sync_replication_slots = on, hot_standby_feedback = " +
        "on and wal_level = logical",
    });
  if (late.includes(ARCHIVE_SLOT))
    problems.push({
      code: "archive_needs_leader",
      text: "this follower is missing WAL that has not been archived yet; promoting it could leave an archive gap",
      next:
        "wait for the leader to archive the WAL before a switchover to this node; quorate status reports " +
        "archive_command failures",
    });
  const consumers = late.filter((name) => name !== ARCHIVE_SLOT);
  const lateSlots = leader.filter(({ slot_name }) => consumers.includes(slot_name));
  if (lateSlots.length > 0 && lateSlots.every(({ active }) => !active))
    problems.push(unconsumedProblem(PHYSICAL_UNCONSUMED, lateSlots));
  else if (consumers.length > 0)
    problems.push({
      code: BEGINS_LATE,
      text:
        `this follower is missing WAL that the consumer of slot ${consumers.join(", ")} still needs, and could ` +
        "not send that WAL if it were promoted",
      next: `wait for the consumer to catch up before a switchover to this node${dropHint(lateSlots)}`,
    });
  return problems;
}

export function isTableSync({ slot_name }: UserSlot): boolean {
  return /^pg_\d+_sync_\d+_\d+$/.test(slot_name);
}

/**
 * A table synchronization slot is inactive while its subscriber copies the table, which can take hours. After a
 * failover, the subscriber repeats that copy with a new slot. A stopped subscriber may have finished it already.
 */
function isCopyingTable(slot: UserSlot, all: readonly UserSlot[]): boolean {
  // Empty for a migration, which repeats the copy in either case.
  const subscriptions = all.filter(
    (other) => other.failover && other.database === slot.database && !isTableSync(other),
  );
  return isTableSync(slot) && !slot.active && subscriptions.every(({ active }) => active);
}

/** A warning, because no repair of the node ends it. A switchover to the node still needs consent. */
function unconsumedProblem(code: ProblemCode, slots: readonly UserSlot[]): Problem {
  return {
    code,
    text:
      `no consumer is connected to ${formatSlots(slots)}. This follower cannot copy a slot until it advances, and a ` +
      "promotion would lose its position",
    next: `start the consumer${dropHint(slots)}`,
  };
}

/**
 * Selects the problems to report. The archiver is often briefly behind a new clone, so that counts only if it persists.
 * A missing slot is a warning until then. WAL that is missing for a user's slot counts at once.
 */
export function reportedSlotProblems(found: readonly Problem[], persistent: readonly Problem[]): readonly Problem[] {
  const recent = found.filter(
    (problem) => [NOT_SYNCHRONIZED, LOGICAL_UNCONSUMED].includes(problem.code) && !persistent.includes(problem),
  );
  const next = "keep the subscriber running, and postpone a switchover to this node; this takes up to a minute";
  const lasting = found.filter(
    (problem) => [BEGINS_LATE, PHYSICAL_UNCONSUMED].includes(problem.code) || persistent.includes(problem),
  );
  return [...lasting, ...recent.map(({ text }) => ({ code: "logical_slot_synchronizing" as const, text, next }))];
}

export function formatSlots(slots: readonly Pick<UserSlot, "slot_name" | "database">[]): string {
  const names = slots.map(({ slot_name, database }) => (database === null ? slot_name : `${slot_name} (${database})`));
  return `slot${names.length > 1 ? "s" : ""} ${names.join(", ")}`;
}
