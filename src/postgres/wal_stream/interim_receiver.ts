/** Streams from the leader into `pg_wal` while PostgreSQL can run no walreceiver: docs/development/protocol.md#replay-lag */
import { setTimeout as delay } from "node:timers/promises";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { explain, hasCode } from "../../platform/errors.js";
import { clientOf, type From, rowOf } from "./leader_client.js";
import { type PgWalSink, WalNotStored } from "./pg_wal_sink.js";
import { stream, WAL_REMOVED } from "./stream.js";

const RETRY_MS = 100;

export interface InterimReceiverOptions extends From {
  readonly leader: NodeId;
  /** The application name and the slot of this node's walreceiver. */
  readonly name: string;
  readonly slot: string;
  readonly systemIdentifier: string;
  readonly sink: PgWalSink;
  readonly warn: (text: string, cause: unknown) => void;
}

export class InterimReceiver {
  private readonly ending = new AbortController();
  private readonly over: Promise<void>;
  streaming = false;
  /** Set if WAL could not be stored. The receiver has ended then. */
  failure: WalNotStored | null = null;

  constructor(private readonly options: InterimReceiverOptions) {
    this.over = this.receive();
  }

  /** No acknowledgement is sent after this call. It resolves once no write is under way. */
  end(): Promise<void> {
    this.ending.abort();
    return this.over;
  }

  private async receive(): Promise<void> {
    const { leader, sink, warn } = this.options;
    const { signal } = this.ending;
    let last: unknown = null;
    while (!signal.aborted && this.failure === null) {
      const error: unknown = await this.connect(hasCode(last, WAL_REMOVED)).then(
        () => null,
        (cause: unknown) => cause,
      );
      this.streaming = false;
      if (error instanceof WalNotStored) this.failure = error;
      else if (error !== null && !signal.aborted && explain(error) !== explain(last))
        warn(`could not receive WAL from ${leader}: ${explain(error)}`, error);
      last = error;
      if (!signal.aborted) await delay(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
    await sink.close().catch((error: unknown) => warn("could not close a WAL segment", error));
  }

  /** @param wasRemoved a leader starts the stream before it finds that the WAL is gone. Then only WAL proves a stream. */
  private async connect(wasRemoved: boolean): Promise<void> {
    const { leader, name, slot, sink, systemIdentifier } = this.options;
    const { signal } = this.ending;
    const client = await clientOf(leader, name, this.options, signal);
    try {
      const found = String((await rowOf(client, "IDENTIFY_SYSTEM")).systemid);
      if (found !== systemIdentifier) throw new Error(`its system identifier is ${found}, not ${systemIdentifier}`);
      const began = () => {
        this.streaming = !wasRemoved;
      };
      const moved = () => {
        this.streaming = true;
      };
      await stream({ client, log: sink, slot, signal, began, moved });
    } finally {
      // After a stream the connection is gone, or of no use.
      client.end().catch(() => undefined);
    }
  }
}
