/**
 * Administrative requests and their results: leader changes, pausing elections, PostgreSQL restarts and ruleset
 * changes.
 */

import type { HomeChange } from "../ruleset/home.js";
import type { Policy } from "../ruleset/policy.js";
import type { NodeId, Ruleset, RulesetNumber } from "../ruleset/ruleset.js";
import type { Term } from "../wal/position.js";
import type { EnforcedSetting } from "./informational.js";
import type { Pause } from "./nodes.js";

/** A leader change, with the current leader's cooperation (switchover) or without it (failover). */
export interface HandoverRequest {
  /** The node to promote. If null, the best-ranked node other than the current leader. */
  readonly to: NodeId | null;
  /**
   * Timeout in ms. On expiry the request is refused if it has had no effect yet; otherwise any electable node may win.
   */
  readonly deadlineMs: number;
  /** The reason, recorded in the history. */
  readonly cause: string;
  /** Switchover only: terminate long-running transactions instead of refusing the request. */
  readonly force?: boolean;
  /** Proceed even if the target would corrupt or lose something. A failover needs this only for another sort order. */
  readonly acceptsUnfit?: boolean | undefined;
  /** The leader's own sidecar is stopping, so `acceptsUnfit` is no operator's consent to another sort order. */
  readonly isShutdown?: boolean;
  /** Failover only: force-removes permanently lost members without which no leader can be elected. */
  readonly giveUp?: ForceRemoveRequest;
  /** Failover only: the operator attests that no other region has force-removed this one. */
  readonly confirmRegion?: string | undefined;
}

export interface ForceRemoveRequest {
  /** The witnesses whose WAL the operator has agreed to lose, because no data node can fetch it. */
  readonly stranded?: readonly NodeId[] | undefined;
  readonly nodes: readonly NodeId[];
  /** The policy for the remaining members. If null, the current policy if they can satisfy it, otherwise `majority`. */
  readonly policy: Policy | null;
  /** The highest timeline in the WAL archive, if known. */
  readonly archivedTimeline?: Term | undefined;
}

/** Why a request was refused. A refused request has had no effect. */
export interface AdminRefusal {
  readonly code: AdminRefusalCode;
  readonly reason: string;
  readonly missing: readonly NodeId[];
  readonly nextStep: string;
}

export type AdminRefusalCode =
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
  | "target_unfit"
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
  | "restore_under_way"
  | "restore_outdated"
  | "source_not_ready"
  | "migration_under_way"
  | "needs_its_host";

/** The result of a request. `Done` holds the details of a success. */
export type AdminResult<Done extends object> =
  | ({ readonly kind: "done" } & Done)
  | { readonly kind: "refused"; readonly refusal: AdminRefusal }
  /** The operation was started, and its outcome is unknown. */
  | { readonly kind: "unknown"; readonly reason: string; readonly nextStep: string };

export interface LeaderTerm {
  readonly leader: NodeId;
  readonly term: Term;
}

export type HandoverResult =
  | AdminResult<LeaderTerm>
  /** The leader change was attempted, but `leader` now leads instead of the target. */
  | ({ readonly kind: "failed"; readonly reason: string } & LeaderTerm);

/** Adopts an existing, unmanaged PostgreSQL cluster. Sent to the node that has the primary. */
export interface AdoptRequest {
  /** Return the plan without changing anything. */
  readonly dryRun: boolean;
  /** Accept that unlogged tables are truncated if another node leads. */
  readonly emptyUnlogged: boolean;
  /** Accept write downtime until enough empty nodes have been cloned to satisfy the policy. */
  readonly waitForClones: boolean;
  /** How long the operator waits for the new leader. The adoption continues after this timeout. */
  readonly deadlineMs: number;
  readonly cause: string;
}

/** The planned role of each node. */
export interface AdoptionPlan {
  readonly leader: NodeId;
  readonly systemIdentifier: string;
  readonly term: Term;
  readonly nodes: readonly { readonly id: NodeId; readonly does: "leads" | "follows" | "clones" }[];
  /** Manual steps required before the adoption. Absent if there are none. */
  readonly toDo?: readonly { readonly reason: string; readonly nextStep: string }[] | undefined;
}

export type AdoptResult =
  | Exclude<HandoverResult, { readonly kind: "refused" }>
  /** In a dry run, `plan` describes the adoption that will be possible once its manual steps are done. */
  | { readonly kind: "refused"; readonly refusal: AdminRefusal; readonly plan?: AdoptionPlan | undefined }
  /** The result of a dry run. */
  | { readonly kind: "planned"; readonly plan: AdoptionPlan };

