/** What the core and the failsafe process exchange: design/leases.md#replication-lease */

import type { SlotOwner } from "../ruleset/slot_owner.js";
import type { Term } from "../wal/position.js";

/** The condition under which PostgreSQL may keep running while the sidecar does not renew the watchdog's deadline. */
export type FailsafePlan = PrimaryPlan | StandbyPlan;

interface Plan {
  /** Without spaces. The watchdog accepts only a proof with the key of the current plan. */
  readonly key: string;
  readonly term: Term;
  /** How long PostgreSQL may run after the timestamp of a proof. */
  readonly allowanceMs: number;
  /** With less time left before the deadline, the ordinary renewal is late. */
  readonly lateWithinMs: number;
  /** A sidecar that has sent nothing for this long is silent. */
  readonly silentAfterMs: number;
  /** The interval between proofs. */
  readonly intervalMs: number;
}

/** The server still streams the WAL of this term. */
export interface StandbyPlan extends Plan {
  readonly role: "standby";
}

/** `need` of the `followers` have flushed a record that the primary wrote after the timestamp. */
export interface PrimaryPlan extends Plan {
  readonly role: "primary";
  readonly syncStandbyNames: string;
  /** The name under which a single remaining member acknowledges its own commits. */
  readonly selfAckName: string | null;
  /** 0 if every election needs the leader. */
  readonly need: number;
  readonly followers: readonly SlotOwner[];
  /** The lease that each of the followers honors. */
  readonly leaseMs: number;
}

/** The condition of a plan has held. */
export interface FailsafeProof {
  readonly key: string;
  readonly term: Term;
  /** Taken before the record was written, on the clock that all processes of the host share. */
  readonly stampMs: number;
  readonly untilMs: number;
  readonly leaseMs: number;
  /** Those that have flushed the record. */
  readonly followers: readonly SlotOwner[];
}
