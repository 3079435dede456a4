import type { ClusterConfig } from "../../config/cluster_config.js";
import type { ClockPort } from "../../core/ports.js";
import type { State } from "../../core/state/state.js";
import type { Snapshot, SnapshotOptions } from "../../json_output/status_snapshot.js";
import type { Loop } from "../event_loop/loop.js";
import type { RequestScheduler } from "../http/scheduling.js";
import { buildView, type StatusSource, type View, type ViewResult } from "../http/view.js";
import type { StandbyLag } from "./standby_lag.js";

/** A state younger than this is not refreshed by another step, so that concurrent probes share one. */
const FRESH_MS = 50;
/** How long a probe waits for a state file write before it reports that the loop is stuck. */
const WAIT_MS = 250;
const RETRY_INTERVAL_MS = 5;

export interface LoopSourceOptions {
  readonly loop: Pick<Loop, "state" | "settled" | "deliver">;
  readonly clock: Pick<ClockPort, "nowMs" | "after">;
  readonly turns: RequestScheduler;
  readonly snapshot: (state: State) => Snapshot;
  /** When PostgreSQL last responded, according to `clock`. */
  readonly observedMs: () => number;
  readonly lag: StandbyLag;
}

/**
 * Reads the node's status through its loop. A result proves that the loop ran a step after the request, or just before
 * it.
 */
export class LoopSource implements StatusSource {
  private readonly options: LoopSourceOptions;
  /** The most recent snapshot and the state that it was built from. */
  private cached: { readonly state: State; readonly cluster: Snapshot } | null = null;

  constructor(options: LoopSourceOptions) {
    this.options = options;
  }

  async readView(): Promise<ViewResult> {
    const { clock, turns } = this.options;
    const requestedMs = clock.nowMs();
    while (!this.refreshState()) {
      const waitedMs = clock.nowMs() - requestedMs;
      if (waitedMs >= WAIT_MS)
        return { kind: "stuck", reason: "main loop is unresponsive: the sidecar is shutting down or its disk is hung" };
      await new Promise<void>((resolve) => clock.after(RETRY_INTERVAL_MS, resolve));
      // Waiting probes all wake up at once, so yield between them.
      await turns.next();
    }
    return { kind: "current", view: this.lastView() };
  }

  /** The view of the last step, without proof that the loop still runs. */
  lastView(): View {
    const { loop, clock, observedMs, lag } = this.options;
    const { state } = loop;
    const nowMs = clock.nowMs();
    const view = buildView(state, { nowMs, observedAgoMs: nowMs - observedMs() }, () => this.snapshotFor(state));
    return { ...view, recentLagBytes: lag.measure(state) };
  }

  /** Builds at most one snapshot per state. */
  private snapshotFor(state: State): Snapshot {
    if (this.cached?.state !== state) this.cached = { state, cluster: this.options.snapshot(state) };
    return this.cached.cluster;
  }

  private refreshState(): boolean {
    const { loop, clock } = this.options;
    if (!loop.settled) return false;
    if (clock.nowMs() - loop.state.volatile.nowMs > FRESH_MS) loop.deliver({ kind: "tick" });
    return loop.settled && clock.nowMs() - loop.state.volatile.nowMs <= FRESH_MS;
  }
}

export function snapshotOptions(config: ClusterConfig): SnapshotOptions {
  return {
    cluster: config.cluster,
    superuser: config.nodes[0]?.postgres.superuser.user ?? "postgres",
    addresses: config.nodes.map((n) => ({
      id: n.id,
      host: n.host,
      postgresPort: n.postgres.port,
      labels: n.labels,
      dataDir: n.data_dir,
    })),
  };
}
