/**
 * Counters and histograms derived from the core's log events. Gauges are computed on each scrape in `sidecar/http/gauges.ts`.
 */

import { Counter, Histogram, Registry } from "prom-client";
import { lookUp } from "../../core/lookup.js";
import { operatorReason } from "../../core/messages/admin_requests.js";
import type { LogEvent } from "../../core/messages/effects.js";

export interface EventMetricsOptions {
  readonly cluster: string;
  readonly node: string;
}

/** In seconds, from an fsync on an idle SSD to one slow enough to cost a leader its lease. */
const FSYNC_BUCKETS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5];
/** In seconds, for one phase of a failover. */
const PHASE_BUCKETS = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

/** Maps log events to the result of an election. */
const RESULTS: Readonly<Record<string, string>> = { elected: "won", election_ended: "given_up" };
const REJOINS: Readonly<Record<string, readonly [method: string, outcome: string]>> = {
  cloning: ["clone", "begun"],
  swapped: ["clone", "done"],
  clone_unfit: ["clone", "thrown_away"],
  clone_failed: ["clone", "failed"],
  rewinding: ["rewind", "begun"],
  rewound: ["rewind", "done"],
  wal_truncated: ["truncate", "done"],
  truncation_refused: ["truncate", "refused"],
};

export class EventMetrics {
  readonly registry = new Registry();
  private readonly events: Counter<"mark" | "level">;
  private readonly elections: Counter<"result" | "cause">;
  private readonly phases: Histogram<"phase">;
  private readonly rejoins: Counter<"method" | "outcome">;
  private readonly suspensions: Histogram<"outcome">;
  private readonly fsync: Histogram;
  /** Cause of the current election. */
  private cause = "unknown";

  constructor({ cluster, node }: EventMetricsOptions) {
    const registers = [this.registry];
    this.registry.setDefaultLabels({ cluster, node });
    this.events = new Counter({
      name: "quorate_notes_total",
      help: "Number of log events of the consensus core, by event name (mark) and level",
      labelNames: ["mark", "level"],
      registers,
    });
    this.elections = new Counter({
      name: "quorate_elections_total",
      help:
        "Number of elections coordinated by this node, by result (begun, won, given_up) and cause (first_hand: " +
        "reported by the leader; silence: leader unreachable; requested: a switchover or another request)",
      labelNames: ["result", "cause"],
      registers,
    });
    this.phases = new Histogram({
      name: "quorate_election_phase_seconds",
      help:
        "Duration of leader change phases in seconds; the coordinator measures recruit, the new leader promote and " +
        "establish",
      labelNames: ["phase"],
      buckets: PHASE_BUCKETS,
      registers,
    });
    this.rejoins = new Counter({
      name: "quorate_rejoins_total",
      help: "Number of times this node rejoined the cluster, by method and outcome",
      labelNames: ["method", "outcome"],
      registers,
    });
    this.suspensions = new Histogram({
      name: "quorate_suspension_seconds",
      help: "Time in seconds for which this node's primary was suspended without a lease, by outcome (resumed, fenced)",
      labelNames: ["outcome"],
      buckets: PHASE_BUCKETS,
      registers,
    });
    this.fsync = new Histogram({
      name: "quorate_promise_fsync_seconds",
      help: "Time in seconds to write the state file durably, including the fsync of its directory",
      buckets: FSYNC_BUCKETS,
      registers,
    });
    // Initialize to 0. Prometheus counts the first event as an increase only if the series already existed.
    for (const result of ["begun", "won", "given_up"])
      for (const cause of ["first_hand", "silence", "requested"]) this.elections.inc({ result, cause }, 0);
    for (const outcome of ["resumed", "fenced"]) this.suspensions.zero({ outcome });
    for (const [method, outcome] of Object.values(REJOINS)) this.rejoins.inc({ method, outcome }, 0);
  }

  recordEvent({ mark, level, data }: LogEvent): void {
    this.events.inc({ mark, level });
    if (mark === "recruiting") {
      const detected = data.first_hand === true ? "first_hand" : "silence";
      this.cause = operatorReason(String(data.cause)) === null ? detected : "requested";
      this.elections.inc({ result: "begun", cause: this.cause });
    }
    const result = lookUp(RESULTS, mark);
    if (result !== undefined) this.elections.inc({ result, cause: this.cause });
    const rejoin = lookUp(REJOINS, mark);
    if (rejoin !== undefined) this.rejoins.inc({ method: rejoin[0], outcome: rejoin[1] });
    if (mark === "streaming") this.rejoins.inc({ method: String(data.method), outcome: "streams" });
    if (mark === "suspension_ended")
      this.suspensions.observe({ outcome: String(data.outcome) }, Number(data.ms) / 1000);
    for (const phase of ["recruit", "promote", "establish"]) {
      const ms = data[`${phase}_ms`];
      if (typeof ms === "number") this.phases.observe({ phase }, ms / 1000);
    }
  }

  /** Records a state file write. `ms` is the time from request to completion. */
  recordStateWrite(ms: number): void {
    this.fsync.observe(ms / 1000);
  }
}