export interface PauseResult {
  readonly pause: Pause;
}

/** Restarts the receiving node's PostgreSQL server, which applies pending settings. */
export interface RestartRequest {
  /** Restart even if commits would block, or if other nodes should restart first. */
  readonly force: boolean;
  /** As in `HandoverRequest`, for the switchover of a leader. */
  readonly acceptsUnfit?: boolean | undefined;
  /** A leader does not switch over. Only its own sidecar sets this: for a major upgrade, or to keep unlogged rows. */
  readonly inPlace?: boolean;
  /** Restart only if a setting is pending a restart. */
  readonly pendingOnly: boolean;
  /**
   * Timeout in ms. On expiry the request is refused if it has had no effect yet; otherwise the outcome is reported as
   * unknown.
   */
  readonly deadlineMs: number;
  readonly cause: string;
}

export type RestartResult =
  /**
   * PostgreSQL was restarted, and is streaming or leading. `handedOver` is set if this node was the leader when the
   * request arrived.
   */
  | AdminResult<LeaderTerm & { readonly handedOver: boolean }>
  /** `pendingOnly` was set and no setting is pending a restart. */
  | { readonly kind: "not_needed" };

/**
 * `unknown` means that the leader stepped down before the decided or void marker was durable. Its successor completes
 * or voids the change.
 */
export type ChangeResult =
  | AdminResult<{ readonly number: RulesetNumber }>
  /** The proposal may have been written, but its void marker is durable, so no leader will ever decide it. */
  | { readonly kind: "voided"; readonly refusal: AdminRefusal }
  /** The result of a dry run. */
  | { readonly kind: "planned"; readonly plan: RulesetChangePlan };

/** The rulesets before and after a change, and the `synchronous_standby_names` for each. */
export interface RulesetChangePlan {
  readonly before: Ruleset;
  readonly after: Ruleset;
  /** `joint` applies during the change. Null if PostgreSQL cannot enforce the ruleset. */
  readonly enforced: Readonly<Record<"before" | "joint" | "after", EnforcedSetting | null>>;
  /** Why the change could not start now; null if it could. */
  readonly refusal: AdminRefusal | null;
}

/** An atomic ruleset change: the policy, member attributes, and members to add or remove. */
export interface RulesetChangeRequest extends MembershipRequest, HomeChange {
  /** Null keeps the current policy. */
  readonly policy: Policy | null;
  /** Attribute changes for existing or joining members. */
  readonly members: readonly MemberUpdate[];
  /** Return the plan without changing anything. */
  readonly dryRun: boolean;
}

/** New attributes of a member. Null keeps the current value. */
export interface MemberUpdate {
  readonly id: NodeId;
  readonly labels: Readonly<Record<string, string>> | null;
  readonly eligible: boolean | null;
  readonly priority: number | null;
}

export interface MembershipRequest {
  readonly join: readonly string[];
  readonly remove: readonly string[];
  /** The operator accepts that only one member remains. */
  readonly singleNode?: boolean | undefined;
  /** How long to wait for the new quorum to connect and catch up, in ms. With 0 the request is refused instead. */
  readonly waitMs: number;
  /** The reason, recorded in the history. */
  readonly cause: string;
}

/** Cancels the requests in progress on a node, where still possible. */
export interface CancelRequest {
  /** Cancel only the request with this cause. Null cancels all. */
  readonly cause: string | null;
}

export interface CancelResult {
  /** One entry per request that was in progress. */
  readonly orders: readonly CancelOutcome[];
}

export interface CancelOutcome {
  /** Description of the request and its reason, for display. */
  readonly order: string;
  /** Whether the request was cancelled. */
  readonly takenBack: boolean;
  /** Why the request continues; empty if it was cancelled. */
  readonly reason: string;
}

/** Makes a sidecar reload its configuration. */
export interface ReloadRequest {
  /** Reload even if this restarts the primary, or if another member is down. */
  readonly force: boolean;
  readonly cause: string;
}

export type ReloadResult =
  /** The configuration is valid, and the sidecar is restarting with it. */
  { readonly kind: "begun" } | { readonly kind: "refused"; readonly refusal: AdminRefusal };

/**
 * Marks the cause of a term that an operator requested. This is a stored format and must not be reworded: the ruleset
 * history has no other record of who started an election, and every version reads the rows of the others.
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
