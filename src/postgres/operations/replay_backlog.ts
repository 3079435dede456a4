/**
 * Background work for a standby with replay lag: waiting for replay to finish during an election, and running the
 * interim receiver afterwards (design/promotion.md#replay-lag).
 */

import type { Observation } from "../../core/messages/postgres.js";
import { type Lsn, maxLsn } from "../../core/wal/lsn.js";
import { errorMessage } from "../../platform/errors.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Serializer } from "../monitoring/server_access.js";
import { replayUntil } from "../replication/revoke.js";
import type { Instance } from "../server/instance.js";
import type { SqlRunner } from "../session/runner.js";
import { type InterimOutcome, type InterimStart, InterimStreaming } from "./interim.js";
import type { ServerLifecycle } from "./lifecycle.js";

const POLL_MS = 10;

export class ReplayBacklog {
  private interim: InterimStreaming | null = null;
  private awaiting = new AbortController();
  /** Settles when no stopped task can write WAL or resume replay any more. */
  private stopped: Promise<unknown> = Promise.resolve();
  /** The end of the local WAL while PostgreSQL still reports the position of an earlier walreceiver, otherwise null. */
  private flushedTo: Lsn | null = null;
  /**
   * Set if replay contradicted the position read from the files. The next position is then the one that replay reaches.
   */
  distrustsFiles = false;

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly lifecycle: ServerLifecycle,
    private readonly inTurn: Serializer,
  ) {
    const stop = () => void this.stop();
    lifecycle.on("over", stop);
    lifecycle.on("gone", stop);
    lifecycle.closing.signal.addEventListener("abort", stop, { once: true });
  }

  get isReceiving(): boolean {
    return this.interim !== null;
  }

  /** Records the end of the local WAL of a delayed observer, whose replay is left alone. */
  recordWalEnd(lsn: Lsn): void {
    this.flushedTo = lsn;
  }

  /** Reports `replay_ended`. Until then, it resumes paused replay and cancels queries that block replay. */
  awaitReplay(instance: Instance, upTo: Lsn): void {
    this.flushedTo = upTo;
    this.awaiting = new AbortController();
    const { signal } = this.awaiting;
    const isCurrent = () => !signal.aborted && this.lifecycle.instance === instance;
    const session: SqlRunner = {
      query: (text, values) => (signal.aborted ? Promise.reject(signal.reason) : instance.session.query(text, values)),
    };
    const standby = { session, dataDir: instance.start.dataDir };
    // After a hang, the core stops replication again, and that operation restarts the server.
    const replayed = replayUntil(standby, this.lifecycle.hangs.deadline("revoke"), () => false, POLL_MS)
      .catch(
        (error: unknown) =>
          isCurrent() && this.options.warn("could not wait for WAL replay to finish on this standby", error),
      )
      .then(() => isCurrent() && this.options.report({ kind: "replay_ended" }));
    this.stopped = Promise.all([this.stopped, replayed]);
  }

  /** @param handOver starts the walreceiver. It is called in the operation queue once replay has caught up. */
  async receive(start: InterimStart, handOver: () => Promise<void>): Promise<void> {
    const { lifecycle, options } = this;
    const interim = await InterimStreaming.start(options, start);
    this.interim = interim;
    if (lifecycle.instance !== start.instance || lifecycle.closing.signal.aborted) {
      await this.stop();
      return;
    }
    interim
      .outcome()
      .catch((error: unknown): InterimOutcome => ({ kind: "failed", reason: errorMessage(error) }))
      .then((outcome) => this.inTurn(() => this.conclude(interim, outcome, handOver)))
      .catch((error: unknown) =>
        options.warn(
          "could not hand streaming over to the walreceiver after the sidecar received WAL in its place",
          error,
        ),
      );
  }

  /** Resolves once no more WAL is written or acknowledged. Returns false if the files may contain unflushed WAL. */
  async stop(): Promise<boolean> {
    const { interim } = this;
    this.interim = null;
    this.flushedTo = null;
    this.awaiting.abort();
    this.stopped = Promise.all([this.stopped, interim?.end()]).then(() => undefined);
    await this.stopped;
    return interim?.failure == null;
  }

  amendObservation(observation: Observation): Observation {
    if (this.interim !== null) return this.interim.amendObservation(observation);
    if (observation.streaming) this.flushedTo = null;
    const { flushedTo } = this;
    if (flushedTo === null) return observation;
    return { ...observation, flushLsn: maxLsn(flushedTo, observation.replayLsn ?? flushedTo) };
  }

  private async conclude(interim: InterimStreaming, outcome: InterimOutcome | null, handOver: () => Promise<void>) {
    if (outcome === null || this.interim !== interim) return;
    if ((await this.stop()) && outcome.kind === "caught_up") {
      this.flushedTo = interim.flushedTo;
      return handOver();
    }
    this.distrustsFiles = true;
    await this.lifecycle.fence();
    const reason = outcome.kind === "failed" ? outcome.reason : errorMessage(interim.failure);
    this.lifecycle.emit("gone", `restarting the standby: ${reason}`);
  }
}
