import type { Observation } from "../../../src/core/messages/postgres.js";
import type { Postgres } from "./postgres.js";
import { lsnOf, sameTip } from "./wal.js";
import { walFromOf } from "./witness_wal.js";

const IDLE_POLL_US = 1_000_000;
const UNANSWERED_US = 250_000;

/**
 * Simulates the adapter's polling of PostgreSQL. Polls with an unchanged result are skipped, except at a long interval.
 */
export class Poller {
  private atUs = 0;
  private planned = false;
  private everyUs = IDLE_POLL_US;
  private as: "leader" | "follower" | "idle" = "idle";
  private polledUs = 0;

  constructor(private readonly postgres: Postgres) {}

  setPollInterval(everyMs: number, as: "leader" | "follower" | "idle"): void {
    this.everyUs = everyMs * 1000;
    this.as = as;
    this.changed();
  }

  idle(): void {
    this.as = "idle";
  }

  reset(): void {
    this.planned = false;
  }

  /** Called when PostgreSQL freezes. The next poll gets no response, which the adapter reports. */
  frozen(): void {
    const { machine, epoch } = this.postgres;
    // Only leaders that monitor their progress use this report.
    if (!machine.world.config.progress) return;
    const queriedUs = Math.max(machine.world.nowUs, this.polledUs + IDLE_POLL_US);
    machine.world.after(queriedUs + UNANSWERED_US - machine.world.nowUs, () => {
      const { boot } = machine;
      const hangs = this.postgres.isStopped && this.postgres.epoch === epoch;
      if (!hangs || this.as === "idle" || !this.postgres.running || !this.postgres.operations.watched) return;
      machine.whenAwake(() => {
        const report = { kind: "unanswered", ms: UNANSWERED_US / 1000 } as const;
        if (machine.boot === boot) machine.deliver({ kind: "postgres", report });
      });
    });
  }

  /** Called when a poll would return a different result. */
  changed(): void {
    if (this.as === "idle" || !this.postgres.running) return;
    this.plan(Math.max(this.postgres.machine.world.nowUs + 200, this.polledUs + this.everyUs));
  }

  private plan(atUs: number): void {
    const { world } = this.postgres.machine;
    if (this.planned && this.atUs <= atUs) return;
    this.planned = true;
    this.atUs = atUs;
    this.postgres.wait(atUs - world.nowUs, () => {
      if (this.atUs !== atUs) return;
      this.planned = false;
      this.poll();
    });
  }

  private poll(): void {
    const { postgres } = this;
    const { machine } = postgres;
    if (this.as === "idle" || machine.loop === null || !postgres.operations.watched) return;
    this.polledUs = machine.world.nowUs;
    this.plan(this.polledUs + Math.max(IDLE_POLL_US, this.everyUs));
    // The leader's query fails on a standby, and vice versa.
    if ((this.as === "leader") !== (postgres.primary !== null)) return;
    if (postgres.hotStandby.isWithoutSql && !postgres.replication.isInterim) return;
    const { boot } = machine;
    const observation = this.observation();
    machine.whenAwake(() => {
      if (machine.boot === boot) machine.deliver({ kind: "postgres", report: { kind: "observed", observation } });
    });
  }

  private observation(): Observation {
    const { postgres } = this;
    const primary = postgres.primary !== null;
    return {
      flushLsn: postgres.flushed === null ? 0n : BigInt(lsnOf(postgres.flushed)),
      replayLsn: primary || postgres.replayed === null ? null : BigInt(lsnOf(postgres.replayed)),
      postmasterPid: postgres.epoch,
      streaming: !primary && postgres.replication.streams,
      // Only a slow disk keeps a walreceiver busy long enough to be observed.
      receiverBusy: !primary && postgres.machine.slow(1) > 1 && !sameTip(postgres.pending, postgres.flushed),
      isInterim: postgres.replication.isInterim,
      syncStandbyNames: primary ? postgres.syncStandbyNames.text : null,
      senders: primary ? postgres.replication.observedSenders() : [],
      rulesets: primary || postgres.hotStandby.isWithoutSql ? null : postgres.rulesets(),
      ...walFromOf(postgres),
    };
  }
}
