import { existsSync, readFileSync } from "node:fs";
import { cpuProtection } from "../../platform/priority.js";
import { LatencyMonitor } from "./latency_monitor.js";
import type { NodeContext, Service } from "./service.js";

const OOM_SCORE_ADJ = "/proc/self/oom_score_adj";

/** Reports how this sidecar is protected from the load on its host, and the delays that it has had nevertheless. */
export class HostStatus implements Service {
  readonly latency: LatencyMonitor;
  private readonly protection = {
    cpu_protection: cpuProtection(),
    oom_score_adj: existsSync(OOM_SCORE_ADJ) ? Number(readFileSync(OOM_SCORE_ADJ, "utf8")) : null,
  };

  constructor(private readonly context: NodeContext) {
    const { config, problems } = context;
    this.latency = new LatencyMonitor(config.timings.detect_ms, (found) => problems.report("slowness", found));
  }

  status() {
    const { recommendedDetectMs: recommended_detect_ms } = this.latency;
    return { host: { node: this.context.node.id, ...this.protection, recommended_detect_ms } };
  }
}
