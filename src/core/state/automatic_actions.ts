import type { ActionRecord } from "../messages/automatic_actions.js";
import type { Problem } from "../messages/postgres_facts.js";

/** The faults that a sidecar answers with a disruptive action. `automation/faults.ts` describes them. */
export type Fault =
  "primary_stalled" | "primary_unusable" | "operations_fail" | "disk_full" | "logins_fail" | "wal_unavailable";

/** Times are in ms on this node's clock. */
export interface FaultTimes {
  /** When this node took the last action, or received its record. */
  readonly actedMs: number;
  /** When this node last observed the fault, and what it observed. */
  readonly seenMs: number;
  readonly cause: string;
}

export interface AutomaticActions {
  /** Those of all nodes, so that they survive a leader change and the restart of any sidecar. */
  readonly records: readonly ActionRecord[];
  readonly times: Readonly<Partial<Record<Fault, FaultTimes>>>;
  /** The faults against which this node would act now, but for the backoff. */
  readonly suspended: readonly { readonly fault: Fault; readonly waitMs: number; readonly problem: Problem }[];
}

export const NO_AUTOMATIC_ACTIONS: AutomaticActions = Object.freeze({ records: [], times: {}, suspended: [] });
