/** A feed's connection to one leader, with a health check, because a frozen host does not close its connections. */

import { escapeIdentifier, escapeLiteral } from "pg";
import type { Lsn } from "../core/log/lsn.js";
import { messageOf } from "../platform/errors.js";
import { ChangeStream } from "./change_stream.js";
import { Durability } from "./durability.js";
import { findLeader, type Leader, leave } from "./leader.js";
import type { Address } from "./login.js";
import type { Message } from "./pgoutput.js";
import { connected, firstRow, hangUp } from "./sessions.js";

const WATCH_EVERY_MS = 1_000;
/** When a statement has run for this long, the feed checks whether the leader has changed. */
const DOUBTFUL_MS = 3_000;
/** Generous, because a walsender may send nothing while it decodes a large transaction. */
const SILENT_MS = 60_000;
const GOODBYE_MS = 1_000;

export interface LinkOptions {
  readonly addresses: readonly Address[];
  readonly slot: string;
  readonly publications: readonly string[];
}

/** The leader's flush LSN and the slot's `safe_wal_size`, as text. */
export type Standing = { written: string; spared: string | null };

export class Link {
  readonly leader: Leader;
  readonly stream: ChangeStream;
  readonly durability: Durability;
  readonly #options: LinkOptions;
  readonly #watch: NodeJS.Timeout;
  #looking = false;

  constructor(leader: Leader, options: LinkOptions, from: Lsn) {
    const { slot, publications } = options;
    this.leader = leader;
    this.#options = options;
    this.durability = new Durability(leader.session);
    const names = publications.map((name) => escapeIdentifier(name)).join(",");
    this.stream = new ChangeStream(
      leader.walsender,
      { slot: escapeIdentifier(slot), publications: escapeLiteral(names), from },
      { begins: (lsn) => this.durability.want(lsn) },
    );
    this.#watch = setInterval(() => void this.#look(), WATCH_EVERY_MS);
  }

  /** Returns the next message. A BEGIN is returned only after a quorum has flushed the transaction's commit. */
  async next(): Promise<Message> {
    const message = await this.stream.next();
    if (message.kind === "begin") await this.durability.of(message.lsn);
    return message;
  }

  standing(): Promise<Standing | null> {
    return this.durability.ask<Standing>(
      `select pg_catalog.pg_current_wal_flush_lsn()::text as written, safe_wal_size::text as spared
         from pg_catalog.pg_replication_slots where slot_name = ${escapeLiteral(this.#options.slot)}`,
    );
  }

  interrupt(): void {
    this.stream.interrupt();
    this.durability.interrupt();
  }

  /** Closes the connection immediately. `next` rejects with the reason. */
  drop(reason: unknown): void {
    clearInterval(this.#watch);
    this.stream.stop(reason);
    this.durability.interrupt(reason);
    leave(this.leader);
  }

  async end(): Promise<void> {
    await this.stream.end(GOODBYE_MS);
    this.drop(new Error("the feed has ended"));
  }

  async #look(): Promise<void> {
    if (this.#looking) return;
    this.#looking = true;
    try {
      if (this.stream.silentMs > SILENT_MS) throw new Error("walsender is unresponsive");
      if (this.durability.waitingMs > DOUBTFUL_MS) await this.#doubt();
      // Any response shows that the host is alive.
      else if (this.durability.waitingMs === 0) void this.standing().catch((error: unknown) => this.drop(error));
    } catch (error) {
      this.drop(error);
    } finally {
      this.#looking = false;
    }
  }

  /**
   * A commit may legitimately wait for followers. Throws if the wait cannot end: another node is the leader, or the
   * session is gone.
   */
  async #doubt(): Promise<void> {
    const { addresses, slot } = this.#options;
    const { system, timeline, address, session } = this.leader;
    const next = await findLeader(addresses, slot, { system, timeline: timeline + 1 }).catch(() => null);
    if (next !== null) {
      leave(next);
      throw new Error(`${next.place} is the new leader`);
    }
    const other = await connected(address, slot, "sql").catch(() => null);
    if (other === null) return;
    const pid = (session as { processID?: number }).processID ?? 0;
    const found = await firstRow<{ pid: string }>(
      other,
      `select pid::text from pg_catalog.pg_stat_activity where pid = ${pid}`,
    ).finally(() => hangUp(other));
    if (found === null) throw new Error("session no longer exists on the server");
  }
}

export { messageOf };
