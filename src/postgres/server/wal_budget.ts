/** Derives the limits on retained WAL from the disk: design/replication.md#wal-budget. Performs no I/O. */

import { MB } from "../../platform/format.js";

const GB = 1024 * MB;
export const DEFAULT_KEEP_BYTES = 4 * GB;
export const DEFAULT_MAX_WAL_BYTES = GB;
/** With less, an ordinary checkpoint could invalidate the slot of a streaming standby. */
export const SLOT_SEGMENTS_MIN = 4;
/** PostgreSQL does not start with a lower `max_wal_size`. */
const SEGMENTS_MIN = 2;

/** Next to the generated postgresql.conf, which includes it last. It lists only the limits that differ there. */
export const WAL_BUDGET_FILE = "wal_budget.conf";

/** In bytes. */
export type WalLimits = Readonly<Record<"max_slot_wal_keep_size" | "wal_keep_size" | "max_wal_size", number>>;

/** Removes the values of ALTER SYSTEM, which would override the budget. */
export const NO_ALTERED_RETENTION = { max_slot_wal_keep_size: null, wal_keep_size: null } as const;

/** The limits on a large disk. Spelled as on the command line of 0.4.0, so that an upgrade leaves no pending restart. */
export function retentionSettings(keepKb = DEFAULT_KEEP_BYTES / 1024): Record<string, string> {
  // PostgreSQL retains `wal_keep_size` even if no slot needs it, so it must not exceed the slot limit.
  return { max_slot_wal_keep_size: `${keepKb}kB`, wal_keep_size: keepKb * 1024 < GB ? `${keepKb}kB` : "1GB" };
}

/** `rejoin.keep_wal`. */
export function keepBytesOf({ slotWalKeepKb }: { readonly slotWalKeepKb?: number | undefined }): number {
  return slotWalKeepKb === undefined ? DEFAULT_KEEP_BYTES : slotWalKeepKb * 1024;
}

export interface WalFacts {
  /** The size of pg_wal plus the free space of its disk. Writing or removing WAL does not change it. */
  readonly spaceBytes: number;
  readonly segmentBytes: number;
  /** `rejoin.keep_wal`. */
  readonly keepBytes: number;
  /** Null if the user has not chosen a `max_wal_size`. */
  readonly maxWalBytes: number | null;
  /** What the slots retain, apart from those of members that are down. */
  readonly neededBytes: number;
}

/** The slot limit is that for members. `wal_release.ts` raises it for other slots. */
export function walLimits({ spaceBytes, segmentBytes, keepBytes, maxWalBytes, neededBytes }: WalFacts): WalLimits {
  const segments = (bytes: number, min: number) => Math.max(Math.floor(bytes / segmentBytes), min) * segmentBytes;
  const quarter = segments(spaceBytes / 4, SEGMENTS_MIN);
  const maxWal = maxWalBytes ?? Math.min(DEFAULT_MAX_WAL_BYTES, quarter);
  // Only a checkpoint applies the limits. More WAL arrives before it ends, and the tables grow too.
  const headroom = Math.min(3 * maxWal, 3 * quarter);
  const isNeeded = neededBytes > (spaceBytes - headroom) / 2;
  return {
    max_slot_wal_keep_size: Math.min(
      keepBytes,
      segments(spaceBytes - (isNeeded ? headroom / 2 : headroom), SLOT_SEGMENTS_MIN),
    ),
    wal_keep_size: Math.min(keepBytes, GB, quarter),
    max_wal_size: maxWal,
  };
}

/** The content of `WAL_BUDGET_FILE`. */
export function walBudgetText(facts: WalFacts, limits: WalLimits): string {
  const ample = walLimits({ ...facts, spaceBytes: Number.POSITIVE_INFINITY });
  const changed = (Object.keys(limits) as (keyof WalLimits)[]).filter((name) => limits[name] !== ample[name]);
  return changed.map((name) => `${name} = ${limits[name] / MB}MB\n`).join("");
}
