/**
 * Proves that a quorum has the log up to some place: by a commit of its own, which returns once a quorum has flushed it, and so all
 * before it. Clients rely on the same (docs/concepts/guarantees.md#commits), so this holds for every policy, and needs no right to look
 * at followers.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Client } from "pg";
import { type Lsn, parseLsn } from "../core/log/lsn.js";
import { FeedError } from "./feed_error.js";
import { firstRow } from "./sessions.js";

/** It touches no table. Subscribers do not see it, unless they ask for messages. */
const PROOF = `
  select pg_catalog.pg_logical_emit_message(true, 'quorate/feed', '')::text as lsn,
         pg_catalog.current_setting('synchronous_standby_names') as names`;

/** The function of Postgres that warns with each commit of a database whose transaction ids run short. It begins a transaction. */
const OF_THE_BEGINNING = "GetNewTransactionId";
/** A user may cancel a wait. A warning that comes with each commit would let the feed stand still without a word. */
const CANCELLED_MAX = 20;
const AGAIN_MS = 50;

interface Waiter {
  readonly lsn: Lsn;
  readonly done: () => void;
  readonly fail: (error: unknown) => void;
}

export class Durability {
  readonly #client: Client;
  /** All that ends at or before it is durable. */
  #proven: Lsn = 0n;
  #wanted: Lsn = 0n;
  #running = false;
  /** What Postgres warned of during the last proof. */
  #warning: string | null = null;
  /** Proofs in a row that came with a warning. */
  #cancelled = 0;
  #failure: unknown = null;
  #waiters: Waiter[] = [];
  #askedMs: number | null = null;
  #last: Promise<unknown> = Promise.resolve();

  /** @param client a session on the leader that only this object uses. */
  constructor(client: Client) {
    this.#client = client;
    // A wait that was cancelled returns with a warning, and proves nothing.
    client.on("notice", ({ message, routine }) => {
      if (routine !== OF_THE_BEGINNING) this.#warning = message ?? "it does not say of what";
    });
  }

  get proven(): Lsn {
    return this.#proven;
  }

  /** One statement after the other: proofs, and looks at the leader. */
  ask<Answer extends Record<string, string | null>>(sql: string): Promise<Answer | null> {
    const ask = async () => {
      this.#askedMs = performance.now();
      const answer = await firstRow<Answer>(this.#client, sql);
      this.#askedMs = null;
      return answer;
    };
    const answered = this.#last.then(ask, ask);
    this.#last = answered.catch(() => undefined);
    return answered;
  }

  /** For so long the statement that runs has had no answer. */
  get waitingMs(): number {
    return this.#askedMs === null ? 0 : performance.now() - this.#askedMs;
  }

  /** Begins a proof for a commit that has arrived, before it is asked for. */
  want(lsn: Lsn): void {
    if (lsn > this.#wanted) this.#wanted = lsn;
    if (!this.#running && this.#failure === null && this.#wanted >= this.#proven) void this.#run();
  }

  /** Resolves when the record that begins at this LSN is durable. */
  async of(lsn: Lsn): Promise<void> {
    // A proof ends with a record, so one that ends behind the beginning of another record covers that one wholly.
    if (lsn < this.#proven) return;
    if (this.#failure !== null) throw this.#failure;
    const proven = new Promise<void>((done, fail) => {
      this.#waiters.push({ lsn, done, fail });
    });
    this.want(lsn);
    await proven;
  }

  /** Rejects all that wait. The proof goes on. */
  interrupt(error: unknown = new Error("interrupted")): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const { fail } of waiters) fail(error);
  }

  async #run(): Promise<void> {
    this.#running = true;
    try {
      while (this.#wanted >= this.#proven) await this.#prove();
    } catch (error) {
      this.#failure = error;
      this.interrupt(error);
    }
    this.#running = false;
  }

  async #prove(): Promise<void> {
    this.#warning = null;
    const answer = await this.ask<{ lsn: string; names: string }>(PROOF);
    if (answer === null) return;
    if (this.#warning !== null) {
      this.#cancelled += 1;
      if (this.#cancelled > CANCELLED_MAX)
        throw new Error(`Postgres warns with each commit, so nothing is known to be durable: ${this.#warning}`);
      await delay(AGAIN_MS);
      return;
    }
    this.#cancelled = 0;
    if (answer.names === "")
      throw new FeedError(
        "refused",
        "this Postgres acknowledges commits that no other node has (synchronous_standby_names is empty), so nothing can be shown as durable; next: connect to a cluster of Quorate",
      );
    this.#proven = parseLsn(answer.lsn);
    const { proven } = this;
    const ready = this.#waiters.filter(({ lsn }) => lsn < proven);
    this.#waiters = this.#waiters.filter(({ lsn }) => lsn >= proven);
    for (const { done } of ready) done();
  }
}
