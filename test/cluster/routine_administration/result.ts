import type { LeaderFault } from "./failovers.js";
import type { Scenario } from "./scenario.js";

/** The result of one scenario. */
export interface ScenarioResult {
  readonly scenario: Pick<Scenario, "name" | "kind">;
  readonly fault: LeaderFault;
  /** The reason for skipping it, or null if it ran. */
  readonly skipped: string | null;
  /** The longest write downtime during the scenario. Here and below, null means that the step was not reached. */
  scenarioMs: number | null;
  /** The state that `quorate status` reported before the failover. */
  status: "healthy" | "warned" | "degraded" | null;
  /** The write downtime during the failover that followed. */
  failoverMs: number | null;
  /** The time until all nodes had recovered. */
  recoveryMs: number | null;
  /** The failures. Empty if the scenario passed. */
  readonly failures: string[];
}
