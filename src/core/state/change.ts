import type { Lsn } from "../log/lsn.js";
import type { OrderRefusal } from "../messages/operators.js";
import type { LiveIncarnations, NodeIdentity } from "../ruleset/members.js";
import type { Policy } from "../ruleset/policy.js";
import type { NodeId, Ruleset, RulesetNumber } from "../ruleset/ruleset.js";

/** What the rules are to be: an order, once the leader has held it against the present ones. */
export interface RulesWanted {
  /** Null keeps the present policy. */
  readonly policy: Policy | null;
  /** The whole new cohort; null keeps the present one. */
  readonly cohort: readonly WantedMember[] | null;
  /** How long to wait for the new quorum to be connected and caught up, in ms; 0 to be refused at once. */
  readonly waitMs: number;
  /** Why, for the history. */
  readonly cause: string;
}

/** A member of the new cohort. Null keeps a present member's value; for a new member it takes what the node shows. */
export interface WantedMember {
  readonly id: NodeId;
  /** A wiped member becomes one again, under the incarnation that it shows when the change begins. */
  readonly again: boolean;
  readonly labels: Readonly<Record<string, string>> | null;
  /** A new node may lead unless this says no. */
  readonly eligible: boolean | null;
  readonly priority: number | null;
}

/**
 * A change of the rules under way, and its stages (docs/development/protocol.md#ruleset-changes):
 *
 * - waiting: until the new quorum is connected and caught up.
 * - joining: the leader sets names that satisfy the old and the new rules.
 * - writing → proposed: the record of the new ruleset is in the leader's WAL.
 * - marking → marked: the decided mark is in the leader's WAL.
 * - enforcing: the leader sets the names of the new rules alone.
 * - voiding → voided: the leader takes the change back, and the void is in its WAL. Never once it has asked for the
 * mark:
 *   a follower with the mark and without the void elects by the new rules alone, while the old ones acknowledge.
 */
export type Change = Waiting | Joint | Voided;

interface Asked {
  /** Names the operator's call; null for a change that the leader makes by itself. */
  readonly call: string | null;
  readonly request: RulesWanted;
  readonly sinceMs: number;
}

export interface Waiting extends Asked {
  readonly stage: "waiting";
  /** When the change is refused if it still waits. */
  readonly untilMs: number;
  /** Why it waits, as last logged. */
  readonly noted: string;
}

export interface Joint extends Asked {
  readonly stage: "joining" | "writing" | "proposed" | "marking" | "marked" | "enforcing" | "voiding";
  /** The decided ruleset that the leader returns to if the change fails. */
  readonly before: Ruleset;
  readonly target: Ruleset;
  readonly number: RulesetNumber;
  /** The end of the proposal and of the mark in the leader's WAL, once they are there. */
  readonly proposedLsn: Lsn | null;
  readonly markedLsn: Lsn | null;
  /** When the leader takes the change back, unless it is marked. */
  readonly untilMs: number;
  /** The leader takes the change back earlier: it will not mark it, even if the missing nodes come. */
  readonly givenUp: boolean;
}

/**
 * The old rules alone are in force again. The operator is answered only once the void is durable under them. Until then
 * a successor may have the proposal without the void, and would finish the change.
 */
export interface Voided extends Asked {
  readonly stage: "voided";
  readonly number: RulesetNumber;
  /** The end of the void in the leader's WAL. */
  readonly voidLsn: Lsn;
  /** Why it was taken back. */
  readonly refusal: OrderRefusal;
}

/** Whether a record of the change is written, or about to be, and not known to be durable. */
export function awaitsQuorum(change: Change | null): boolean {
  return change !== null && change.stage !== "waiting" && change.stage !== "enforcing";
}

/** Whether the leader can still take the change back: it has not asked for the decided mark. */
export function mayBeGivenUp(change: Change | null): change is Joint {
  if (change === null || change.stage === "waiting" || change.stage === "voided" || change.givenUp) return false;
  return change.stage === "joining" || change.stage === "writing" || change.stage === "proposed";
}

/**
 * Whether the leader takes the change back. Its proposal is never marked, so it binds only elections that find it, and
 * the rules before it bind these as well.
 */
export function isGivenUp(change: Change | null): change is Joint {
  if (change === null || change.stage === "waiting" || change.stage === "voided") return false;
  return change.givenUp || change.stage === "voiding";
}

/** What a leader knows of the rules beyond those in force, and of the followers that it serves. */
export interface RulesInOffice {
  /** The last subterm that a ruleset of this term was numbered with, void ones included. */
  readonly subterm: number;
  /** The change of the rules under way. */
  readonly change: Change | null;
  /** The incarnation that may stream under each name: only its copy counts. */
  readonly liveIncarnations: LiveIncarnations;
  /** Nodes that an operator has asked to join in this term, and that no ruleset names yet. */
  readonly invited: readonly NodeId[];
  /** The followers that have a slot. */
  readonly served: readonly NodeIdentity[];
  /** The followers that have a slot once the operation under way is done. */
  readonly serving: readonly NodeIdentity[];
  /**
   * After this sidecar has adopted a running leader: when it drops the slots that only the previous sidecar served.
   * Before that it may not have heard all followers again. Null once that is done, and in every other term.
   */
  readonly sweepAtMs: number | null;
  /** A wiped node does not become a member again before this time. */
  readonly replaceAtMs: number;
  /** The proposal that the recruitment proved void is marked void. */
  readonly voidWritten: boolean;
}
