/** The public types of `quorate/feed`. The package ships type declarations only for this file and index.ts. */

export interface FeedOptions {
  /**
   * A connection URI that lists all nodes, as printed by `quorate uri`:
   * `postgresql://role@10.0.0.1:5432,10.0.0.2:5432/shop`. The role needs the REPLICATION attribute. The password is
   * read from the URI, PGPASSWORD or ~/.pgpass. libpq's keyword/value form, parameters and PG* variables apply too.
   */
  readonly uri: string;
  /** The publication or publications to stream changes from. */
  readonly publication: string | readonly string[];
  /**
   * The name of the logical replication slot that stores this consumer's position. Each consumer needs its own slot.
   */
  readonly slot: string;
  /**
   * Where to start. `resume` (default): after the last `ack`. `snapshot`: with a snapshot of the tables, followed by
   * all later changes. `now`: with the transactions committed from now on. Both `snapshot` and `now` drop the slot if
   * it exists, discarding its position.
   */
  readonly start?: "resume" | "snapshot" | "now";
  /**
   * For consumers that store their own position: the `lsn` of the last transaction processed. That transaction and all
   * earlier ones are skipped.
   */
  readonly after?: string;
  /**
   * Aborting the signal ends the feed, like `break`. In the middle of a transaction, the loop over its changes throws
   * the abort reason, because the consumer has received only some of them.
   */
  readonly signal?: AbortSignal;
  /** Receives human-readable status messages, such as why the feed is waiting or reconnecting. */
  readonly onNote?: (note: string) => void;
}

export interface Feed extends AsyncIterable<Transaction> {
  /** Equivalent to calling `ack` on the transaction with this `lsn`. */
  ack(lsn: string): void;
  /** Returns this consumer's lag. Null while there is no leader, and during the initial snapshot. */
  progress(): Promise<Progress | null>;
}

/**
 * An error that ends the feed. After any other error the feed reconnects.
 *
 * `place_lost`: the feed cannot continue without a gap and must be restarted with `start: "snapshot"` or `start:
 * "now"`. `refused`: a problem, described in the message, must be fixed first.
 */
export interface FeedFailure extends Error {
  readonly name: "FeedError";
  readonly code: "place_lost" | "refused";
}

export interface Transaction {
  /** The LSN of the commit record. It increases with each commit, including across failovers. */
  readonly lsn: string;
  /**
   * True for the initial snapshot produced by `start: "snapshot"`. It contains only inserts and replaces all data
   * received earlier.
   */
  readonly snapshot: boolean;
  readonly committedAt: Date;
  /** Can be iterated once, and only before the next transaction is requested. Unread changes are skipped. */
  readonly changes: AsyncIterable<Change>;
  /** Acknowledges this transaction and all earlier ones, so that they need not be delivered again. */
  ack(): void;
}

export type Change = Insert | Update | Delete | Truncate;

/** Values by column name, in PostgreSQL's text format, so that no precision is lost. */
export type Row = Readonly<Record<string, string | null>>;

export interface Insert {
  readonly kind: "insert";
  readonly table: Table;
  readonly row: Row;
}

export interface Update {
  readonly kind: "update";
  readonly table: Table;
  /** The row after the change, without the columns in `unchanged`. */
  readonly row: Row;
  /**
   * The values of the key columns before the change. Never empty: PostgreSQL rejects an UPDATE of a published table
   * that has no replica identity.
   */
  readonly key: Row;
  /** Columns with TOASTed values that this update did not modify. PostgreSQL does not send these values. */
  readonly unchanged: readonly string[];
}

export interface Delete {
  readonly kind: "delete";
  readonly table: Table;
  /** The key columns of the deleted row. */
  readonly key: Row;
}

export interface Truncate {
  readonly kind: "truncate";
  readonly tables: readonly Table[];
  readonly cascade: boolean;
  readonly restartIdentity: boolean;
}

/** Changes to a table share one `Table` object. A new object is created when the columns change. */
export interface Table {
  readonly schema: string;
  readonly name: string;
  readonly columns: readonly Column[];
}

export interface Column {
  readonly name: string;
  /** The OID of the column's type in `pg_type`. */
  readonly type: number;
  /** Whether the column is part of the replica identity, which by default is the primary key. */
  readonly key: boolean;
}

export interface Progress {
  /** Bytes of WAL that the leader has written since the last acknowledged transaction. */
  readonly lagBytes: bigint;
  /** Seconds since the commit of the oldest unacknowledged transaction, or 0 if there is none. */
  readonly lagSeconds: number;
  /**
   * Bytes of WAL that can still be written before PostgreSQL invalidates this consumer's slot. Null if there is no
   * limit.
   */
  readonly sparedBytes: bigint | null;
}
