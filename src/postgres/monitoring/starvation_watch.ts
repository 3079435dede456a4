/** Reports the processes that an observation or replication needs if they wait for CPU time or memory. */
import type { StarvationReport } from "../../core/messages/probes.js";
import { Periodic } from "../../platform/periodic.js";
import { SAMPLE_INTERVAL_MS, starvationOf } from "../../platform/starvation.js";

/** Has its own timer, because polls are slow exactly when this matters. */
export class StarvationWatch {
  /** The backend of a poll that is late. */
  poll: readonly number[] = [];
  /** The members' walsenders or the walreceiver, as last observed. */
  replication: readonly number[] = [];
  private readonly probes = { poll: starvationOf(() => this.poll), replication: starvationOf(() => this.replication) };
  private readonly samples = new Periodic(() => this.sample(), { intervalMs: SAMPLE_INTERVAL_MS });

  constructor(private readonly report: (report: StarvationReport) => void) {}

  start(): void {
    this.samples.start();
  }

  stop(): void {
    [this.poll, this.replication] = [[], []];
    void this.samples.stop();
  }

  private sample(): void {
    for (const work of ["poll", "replication"] as const) {
      const shortage = this.probes[work]();
      if (shortage !== null) this.report({ kind: "starved", work, shortage });
    }
  }
}
