/** Decides which retained WAL is released, in order of cost: design/replication.md#wal-budget. Performs no I/O. */

import { MB } from "../../platform/format.js";
import { DEFAULT_MAX_WAL_BYTES, SLOT_SEGMENTS_MIN, type WalFacts, type WalLimits, walLimits } from "./wal_budget.js";

/** A full disk is imminent if the space lasts for less than this, which must cover a forced checkpoint. */
const IMMINENT_S = 60;
const IMMINENT_BYTES_MIN = 128 * MB;
/** On a large disk, this share of the space stays free for a sudden load. */
const FREE_SHARE = 1 / 32;
/** Stands for no limit, on a file system that reports no size. */
const LIMIT_MAX_BYTES = 2 ** 30 * MB;
/** Keeps PostgreSQL's limit ahead of a slot between two checks. */
const LIMIT_PER_LAG = 1.25;
/** The share of the disk's limit from which a protected slot is reported. */
const WARNING_SHARE = 0.75;
/** Covers the rounding of `WalFacts.spaceBytes`. */
const SPACE_MARGIN = 1.15;

export type RetainingSlot = {
  readonly name: string;
  /** A user's slot or the archive slot. Unlike a member's, its WAL cannot be replaced by a clone. */
  readonly isProtected: boolean;
  readonly isActive: boolean;
  readonly lagBytes: number;
  /** It retains WAL that the last checkpoint does not need. */
  readonly isBehindCheckpoint: boolean;
};

export interface WalUsage {
  readonly slots: readonly RetainingSlot[];
  /** `WalFacts.spaceBytes` without rounding and hysteresis. */
  readonly exactSpaceBytes: number;
  readonly bytesPerS: number;
  readonly isStreaming: boolean;
}

export interface ReleasePlan {
  readonly limits: WalLimits;
  /** The slots of absent members that the limit no longer invalidates, since PostgreSQL has one for all slots. */
  readonly drop: readonly RetainingSlot[];
  /** Protected slots to warn about. Includes `released`. */
  readonly atRisk: readonly RetainingSlot[];
  /** Protected slots that the next checkpoint invalidates. */
  readonly released: readonly RetainingSlot[];
}

export function largestLag(slots: readonly RetainingSlot[]): number {
  return Math.max(0, ...slots.map(({ lagBytes }) => lagBytes));
}

/** What the slots retain, apart from those of members that are down. */
export function neededBytes(slots: readonly RetainingSlot[]): number {
  return largestLag(slots.filter(({ isProtected, isActive }) => isProtected || isActive));
}

function imminentBytes({ segmentBytes }: WalFacts, { bytesPerS, exactSpaceBytes }: WalUsage): number {
  const forWrites = Math.max(IMMINENT_BYTES_MIN, SLOT_SEGMENTS_MIN * segmentBytes, bytesPerS * IMMINENT_S);
  return Math.max(forWrites, exactSpaceBytes * FREE_SHARE);
}

/** What the disk allows a slot, which leaves enough space until the next regular checkpoint. */
function diskLimit(facts: WalFacts): number {
  return walLimits({ ...facts, keepBytes: facts.spaceBytes * (1 - FREE_SHARE) }).max_slot_wal_keep_size;
}

/** `rejoin.keep_wal` applies only to members. Nothing but the disk limits a protected slot. */
export function planRelease(facts: WalFacts, usage: WalUsage): ReleasePlan {
  const limits = walLimits(facts);
  const memberLimit = limits.max_slot_wal_keep_size;
  const guarded = usage.slots.filter(({ isProtected }) => isProtected);
  if (guarded.length === 0) return { limits, drop: [], atRisk: [], released: [] };
  const limit = Math.max(memberLimit, protectedLimit(facts, usage));
  // Dropping a slot frees nothing while another one needs the same WAL.
  const dropAbove = Math.max(memberLimit, neededBytes(usage.slots));
  return {
    limits: { ...limits, max_slot_wal_keep_size: limit },
    drop: usage.slots.filter((slot) => slot.isBehindCheckpoint && slot.lagBytes > dropAbove),
    atRisk: guarded.filter(({ lagBytes }) => lagBytes > diskLimit(facts) * WARNING_SHARE),
    released: guarded.filter(({ lagBytes }) => lagBytes > limit),
  };
}

/** Stays above every needed slot until their WAL alone leaves too little space. */
function protectedLimit(facts: WalFacts, usage: WalUsage): number {
  const { segmentBytes, spaceBytes, keepBytes } = facts;
  if (!Number.isFinite(spaceBytes)) return LIMIT_MAX_BYTES;
  const needed = neededBytes(usage.slots);
  // A standby cannot remove WAL before the next regular checkpoint.
  const safe = diskLimit({ ...facts, spaceBytes: usage.exactSpaceBytes, neededBytes: needed });
  const allowed = usage.isStreaming ? safe : Math.max(safe, usage.exactSpaceBytes - imminentBytes(facts, usage));
  // PostgreSQL compares whole segments.
  if (needed > allowed) return (Math.floor(allowed / segmentBytes) - 1) * segmentBytes;
  // Without its sidecar, a node keeps this limit and advances no slot, which must not fill a large disk.
  const ahead = Math.min(spaceBytes, Math.max(keepBytes, spaceBytes / 2, needed * 2));
  // Each change needs a reload, so the limit moves in large steps.
  const step = Math.max(1, Math.floor(spaceBytes / 16 / segmentBytes)) * segmentBytes;
  return Math.floor(Math.max(ahead, needed * LIMIT_PER_LAG, needed + step) / step) * step;
}

/** A forced checkpoint slows down every commit. It must be able to remove WAL, and a full disk must be imminent. */
export function needsCheckpoint(facts: WalFacts, usage: WalUsage, walBytes: number): boolean {
  const limit = planRelease(facts, usage).limits.max_slot_wal_keep_size;
  const remaining = neededBytes(usage.slots.filter(({ lagBytes }) => lagBytes <= limit)) + 2 * facts.segmentBytes;
  const kept = Math.max(walLimits(facts).max_slot_wal_keep_size, Math.min(remaining, limit), facts.spaceBytes / 2);
  return walBytes > kept && usage.exactSpaceBytes - walBytes < imminentBytes(facts, usage);
}

/** The space for WAL with which no slot is released: the inverse of `walLimits`. */
export function spaceForSlots(facts: WalFacts, slots: readonly RetainingSlot[]): number {
  const headroom = 3 * (facts.maxWalBytes ?? DEFAULT_MAX_WAL_BYTES);
  const spaces = slots
    .filter((slot) => slot.isBehindCheckpoint && slot.lagBytes > SLOT_SEGMENTS_MIN * facts.segmentBytes)
    .map(({ isProtected, isActive, lagBytes }) =>
      isProtected || isActive
        ? Math.min(lagBytes + headroom / 2, (lagBytes * 8) / 5)
        : Math.min(lagBytes + headroom, lagBytes * 4),
    );
  return Math.max(0, ...spaces.map((bytes) => (bytes + facts.segmentBytes) * SPACE_MARGIN));
}
