/**
 * Streams from the leader into `pg_wal` while PostgreSQL cannot run a walreceiver:
 * design/elections.md#replay-lag
 */

import { setTimeout as delay } from "node:timers/promises";
import { type Failure, isFailure } from "../../core/failure.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { errorMessage, hasCode, wrapError } from "../../platform/errors.js";
import { connectToLeader, type LeaderConnectionOptions, queryReplicationRow } from "./leader_client.js";
import type { PgWalSink } from "./pg_wal_sink.js";
import { streamWal, WAL_REMOVED } from "./stream.js";

const RETRY_MS = 100;

export interface InterimReceiverOptions extends LeaderConnectionOptions {
  readonly leader: NodeId;
  /** The application name of this node's walreceiver. `slot` is likewise the walreceiver's. */
  readonly name: string;
  readonly slot: string | null;
  readonly systemIdentifier: string;
  readonly sink: PgWalSink;
  readonly warn: (text: string, cause: unknown) => void;
  /** Appends WAL from another source to the sink. The receiver stops only after this has settled. */
  readonly onWalRemoved?: ((signal: AbortSignal) => Promise<void>) | undefined;
}

export class InterimReceiver {
  private readonly stopping = new AbortController();
  private readonly finished: Promise<void>;
  streaming = false;
  /** Set if WAL could not be stored, which stops the receiver. */
  failure: Failure | null = null;

  constructor(private readonly options: InterimReceiverOptions) {
    this.finished = this.receive();
  }

  /** No acknowledgement is sent after this call. Resolves once no write is in progress. */
  end(): Promise<void> {
    this.stopping.abort();
    return this.finished;
  }

  private async receive(): Promise<void> {
    const { leader, sink, warn, onWalRemoved } = this.options;
    const { signal } = this.stopping;
    let lastError: unknown = null;
    while (!signal.aborted && this.failure === null) {
      const error: unknown = await this.connect(onWalRemoved !== undefined || hasCode(lastError, WAL_REMOVED)).then(
        () => null,
        (cause: unknown) => cause,
      );
      this.streaming = false;
      if (isFailure(error, "WAL_NOT_STORED")) this.failure = error;
      else if (onWalRemoved !== undefined && hasCode(error, WAL_REMOVED) && !signal.aborted)
        await onWalRemoved(signal).catch((cause: unknown) => {
          this.failure = isFailure(cause, "WAL_NOT_STORED")
            ? cause
            : wrapError("WAL_NOT_STORED", "could not write WAL: ", cause);
        });
      else if (error !== null && !signal.aborted && errorMessage(error) !== errorMessage(lastError))
        warn(`could not receive WAL from ${leader}: ${errorMessage(error)}`, error);
      lastError = error;
      if (!signal.aborted) await delay(RETRY_MS, undefined, { signal }).catch(() => undefined);
    }
    await sink.close().catch((error: unknown) => warn("could not close a WAL segment received from the leader", error));
  }

  /**
   * @param wasRemoved whether the last attempt failed because the WAL was removed. A leader detects that only after
   * starting the stream, so only received WAL then counts as streaming.
   */
  private async connect(wasRemoved: boolean): Promise<void> {
    const { leader, name, slot, sink, systemIdentifier } = this.options;
    const { signal } = this.stopping;
    const client = await connectToLeader(leader, name, this.options, signal);
    try {
      const leaderIdentifier = String((await queryReplicationRow(client, "IDENTIFY_SYSTEM")).systemid);
      if (leaderIdentifier !== systemIdentifier)
        throw new Error(
          `the leader's system identifier is ${leaderIdentifier}, expected ${systemIdentifier}: its data belongs ` +
            "to a different PostgreSQL cluster",
        );
      const began = () => {
        this.streaming = !wasRemoved;
      };
      const moved = () => {
        this.streaming = true;
      };
      await streamWal({ client, log: sink, slot, signal, began, moved });
    } finally {
      // After streaming, the connection is closed or unusable.
      client.end().catch(() => undefined);
    }
  }
}
