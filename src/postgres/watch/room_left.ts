/** From the free bytes of each disk to what the others and people are told. */

import type { Room, Trouble } from "../../core/messages/postgres_facts.js";
import { explain, hasCode } from "../../platform/errors.js";
import { formatMegabytes, MB } from "../../platform/format.js";

/**
 * Postgres makes a WAL segment as a whole, and panics if it cannot. So a node needs room for the next one, and as much
 * again for the tables that grow until the next look. That holds on a disk of any size: 5 % of a small one is less than a
 * segment, and with 5 % of 10 TB Postgres works well for weeks. Whoever wants to know earlier has the metric.
 */
const SEGMENTS_NEEDED = 2;
/** For clusters with small segments: a checkpoint of such a one writes as much as any other. */
const NEEDED_AT_LEAST = 32 * MB;
/** A node has room again only with so much more: the files that come and go with each checkpoint must not make it flap. */
const ENOUGH_AGAIN = 2;
/** With so much more, a reserve leaves enough. */
const AMPLE = 3;

export interface Disk {
  /** What lies there, for people. */
  readonly what: string;
  readonly path: string;
  readonly freeBytes: number;
}

export interface RoomLeft {
  readonly room: Room;
  readonly fullest: Disk;
  /** Postgres may be unable to make its next segment right now. */
  readonly none: boolean;
  /** Some of it can be held in reserve. */
  readonly ample: boolean;
  readonly trouble: Trouble | null;
}

/** @param lackedBefore what the last look found. Null: no disk has told its room. */
export function roomLeft(disks: readonly Disk[], segmentBytes: number, lackedBefore: boolean): RoomLeft | null {
  const [first, ...others] = disks;
  if (first === undefined) return null;
  // Places on one disk differ by what was written between two looks: then the first of them is named.
  const fullest = others.reduce((least, disk) => (disk.freeBytes <= least.freeBytes - MB ? disk : least), first);
  const needed = Math.max(SEGMENTS_NEEDED * segmentBytes, NEEDED_AT_LEAST);
  const again = needed * ENOUGH_AGAIN;
  const lacking = fullest.freeBytes < (lackedBefore ? again : needed);
  return {
    room: { freeBytes: inSteps(fullest.freeBytes), lacking },
    fullest,
    none: fullest.freeBytes < segmentBytes,
    ample: fullest.freeBytes >= needed * AMPLE,
    trouble: lacking ? diskFull(fullest, lackedBefore ? again : needed, again) : null,
  };
}

function diskFull({ what, path, freeBytes }: Disk, needed: number, again: number): Trouble {
  return {
    code: "disk_full",
    text: `the disk of ${what} is full: ${megabytes(freeBytes)} free in ${path}, and Postgres needs ${megabytes(needed)} to go on writing`,
    next: `make that disk larger, or free ${megabytes(again)} on it: drop tables, or remove files that are not of Postgres; all else goes on by itself then`,
  };
}

/** What Linux, a quota and Postgres say of a write without room; 53100 is Postgres' `disk_full`. */
const NO_SPACE = ["ENOSPC", "EDQUOT", "53100"];

function saysNoSpace(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return hasCode(error, ...NO_SPACE) || /no space left on device/i.test(error.message) || saysNoSpace(error.cause);
}

/**
 * Why an operation on Postgres failed, if that is for want of room; else null. A Postgres without room panics, and then the
 * operation sees no more than a session that ended.
 */
export function whyNoSpace(error: unknown, left: RoomLeft | null): string | null {
  const said = saysNoSpace(error);
  if (left !== null && (left.none || (said && left.room.lacking))) {
    const { path, freeBytes } = left.fullest;
    // Without a word of Postgres itself, the other reason may be the true one.
    const seen = said ? "" : ` (it saw: ${explain(error)})`;
    return `no space left on device: ${megabytes(freeBytes)} free in ${path}; make that disk larger, or remove files from it${seen}`;
  }
  return said ? `no space left on device, at that moment: ${explain(error)}; see what fills that disk` : null;
}

/** Down to the next of eight steps between two powers of two, and to whole MB. */
export function inSteps(bytes: number): number {
  const step = Math.max(MB, 2 ** (Math.floor(Math.log2(Math.max(bytes, 1))) - 3));
  return Math.floor(bytes / step) * step;
}

export function megabytes(bytes: number): string {
  return formatMegabytes(inSteps(bytes), Math.floor);
}
