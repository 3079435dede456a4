/**
 * Confirms that a quorum has flushed the WAL up to an LSN, by committing a probe transaction. The commit returns only
 * after a quorum has flushed it, and therefore all earlier WAL. Clients rely on the same guarantee
 * (docs/concepts/guarantees.md#commits), so this works with every durability policy and needs no privilege to inspect
 * standbys.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "pg";
import { type Lsn, parseLsn } from "../../../core/wal/lsn.js";
import { Mutex } from "../../../platform/mutex.js";
import { firstRow } from "../../../postgres/session/logical_session.js";
import { FeedError } from "../decide/feed_error.js";

/** The probe modifies no table. Subscribers see it only if they request logical decoding messages. */
const PROBE_SQL = `
  select pg_catalog.pg_logical_emit_message(true, 'quorate/feed', '')::text as lsn,
         pg_catalog.current_setting('synchronous_standby_names') as names`;

/**
 * The PostgreSQL function that warns about transaction ID wraparound in every transaction. Its warning is unrelated to
 * the commit.
 */
const XID_WARNING_ROUTINE = "GetNewTransactionId";
/**
 * A user may cancel a wait, so probes are retried. Without a limit, a warning on every commit would stall the feed
 * silently.
 */
const CANCELLED_MAX = 20;
const RETRY_DELAY_MS = 50;

interface Waiter {
  readonly lsn: Lsn;
  readonly done: () => void;
  readonly fail: (error: unknown) => void;
}

export class Durability {
  readonly #client: Client;
  /** All records that end at or before this LSN are durable. */
  #durableLsn: Lsn = 0n;
  #requestedLsn: Lsn = 0n;
  #running = false;
  /** The warning received during the last probe. */
  #warning: string | null = null;
  /** Number of consecutive probes that returned with a warning. */
  #cancelled = 0;
  #failure: unknown = null;
  #waiters: Waiter[] = [];
  #queryStartMs: number | null = null;
  readonly #queries = new Mutex();

  /** @param client a session on the leader, for the exclusive use of this object. */
  constructor(client: Client) {
    this.#client = client;
    // A cancelled wait for synchronous replication returns with a warning and does not confirm durability.
    client.on("notice", ({ message, routine }) => {
      if (routine !== XID_WARNING_ROUTINE) this.#warning = message ?? "(no message text)";
    });
  }

  get durableLsn(): Lsn {
    return this.#durableLsn;
  }

  /** Serializes the statements on the session: probes and health checks. */
  query<Row extends Record<string, string | null>>(sql: string): Promise<Row | null> {
    return this.#queries.run(async () => {
      this.#queryStartMs = performance.now();
      const row = await firstRow<Row>(this.#client, sql);
      this.#queryStartMs = null;
      return row;
    });
  }

  /** How long the current statement has been running, or 0 if there is none. */
  get waitingMs(): number {
    return this.#queryStartMs === null ? 0 : performance.now() - this.#queryStartMs;
  }

  /** Starts a probe for this LSN without waiting for the result. */
  requestProbe(lsn: Lsn): void {
    if (lsn > this.#requestedLsn) this.#requestedLsn = lsn;
    if (!this.#running && this.#failure === null && this.#requestedLsn >= this.#durableLsn) void this.#run();
  }

  /** Resolves when the record that begins at this LSN is durable. */
  async waitFor(lsn: Lsn): Promise<void> {
    // The probe's LSN is a record boundary, so if it is past the start of another record, it covers that whole record.
    if (lsn < this.#durableLsn) return;
    if (this.#failure !== null) throw this.#failure;
    const durableLsn = new Promise<void>((done, fail) => {
      this.#waiters.push({ lsn, done, fail });
    });
    this.requestProbe(lsn);
    await durableLsn;
  }

  /** Rejects all waiters. A running probe continues. */
  interrupt(error: unknown = new Error("interrupted")): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const { fail } of waiters) fail(error);
  }

  async #run(): Promise<void> {
    this.#running = true;
    try {
      while (this.#requestedLsn >= this.#durableLsn) await this.#probe();
    } catch (error) {
      this.#failure = error;
      this.interrupt(error);
    }
    this.#running = false;
  }

  async #probe(): Promise<void> {
    this.#warning = null;
    const row = await this.query<{ lsn: string; names: string }>(PROBE_SQL);
    if (row === null) return;
    if (this.#warning !== null) {
      this.#cancelled += 1;
      if (this.#cancelled > CANCELLED_MAX)
        throw new Error(
          `could not confirm durability on a quorum: every test commit returns a warning: ${this.#warning}`,
        );
      await delay(RETRY_DELAY_MS);
      return;
    }
    this.#cancelled = 0;
    if (row.names === "")
      throw new FeedError(
        "refused",
        "could not confirm durability: synchronous_standby_names is empty, so this server acknowledges commits " +
          "that no standby has",
        { hint: "connect to a Quorate cluster" },
      );
    this.#durableLsn = parseLsn(row.lsn);
    const { durableLsn } = this;
    const ready = this.#waiters.filter(({ lsn }) => lsn < durableLsn);
    this.#waiters = this.#waiters.filter(({ lsn }) => lsn >= durableLsn);
    for (const { done } of ready) done();
  }
}
