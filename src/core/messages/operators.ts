/**
 * What an operator may order, and the answers: another leader, a pause of elections, a restart of Postgres, other
 * rules.
 */

import type { Term } from "../log/position.js";
import type { Policy } from "../ruleset/policy.js";
import type { NodeId, Ruleset, RulesetNumber } from "../ruleset/ruleset.js";
import type { Enforced } from "./informational.js";
import type { Pause } from "./nodes.js";

/** Another leader: with the help of the present one (switchover), or without it (failover). */
export interface HandoverRequest {
  /** The node that is to lead; null: the best-placed one, except for the present leader. */
  readonly to: NodeId | null;
  /** After so many ms the order is refused if nothing was done yet. Else any node that can may lead. */
  readonly deadlineMs: number;
  /** Why, for the history. */
  readonly cause: string;
  /** Only of a switchover: transactions that run for too long are ended, and do not make the leader refuse. */
  readonly force?: boolean;
  /** Only of a failover: members that never run again, without which no leader can be elected. */
  readonly giveUp?: GiveUpRequest;
}

export interface GiveUpRequest {
  readonly nodes: readonly NodeId[];
  /** Of the members that are left. Null: the present one if these can satisfy it, else `majority`. */
  readonly policy: Policy | null;
}

/** Why an order was refused: nothing was done. */
export interface OrderRefusal {
  readonly code: OrderRefusalCode;
  readonly reason: string;
  readonly missing: readonly NodeId[];
  readonly nextStep: string;
}

export type OrderRefusalCode =
  | "not_leader"
  | "handover_under_way"
  | "change_under_way"
  | "not_decided"
  | "target_unknown"
  | "target_not_eligible"
  | "target_leads"
  | "target_not_streaming"
  | "target_lags"
  | "target_without_vote"
  | "nobody_to_lead"
  | "not_possible"
  | "not_member"
  | "no_vote"
  | "no_cluster"
  | "stopping"
  | "cancelled"
  | "not_needed"
  | "not_gone"
  | "not_here"
  | "nothing_to_adopt"
  | "not_adoptable"
  | "cluster_exists"
  | "earlier_version"
  | "restart_under_way"
  | "no_postgres"
  | "not_running"
  | "no_leader"
  | "commits_would_wait"
  | "followers_first"
  | "leads_now"
  | "not_looked"
  | "setting_refused"
  | "would_not_start"
  | "too_slow"
  | "paused"
  | "invalid_ruleset"
  | "member_unknown"
  | "not_enforceable"
  | "not_connected"
  | "lease_not_held"
  | "joint_rules_not_in_force"
  | "configuration_refused"
  | "starts_anew"
  | "others_away"
  | "reload_under_way"
  | "needs_its_host";

/** The answer to an order. `Done` is what came of it. */
export type OrderResult<Done extends object> =
  | ({ readonly kind: "done" } & Done)
  | { readonly kind: "refused"; readonly refusal: OrderRefusal }
  /** It was begun, and its end is not known. */
  | { readonly kind: "unknown"; readonly reason: string; readonly nextStep: string };

export interface Leads {
  readonly leader: NodeId;
  readonly term: Term;
}

export type HandoverResult =
  | OrderResult<Leads>
  /** It was tried, and `leader` leads now instead. */
  | ({ readonly kind: "failed"; readonly reason: string } & Leads);

/** Adopt the Postgres that ran before Quorate: the order goes to the node with the primary. */
export interface AdoptRequest {
  /** Touch nothing, and answer with the plan. */
  readonly dryRun: boolean;
  /** Unlogged tables may be emptied: every start as a standby does that. */
  readonly emptyUnlogged: boolean;
  /** Writes may stop until so many empty nodes have cloned that the policy is satisfied. */
  readonly waitForClones: boolean;
  /** How long the operator waits for the new leader. The adoption goes on after that. */
  readonly deadlineMs: number;
  readonly cause: string;
}

/** What becomes of each node. */
export interface AdoptionPlan {
  readonly leader: NodeId;
  readonly systemIdentifier: string;
  readonly term: Term;
  readonly nodes: readonly { readonly id: NodeId; readonly does: "leads" | "follows" | "clones" }[];
  /** What a person has to do before. Absent: nothing. */
  readonly toDo?: readonly { readonly reason: string; readonly nextStep: string }[] | undefined;
}

