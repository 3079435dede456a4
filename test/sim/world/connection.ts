import type { Names, Postgres } from "./postgres.js";
import type { Tip } from "./wal.js";

/** A replication connection, from the walsender to the walreceiver. */
export interface Connection {
  readonly up: Postgres;
  readonly down: Postgres;
  readonly upEpoch: number;
  readonly downEpoch: number;
  /** The follower's incarnation when it connected. */
  readonly incarnation: string;
  /** application_name: `n2@7`. */
  readonly name: string;
  readonly pid: number;
  /** The names that this walsender has loaded. A reload reaches each process at another moment (docs/development/postgres.md#trap-15). */
  names: Names;
  /** What waits until the names that it is loading are loaded; null while it loads none. */
  loading: (() => void)[] | null;
  upOpen: boolean;
  downOpen: boolean;
  sending: boolean;
  /** The end of the WAL that the other end had when it last had something to send. */
  ahead: Tip | null;
  sent: Tip | null;
  /** The flushed LSN that the follower has last reported. */
  reported: number;
  /** The follower's log has diverged. It reports its position all the same, and gets no WAL (docs/development/postgres.md#trap-1). */
  readonly diverged: boolean;
}
