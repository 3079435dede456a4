import type { Act } from "./act.js";
import type { Blow } from "./failovers.js";

/** The result of one scenario. */
export interface Entry {
  readonly act: Pick<Act, "name" | "kind">;
  readonly blow: Blow;
  /** The reason for skipping it, or null if it ran. */
  readonly skipped: string | null;
  /** The longest write downtime during the scenario. Here and below, null means that the step was not reached. */
  actMs: number | null;
  /** The state that `quorate status` reported before the failover. */
  said: "healthy" | "warned" | "degraded" | null;
  /** The write downtime during the failover that followed. */
  failoverMs: number | null;
  /** The time until all nodes had recovered. */
  backMs: number | null;
  /** The failures. Empty if the scenario passed. */
  readonly faults: string[];
}
