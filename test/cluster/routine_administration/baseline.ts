import type { YearCluster } from "./cluster.js";
import { failOver, LEADER_FAULTS, type LeaderFault } from "./failovers.js";
import type { YearLoad } from "./load.js";
import type { ScenarioResult } from "./result.js";

/** The limits are generous: the bugs that this test targets add many seconds, or block forever. */
const LIMIT_FACTOR = 2;
const SLACK_MS = 1_000;
/** Rising machine load can increase the baseline by at most this factor. */
const MAX_BASELINE_GROWTH = 3;

/** The baseline: failovers without a preceding scenario, measured in the same run. */
export class BaselineFailovers {
  readonly #first = new Map<LeaderFault, number>();
  readonly #longest = new Map<LeaderFault, number>();

  async measure(cluster: YearCluster, load: YearLoad, faults: readonly LeaderFault[] = LEADER_FAULTS): Promise<void> {
    for (const fault of faults) {
      const leader = await cluster.waitUntilSettled("a healthy cluster before a baseline failover");
      const { outageMs } = await failOver({ cluster, load, fault, leader });
      this.record(fault, outageMs);
    }
  }

  record(fault: LeaderFault, outageMs: number): void {
    const first = this.#first.get(fault) ?? outageMs;
    this.#first.set(fault, first);
    this.#longest.set(fault, Math.max(this.of(fault), Math.min(outageMs, MAX_BASELINE_GROWTH * first)));
  }

  /** The longest baseline downtime so far. */
  of(fault: LeaderFault): number {
    return this.#longest.get(fault) ?? 0;
  }

  /** Reports excessive downtime during the failover, or during the scenario, which may cost at most one failover. */
  limitViolations({ fault, status, scenarioMs, failoverMs }: ScenarioResult): readonly string[] {
    const scenarioLimit = Math.max(...LEADER_FAULTS.map((other) => this.#limitOf(other)));
    const violations: string[] = [];
    if (scenarioMs !== null && scenarioMs > scenarioLimit)
      violations.push(`write downtime during the scenario was ${scenarioMs} ms; the limit is ${scenarioLimit} ms`);
    if (failoverMs !== null && failoverMs > this.#limitOf(fault))
      violations.push(
        `the failover took ${failoverMs} ms (status before: ${status}); the baseline is ${this.of(fault)} ms`,
      );
    return violations;
  }

  #limitOf(fault: LeaderFault): number {
    return LIMIT_FACTOR * this.of(fault) + SLACK_MS;
  }
}
