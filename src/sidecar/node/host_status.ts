import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { Periodic } from "../../platform/periodic.js";
import { lockProgramCode, MEMORY_LOCK_ADDON, releaseFreeMemory } from "../../platform/scheduling/memory_lock.js";
import { cpuProtection } from "../../platform/scheduling/priority.js";
import { canRaiseServerProcesses } from "../../platform/scheduling/server_priority.js";
import { LatencyMonitor } from "./latency_monitor.js";
import type { NodeContext, Service } from "./service.js";

const OOM_SCORE_ADJ = "/proc/self/oom_score_adj";
const RELEASE_INTERVAL_MS = 5000;

/** All built modules are directly in dist. */
export const MEMORY_LOCK_PATH = fileURLToPath(new URL(`../${MEMORY_LOCK_ADDON}`, import.meta.url));

let memoryLockError: string | null = "not attempted";
let failsafeLockError: string | null = null;

/** Keeps the code in memory, and frees what is unused. Must be called before root privileges are dropped. */
export function lockSidecarCode(): void {
  memoryLockError = lockProgramCode(MEMORY_LOCK_PATH);
  new Periodic(releaseFreeMemory, { intervalMs: RELEASE_INTERVAL_MS }).start();
}

/** That process starts without root privileges, so it can fail where the sidecar has succeeded. */
export function noteFailsafeMemoryLock(error: string | null): void {
  failsafeLockError = error === null ? null : `the failsafe process could not lock its code: ${error}`;
}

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
    const current = { replication_raised: canRaiseServerProcesses(), recommended_detect_ms };
    const lockError = memoryLockError ?? failsafeLockError;
    const memory = { memory_locked: lockError === null, memory_lock_error: lockError };
    return { host: { node: this.context.node.id, ...this.protection, ...memory, ...current } };
  }
}
