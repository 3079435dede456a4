/** Finds the logical slots that a leader change has lost: design/replication.md#user-slots */

import type { Problem } from "../../core/messages/postgres_facts.js";
import type { LostSlot, SlotName, SlotRecord } from "../../core/status/leaderships.js";
import type { UserSlot } from "../sql/slots.js";
import { formatSlots, isTableSync } from "./slot_problems.js";

/** The warning about a slot that nobody recreates ends after this time. */
const WARNING_MS = 24 * 3_600_000;

/** A subscriber replaces a table synchronization slot by itself, and an invalidated slot is already reported. */
export function usableLogicalSlots(slots: readonly UserSlot[]): readonly UserSlot[] {
  return slots.filter((slot) => slot.slot_type === "logical" && slot.wal_status !== "lost" && !isTableSync(slot));
}

export interface LeaderSlots {
  readonly term: number;
  readonly leader: string;
  readonly slots: readonly UserSlot[];
  /** The names of the slots that this node had before its promotion. Null if they are unknown. */
  readonly asStandby: readonly string[] | null;
  readonly unixMs: number;
}

/** The record for the leader's term. @param before the newest stored record, of this term or an earlier one. */
export function nextSlotRecord(before: SlotRecord | null, now: LeaderSlots): SlotRecord {
  const { term, leader, asStandby, unixMs } = now;
  const usable = usableLogicalSlots(now.slots);
  const find = ({ slot_name }: SlotName) => usable.find((slot) => slot.slot_name === slot_name);
  // A consumer may create a new slot under the same name at once, and so skip changes without an error.
  const wasKept = (slot: UserSlot | undefined) =>
    slot !== undefined && (slot.synced || before?.leader === leader || asStandby?.includes(slot.slot_name) !== false);
  const isNewTerm = before?.term !== term;
  const gone = isNewTerm ? (before?.logical ?? []).filter((slot) => !wasKept(find(slot))) : [];
  const lost = gone.map((slot) => ({ ...slot, term, at_unix_ms: unixMs }));
  const isOpen = (slot: LostSlot) => find(slot) === undefined && unixMs - slot.at_unix_ms < WARNING_MS;
  return {
    term,
    leader,
    logical: usable.map(({ slot_name, database }) => ({ slot_name, database })),
    lost: isNewTerm ? lost : (before?.lost ?? []),
    missing: [...(before?.missing ?? []), ...lost].filter(isOpen),
  };
}

export function lostSlotProblems(missing: readonly LostSlot[]): readonly Problem[] {
  if (missing.length === 0) return [];
  const terms = [...new Set(missing.map(({ term }) => term))].join(", ");
  const text = `the leader change to term ${terms} lost logical ${formatSlots(missing)}`;
  const next =
    "recreate the slot on the leader, and resynchronize its consumer, which has missed changes. The warning ends " +
    "when the slot exists again, or after 24 hours";
  return [{ code: "logical_slot_lost", text, next }];
}
