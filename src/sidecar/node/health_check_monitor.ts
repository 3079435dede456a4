/** Tests the leader's health check as a load balancer does: docs/development/detection.md#unsupervised-primary */

import type { HealthChecks } from "../../core/messages/probes.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { HealthCheckTarget } from "../../core/view/health_checks.js";
import { Periodic } from "../../platform/periodic.js";

export interface HealthCheckOptions {
  readonly target: () => HealthCheckTarget | null;
  /** Never rejects. @returns why the check failed, or null if it passed. */
  readonly probe: (node: NodeId, path: "/primary" | "/liveness") => Promise<string | null>;
  /** A failure counts once it has lasted this long. */
  readonly stallMs: number;
  /** Null unless the check of a silent leader has passed before, and now fails. */
  readonly report: (checks: HealthChecks | null) => void;
  readonly nowMs: () => number;
}

interface Leader {
  readonly id: NodeId;
  /** Only a pass delays the next check. A check fails throughout a promotion, and counts only once it has passed. */
  readonly nextMs: number;
  /** The check has passed, and has not failed for long while the sidecar was reachable. */
  hasWorked: boolean;
  failingSinceMs: number | null;
}

const TICK_MS = 1_000;
const INTERVAL_MS = 5_000;
const ERROR_LENGTH_MAX = 400;

export class HealthCheckMonitor {
  private leader: Leader | null = null;

  constructor(private readonly options: HealthCheckOptions) {}

  /** @returns a function that stops the probes. */
  start(): () => void {
    const timer = new Periodic(() => this.check(), { intervalMs: TICK_MS }).start();
    return () => void timer.stop();
  }

  async check(): Promise<void> {
    this.options.report(await this.results());
  }

  private async results(): Promise<HealthChecks | null> {
    const { target, probe, nowMs, stallMs } = this.options;
    const before = target();
    if (before?.leader !== this.leader?.id)
      this.leader = before && { id: before.leader, nextMs: nowMs(), hasWorked: false, failingSinceMs: null };
    const { leader } = this;
    const startedMs = nowMs();
    if (leader === null || (startedMs < leader.nextMs && before?.isSilent !== true)) return null;
    const error = await probe(leader.id, "/primary");
    const after = target();
    if (after?.leader !== leader.id) return null;
    if (error === null) {
      this.leader = { ...leader, nextMs: startedMs + INTERVAL_MS, hasWorked: true, failingSinceMs: null };
      return null;
    }
    const isRepeated = leader.failingSinceMs !== null;
    leader.failingSinceMs ??= startedMs;
    // The port is closed to this node for a reason of its own, which says nothing about load balancers.
    if (after.contactMs - leader.failingSinceMs >= stallMs) leader.hasWorked = false;
    if (!isRepeated || nowMs() - leader.failingSinceMs < stallMs) return null;
    return leader.hasWorked && after.isSilent ? this.compare(after, error) : null;
  }

  /** A probe from before the failure proves nothing: a firewall rule reaches all hosts at about the same time. */
  private async compare({ leader, successors }: HealthCheckTarget, error: string): Promise<HealthChecks> {
    const errors = await Promise.all(successors.map((id) => this.options.probe(id, "/liveness")));
    return {
      error: error.slice(0, ERROR_LENGTH_MAX),
      failed: [leader, ...successors.filter((_, index) => errors[index] !== null)],
      passed: successors.filter((_, index) => errors[index] === null),
    };
  }
}
