import type { WalSenderInfo } from "../../../src/core/messages/postgres.js";
import { findSelfAckName } from "../../../src/core/quorum/enforcement.js";
import type { Postgres } from "./postgres.js";
import { lsnOf } from "./wal.js";

const ROUND_TRIP_US = 200;

/**
 * The stream through which the sidecar of a single remaining member acknowledges the flushed WAL of its own primary
 * (design/promotion.md#single-remaining-member). While the sidecar is down or frozen, the failsafe process does
 * the same.
 */
export class SelfAck {
  private sender: WalSenderInfo | null = null;

  constructor(private readonly postgres: Postgres) {}

  private get name(): string | null {
    const { primary, machine, syncStandbyNames } = this.postgres;
    const isRunning = machine.loop !== null || machine.failsafe.acknowledges;
    return primary !== null && isRunning ? findSelfAckName(syncStandbyNames.text) : null;
  }

  sendStatusUpdate(): void {
    const { name, postgres } = this;
    if (name === null || postgres.flushed === null) return;
    const lsn = lsnOf(postgres.flushed);
    const acknowledge = () =>
      postgres.later(ROUND_TRIP_US, () => {
        if (this.name !== name) return;
        const previous = this.observedSenders()[0]?.flushLsn ?? 0n;
        if (lsn > previous) this.sender = { name, streaming: true, flushLsn: BigInt(lsn), pid: 0 };
        postgres.machine.world.markOnce("self_ack");
        postgres.poller.changed();
        postgres.commits.release(lsn, name);
      });
    if (postgres.machine.failsafe.acknowledges) acknowledge();
    else postgres.machine.whenAwake(acknowledge);
  }

  observedSenders(): WalSenderInfo[] {
    return this.sender !== null && this.sender.name === this.name ? [this.sender] : [];
  }
}
