/** The faults with a backoff, and its duration: docs/concepts/failover.md#automatic-actions */

import type { Fault } from "../state/automatic_actions.js";
import type { Timings } from "../timings.js";

interface FaultPolicy {
  /** A fault of the leader counts the actions of all leaders, and one of a node only that node's. */
  readonly of: "leader" | "node";
  readonly action: string;
  /** The longest backoff, in multiples of the first. */
  readonly factorMax: number;
}

const BACKOFF_GROWTH = 4;
/** Little works during such a fault, so a further attempt costs little. */
const OUTAGE_FACTOR_MAX = 16;
const FACTOR_MAX = 256;
/** The action itself ends a fault that follows the workload, until the clients have reconnected. */
const QUIET_FACTOR = 5;

export const FAULTS: Readonly<Record<Fault, FaultPolicy>> = {
  primary_stalled: { of: "leader", action: "leader change", factorMax: OUTAGE_FACTOR_MAX },
  operations_fail: { of: "leader", action: "leader change", factorMax: OUTAGE_FACTOR_MAX },
  primary_unusable: { of: "leader", action: "leader change", factorMax: FACTOR_MAX },
  disk_full: { of: "leader", action: "switchover", factorMax: FACTOR_MAX },
  // Only an attempt shows whether this fault has ended.
  logins_fail: { of: "node", action: "restart with a TCP listener", factorMax: QUIET_FACTOR },
  wal_unavailable: { of: "node", action: "clone", factorMax: FACTOR_MAX },
};

export function isFault(name: string): name is Fault {
  return Object.hasOwn(FAULTS, name);
}

/** The time between the last of `count` actions against a fault and the next one. */
export function backoffMs({ actionBackoffMs }: Timings, fault: Fault, count: number): number {
  return count === 0 ? 0 : actionBackoffMs * Math.min(BACKOFF_GROWTH ** (count - 1), FAULTS[fault].factorMax);
}

/** A fault has ended when it has not been observed for this long. */
export function quietMs({ actionBackoffMs }: Timings): number {
  return actionBackoffMs * QUIET_FACTOR;
}