export type AdoptResult =
  | Exclude<HandoverResult, { readonly kind: "refused" }>
  /** To a dry run: the order would be refused now, and this happens once all is done that the plan names. */
  | { readonly kind: "refused"; readonly refusal: OrderRefusal; readonly plan?: AdoptionPlan | undefined }
  /** The answer to a dry run. */
  | { readonly kind: "planned"; readonly plan: AdoptionPlan };

export interface PauseResult {
  readonly pause: Pause;
}

/** A restart of the Postgres of the node that is asked, which brings its present settings into force. */
export interface RestartRequest {
  /** Restart although commits wait meanwhile, or although other nodes should restart first. */
  readonly force: boolean;
  /** Restart only if a setting waits for it. */
  readonly pendingOnly: boolean;
  /**
   * After so many ms the order is refused if nothing was done yet. Else the operator hears that the outcome is unknown.
   */
  readonly deadlineMs: number;
  readonly cause: string;
}

export type RestartResult =
  /** Postgres was restarted, and streams or leads. `handedOver`: this node led when the order came. */
  | OrderResult<Leads & { readonly handedOver: boolean }>
  /** Nothing was done: the restart was wanted only if a setting waits for it, and none does. */
  | { readonly kind: "not_needed" };

/** `unknown`: the leader left office before the mark or the void was durable. Its successor finishes the change or voids it. */
export type ChangeResult =
  | OrderResult<{ readonly number: RulesetNumber }>
  /** The change was written, or may have been, and its void is durable: no leader ever decides it. */
  | { readonly kind: "voided"; readonly refusal: OrderRefusal }
  /** The answer to a dry run. */
  | { readonly kind: "planned"; readonly plan: RulesPlan };

/** The rules before and after a change, and what the leader's Postgres makes commits wait for under them. */
export interface RulesPlan {
  readonly before: Ruleset;
  readonly after: Ruleset;
  /** `joint`: while the change lasts. Null: Postgres cannot enforce them. */
  readonly enforced: Readonly<Record<"before" | "joint" | "after", Enforced | null>>;
  /** Why the change could not begin now; null if it could. */
  readonly refusal: OrderRefusal | null;
}

/** Other rules in one step: the policy, what the rules say of members, and members that join or go. */
export interface RulesOrder extends CohortOrder {
  /** Null keeps the present policy. */
  readonly policy: Policy | null;
  /** Members that change, also among those that join. */
  readonly members: readonly MemberOrder[];
  /** Change nothing, and answer with the plan. */
  readonly dryRun: boolean;
}

/** What the rules are to say of a member. Null keeps the present value. */
export interface MemberOrder {
  readonly id: NodeId;
  readonly labels: Readonly<Record<string, string>> | null;
  readonly eligible: boolean | null;
  readonly priority: number | null;
}

export interface CohortOrder {
  readonly join: readonly string[];
  readonly remove: readonly string[];
  /** How long to wait for the new quorum to be connected and caught up, in ms; 0 to be refused at once. */
  readonly waitMs: number;
  /** Why, for the history. */
  readonly cause: string;
}

/** Take back the orders that a node has under way, as far as that is still possible. */
export interface CancelRequest {
  /** Only the order that was given with this cause; null: all. */
  readonly cause: string | null;
}

export interface CancelResult {
  readonly orders: readonly CancelledOrder[];
}

export interface CancelledOrder {
  /** What was ordered and why, for people. */
  readonly order: string;
  readonly takenBack: boolean;
  /** Why the order goes on; empty if it was taken back. */
  readonly reason: string;
}

/** Reads its own configuration again. */
export interface ReloadRequest {
  /** Even if Postgres starts anew on a leader, or another member is away. */
  readonly force: boolean;
  readonly cause: string;
}

export type ReloadResult =
  /** The configuration is right, and the sidecar begins anew with it. */
  { readonly kind: "begun" } | { readonly kind: "refused"; readonly refusal: OrderRefusal };

/**
 * Marks the cause of a term that an operator requested. This is a stored format and must not be reworded: the ruleset history
 * has no other record of who started an election, and every version reads the rows of the others.
 */
const OPERATOR_MARKER = " by an operator: ";

export function operatorCause(action: string, reason: string): string {
  return `${action}${OPERATOR_MARKER}${reason}`;
}

/** The reason that was passed to `operatorCause`; null if no operator requested the term. */
export function operatorReason(cause: string): string | null {
  const index = cause.indexOf(OPERATOR_MARKER);
  return index < 0 ? null : cause.slice(index + OPERATOR_MARKER.length);
}
