/** A feed's connection to one leader, with a health check, because a frozen host does not close its connections. */

import { escapeIdentifier, escapeLiteral } from "pg";
import type { Lsn } from "../../../core/wal/lsn.js";
import { connectionErrorMessage } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import { requireResponse } from "../../../postgres/session/deadline.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";
import { firstRow, openSession } from "../../../postgres/session/logical_session.js";
import type { Address } from "../../../postgres/session/login.js";
import { ChangeStream } from "./change_stream.js";
import { Durability } from "./durability.js";
import { disconnectLeader, findLeader, type Leader } from "./leader.js";
import type { Message } from "./pgoutput.js";

const CHECK_INTERVAL_MS = 1_000;
/** When a statement has run for this long, the feed checks whether the leader has changed. */
const SLOW_STATEMENT_MS = 3_000;
/** Generous, because a walsender may send nothing while it decodes a large transaction. */
const WALSENDER_TIMEOUT_MS = 60_000;
const CLOSE_TIMEOUT_MS = 1_000;

export interface LeaderConnectionOptions {
  readonly addresses: readonly Address[];
  readonly slot: string;
  readonly publications: readonly string[];
}

/** The leader's flush LSN and the slot's `safe_wal_size`, as text. */
export type SlotStatus = { written: string; spared: string | null };

export class LeaderConnection {
  readonly leader: Leader;
  readonly stream: ChangeStream;
  readonly durability: Durability;
  readonly #options: LeaderConnectionOptions;
  readonly #timer: Periodic;

  constructor(leader: Leader, options: LeaderConnectionOptions, from: Lsn) {
    const { slot, publications } = options;
    this.leader = leader;
    this.#options = options;
    this.durability = new Durability(leader.session);
    const names = publications.map((name) => escapeIdentifier(name)).join(",");
    this.stream = new ChangeStream(
      leader.walsender,
      { slot: escapeIdentifier(slot), publications: escapeLiteral(names), from },
      { onBegin: (lsn) => this.durability.requestProbe(lsn) },
    );
    this.#timer = new Periodic(() => this.#checkHealth(), {
      intervalMs: CHECK_INTERVAL_MS,
      keepAlive: true,
      onError: (error) => this.drop(error),
    }).start();
  }

  /** Returns the next message. A BEGIN is returned only after a quorum has flushed the transaction's commit. */
  async next(): Promise<Message> {
    const message = await this.stream.next();
    if (message.kind === "begin") await this.durability.waitFor(message.lsn);
    return message;
  }

  slotStatus(): Promise<SlotStatus | null> {
    return this.durability.query<SlotStatus>(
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
    void this.#timer.stop();
    this.stream.stop(reason);
    this.durability.interrupt(reason);
    disconnectLeader(this.leader);
  }

  async end(): Promise<void> {
    await this.stream.end(CLOSE_TIMEOUT_MS);
    this.drop(new Error("the feed has ended"));
  }

  async #checkHealth(): Promise<void> {
    if (this.stream.sinceLastContactMs > WALSENDER_TIMEOUT_MS) throw new Error("walsender is unresponsive");
    if (this.durability.waitingMs > SLOW_STATEMENT_MS) await this.#verifyLeader();
    // Any response shows that the host is alive.
    else if (this.durability.waitingMs === 0) void this.slotStatus().catch((error: unknown) => this.drop(error));
  }

  /**
   * A commit may legitimately wait for followers. Throws if the wait cannot end: another node is the leader, or the
   * session is gone.
   */
  async #verifyLeader(): Promise<void> {
    const { addresses, slot } = this.#options;
    const { system, timeline, address, session } = this.leader;
    const next = await findLeader(addresses, slot, { system, timeline: timeline + 1 }).catch(() => null);
    if (next !== null) {
      disconnectLeader(next);
      throw new Error(`${next.hostPort} is the new leader`);
    }
    const other = await openSession(address, slot, "sql").catch(() => null);
    if (other === null) return;
    const pid = (session as { processID?: number }).processID ?? 0;
    const sql = `select pid::text from pg_catalog.pg_stat_activity where pid = ${pid}`;
    const backend = await requireResponse(other, firstRow(other, sql)).finally(() => destroyClient(other));
    if (backend === null) throw new Error("session no longer exists on the server");
  }
}

export { connectionErrorMessage };
