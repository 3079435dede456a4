import type { Postgres, SyncStandbyNames } from "./postgres.js";
import type { Tip } from "./wal.js";

/** A replication connection, from the walsender to the walreceiver. */
export interface Connection {
  readonly up: Postgres;
  readonly down: Postgres;
  readonly upEpoch: number;
  readonly downEpoch: number;
  readonly slot: string;
  /** application_name: `n2@7`. */
  readonly name: string;
  readonly pid: number;
  /**
   * The synchronous_standby_names that this walsender has loaded. Each process reloads at a different time
   * (design/postgres.md#trap-15).
   */
  syncStandbyNames: SyncStandbyNames;
  /** Callbacks waiting for the current reload, or null if none is in progress. */
  loading: (() => void)[] | null;
  upOpen: boolean;
  downOpen: boolean;
  sending: boolean;
  /** Since when the walreceiver has received nothing. Tracked only by `Replication.checkTimeout`. */
  silentSinceUs: number | null;
  /** The sender's WAL end when it last had something to send. */
  ahead: Tip | null;
  sent: Tip | null;
  /** The flush LSN that the follower last reported. */
  reported: number;
  /** A diverged follower still reports its position, but receives no WAL (design/postgres.md#trap-1). */
  readonly diverged: boolean;
}
