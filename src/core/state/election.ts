import type { Lsn } from "../log/lsn.js";
import type { Position, Term } from "../log/position.js";
import type { Attempt, Blocked, CatchUpRequest, PromoteRequest, RecruitAnswer, Refusal } from "../messages/nodes.js";
import type { Policy } from "../ruleset/policy.js";
import type { Incarnation, NodeId, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "../ruleset/ruleset.js";

/** The election that this node coordinates, or the pause before the next one. */
export type Election =
  | { readonly stage: "idle"; readonly notBeforeMs: number; readonly failedAttempts: number }
  | Recruiting
  | CatchingUp
  | Promoting;

export interface Recruiting {
  readonly stage: "recruiting";
  readonly term: Term;
  readonly attempt: Attempt;
  readonly cause: string;
  readonly suspectedMs: number;
  readonly startedMs: number;
  readonly askAgainMs: number;
  readonly graceUntilMs: number;
  readonly askLateMs: number;
  /** Until when the coordinator awaits every answer: after a start a missing one may cost a clone. */
  readonly awaitAllUntilMs: number;
  readonly asked: readonly NodeId[];
  /** Nodes that only a status names are asked as well, since the answers of the others did not suffice. */
  readonly widened: boolean;
  readonly answers: Readonly<Record<NodeId, RecruitAnswer>>;
  /** When each answer came. */
  readonly answeredMs: Readonly<Record<NodeId, number>>;
  readonly refusals: Readonly<Record<NodeId, Refusal>>;
  /** The catch-ups of this attempt that failed. */
  readonly failedCatchUps: readonly FailedCatchUp[];
  /** Since when the election waits for the replay of its candidate; null: it does not. */
  readonly awaitsReplaySinceMs: number | null;
  readonly failedAttempts: number;
}

export interface CatchingUp {
  readonly stage: "catching_up";
  readonly term: Term;
  readonly attempt: Attempt;
  readonly candidate: NodeId;
  readonly request: CatchUpRequest;
  readonly proposal: Proposal;
  /** The answers, to choose again if this candidate fails. */
  readonly recruiting: Recruiting;
  readonly askAgainMs: number;
  readonly giveUpMs: number;
  readonly failedAttempts: number;
}

export interface Promoting {
  readonly stage: "promoting";
  readonly term: Term;
  readonly attempt: Attempt;
  readonly candidate: NodeId;
  readonly request: PromoteRequest;
  readonly follow: { readonly leaderIncarnation: Incarnation };
  readonly startedMs: number;
  readonly decidedMs: number;
  readonly suspectedMs: number;
  readonly askAgainMs: number;
  readonly giveUpMs: number;
  readonly accepted: boolean;
  readonly failedAttempts: number;
}

/** One node's part in a recruitment. */
export interface Answer {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
  readonly position: Position;
  readonly rulesets: readonly RulesetRecord[];
  readonly voter: boolean;
  readonly systemIdentifier: string | null;
  /** Of a witness: where its log begins. */
  readonly walFrom?: Lsn;
  /** Set if the node has replayed only this far. Its rulesets may then be older than its position. */
  readonly replayLsn?: Lsn;
  readonly initial: string;
  /** No rules that the coordinator knows name this node: its answer shows data, and counts for nothing. */
  readonly stranger: boolean;
}

export interface Proposal {
  readonly candidate: NodeId;
  /** The newest position that was reported: the candidate is promoted at exactly this one. */
  readonly position: Position;
  /** The node from which the candidate first takes the newest log; null if it has that log. */
  readonly catchUpFrom: NodeId | null;
  /** Every ruleset the recruitment had to satisfy. */
  readonly rulesInForce: readonly Ruleset[];
  readonly ruleset: Ruleset;
  /** The newest proposal that this recruitment proved void; null if there is none. */
  readonly voids: RulesetNumber | null;
  readonly founding: boolean;
  readonly recruited: readonly NodeId[];
  /** All nodes that were ever given up, if some are by this proposal. */
  readonly givenUp?: readonly NodeIdentity[];
}

/** Members that an operator gives up. */
export interface GivingUp {
  readonly members: readonly NodeIdentity[];
  /** Of the others; null: the present one, or `majority`. */
  readonly policy: Policy | null;
  /** Their copies count for nothing, but one of them may have the newest log that is left. */
  readonly observers: readonly NodeId[];
}

/** A catch-up that failed, because of the source (it has removed the WAL, or went away) or of the candidate. */
export interface FailedCatchUp {
  readonly candidate: NodeId;
  readonly source: NodeId;
}

export type Decision =
  | { readonly ok: true; readonly proposal: Proposal }
  | { readonly ok: false; readonly blocked: Blocked };
