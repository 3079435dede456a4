import type { AdminRefusal } from "../messages/admin_requests.js";
import type { HomeChange } from "../ruleset/home.js";
import type { LiveIncarnations } from "../ruleset/members.js";
import type { Policy } from "../ruleset/policy.js";
import type { NodeId, Ruleset, RulesetNumber } from "../ruleset/ruleset.js";
import type { SlotOwner } from "../ruleset/slot_owner.js";
import type { Lsn } from "../wal/lsn.js";

/** The requested ruleset, after the leader has resolved the request against the current one. */
export interface RequestedRuleset extends HomeChange {
  /** Null keeps the current policy. */
  readonly policy: Policy | null;
  /** All members of the new ruleset. Null keeps the current members. */
  readonly targetMembers: readonly RequestedMember[] | null;
  /** The operator accepts that only one member remains. */
  readonly singleNode?: boolean | undefined;
  /** How long to wait for the new quorum to connect and catch up, in ms. With 0 the change is refused instead. */
  readonly waitMs: number;
  /** The reason, recorded in the history. */
  readonly cause: string;
}

/** A member of the new ruleset. Null keeps an existing member's value, and uses the value that a new member reports. */
export interface RequestedMember {
  readonly id: NodeId;
  /** Readmits a wiped member, under the incarnation that it reports when the change starts. */
  readonly readmit: boolean;
  readonly labels: Readonly<Record<string, string>> | null;
  /** A new node is eligible unless this is false. */
  readonly eligible: boolean | null;
  readonly priority: number | null;
}

/**
 * A ruleset change in progress (design/membership.md#ruleset-changes). Its stages are:
 *
 * - waiting: until the new quorum is connected and has caught up.
 * - joining: the leader sets `synchronous_standby_names` to imply the old and the new ruleset.
 * - writing, proposed: the proposal is being written, then is in the leader's WAL.
 * - marking, marked: the decided marker is being written, then is in the leader's WAL.
 * - enforcing: the leader sets `synchronous_standby_names` for the new ruleset alone.
 * - voiding, voided: the change is rolled back; the void marker is being written, then is in the leader's WAL.
 *
 * A change is never voided once the write of the decided marker has started. A follower with the decided marker but not
 * the void marker would elect under the new ruleset alone, while the old one acknowledges commits.
 */
export type Change = Waiting | Joint | Voided;

interface ChangeBase {
  /** Identifies the operator's call; null for a change that the leader initiated. */
  readonly call: string | null;
  readonly request: RequestedRuleset;
  readonly sinceMs: number;
}

export interface Waiting extends ChangeBase {
  readonly stage: "waiting";
  /** The time at which the change is refused if it is still waiting. */
  readonly untilMs: number;
  /** What the change is waiting for, as last logged. */
  readonly waitReason: string;
}

export interface Joint extends ChangeBase {
  readonly stage: "joining" | "writing" | "proposed" | "marking" | "marked" | "enforcing" | "voiding";
  /** The decided ruleset to which the leader returns if the change fails. */
  readonly before: Ruleset;
  readonly target: Ruleset;
  readonly number: RulesetNumber;
  /** The end LSNs of the proposal and the decided marker in the leader's WAL, once written. */
  readonly proposedLsn: Lsn | null;
  readonly markedLsn: Lsn | null;
  /** The time at which the leader rolls the change back, unless it is marked. */
  readonly untilMs: number;
  /** The change is rolled back before its deadline. It will not be marked even if the missing nodes return. */
  readonly aborted: boolean;
}

/**
 * Only the old ruleset is in effect again. The operator receives a response only once the void marker is durable under
 * it. Until then a successor might have the proposal without the marker, and would complete the change.
 */
export interface Voided extends ChangeBase {
  readonly stage: "voided";
  readonly number: RulesetNumber;
  /** The end LSN of the void marker in the leader's WAL. */
  readonly voidLsn: Lsn;
  /** Why the change was rolled back. */
  readonly refusal: AdminRefusal;
}

/** A change that only waits has had no effect on the rulesets or on `synchronous_standby_names`. */
export function hasBegun(change: Change | null): boolean {
  return change !== null && change.stage !== "waiting";
}

/** Whether a record of the change is written, or about to be, and not yet known to be durable. */
export function awaitsQuorum(change: Change | null): boolean {
  return change !== null && change.stage !== "waiting" && change.stage !== "enforcing";
}

/** Whether the leader can still roll the change back: it has not started to write the decided marker. */
export function canRollBack(change: Change | null): change is Joint {
  if (change === null || change.stage === "waiting" || change.stage === "voided" || change.aborted) return false;
  return change.stage === "joining" || change.stage === "writing" || change.stage === "proposed";
}

/**
 * Whether the leader is rolling the change back. The proposal will never be marked decided, so it constrains only the
 * elections that find it, and the preceding ruleset constrains those as well.
 */
export function isRollingBack(change: Change | null): change is Joint {
  if (change === null || change.stage === "waiting" || change.stage === "voided") return false;
  return change.aborted || change.stage === "voiding";
}

/** The leader's state for ruleset changes and for the followers that it serves. */
export interface LeaderRulesetState {
  /** The last subterm assigned in this term, including void rulesets. */
  readonly subterm: number;
  /** The ruleset change in progress. */
  readonly change: Change | null;
  /** The incarnation allowed to stream under each name. Only its acks count. */
  readonly liveIncarnations: LiveIncarnations;
  /** Nodes that an operator has asked to join in this term, and that are not yet in any ruleset. */
  readonly invited: readonly NodeId[];
  /** The followers that have a slot. */
  readonly served: readonly SlotOwner[];
  /** The followers that will have a slot when the running operation finishes. */
  readonly serving: readonly SlotOwner[];
  /** For display: the servers that were streaming when another instance of their node got the slot. */
  readonly displaced: Readonly<Record<NodeId, { readonly server: string; readonly sinceMs: number }>>;
  /**
   * After reattaching to a running primary: the time at which to drop the slots that only the previous sidecar served.
   * Until then some followers may not have reconnected. Null once done, and in all other terms.
   */
  readonly sweepAtMs: number | null;
  /** The earliest time at which a wiped node is readmitted. */
  readonly replaceAtMs: number;
  /** The void marker has been written for the proposal that the recruitment proved void. */
  readonly voidWritten: boolean;
}
