import type { NodeId } from "../ruleset/ruleset.js";
import type { Lsn } from "../wal/lsn.js";

/** This node's part in relaying WAL (design/regions.md#relays). */
export interface RelayState {
  /** The nodes that have a relay slot here, sorted. Null until the slots of an earlier sidecar were reconciled. */
  readonly served: readonly NodeId[] | null;
  /** False from the time that replication was stopped until a relay slot is next requested. */
  readonly mayHaveSlots: boolean;
  /** The interim receiver is starting, or was running at the last poll. PostgreSQL does not forward its WAL. */
  readonly isInterim: boolean;
  /** As of the last poll: PostgreSQL synchronizes logical slots, which it does only from a primary. */
  readonly synchronizesSlots: boolean;
  /** Set while the relay has more WAL than this node: the local flush LSN, and since when it is unchanged. */
  readonly waiting: { readonly flushLsn: Lsn; readonly sinceMs: number } | null;
  /** Consecutive connections to a relay that delivered no WAL. */
  readonly failures: number;
  /** After such a failure, this node accepts no relay before this time. Null once it has passed. */
  readonly retryAtMs: number | null;
  /** How often this sidecar could not change its relay slots. */
  readonly slotFailures: number;
  /** After such a failure, this node is no relay before this time. Null once it has passed. */
  readonly serveAtMs: number | null;
}

export const NO_RELAYING: RelayState = Object.freeze({
  served: null,
  mayHaveSlots: true,
  isInterim: false,
  synchronizesSlots: false,
  waiting: null,
  failures: 0,
  retryAtMs: null,
  slotFailures: 0,
  serveAtMs: null,
});
