import type {
  Attempt,
  Blocked,
  CatchUpRequest,
  PromoteRequest,
  RecruitReply,
  Refusal,
  WalEvidence,
} from "../messages/nodes.js";
import type { RegionEvidence } from "../messages/region_evidence.js";
import type { Unfitness } from "../messages/takeover.js";
import type { Policy } from "../ruleset/policy.js";
import type { Incarnation, NodeId, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "../ruleset/ruleset.js";
import type { Lsn } from "../wal/lsn.js";
import type { Position, Term } from "../wal/position.js";

/** The election that this node is coordinating, or the delay before the next one. */
export type Election = Idle | Recruiting | CatchingUp | Promoting;

export interface Idle {
  readonly stage: "idle";
  readonly notBeforeMs: number;
  readonly failedAttempts: number;
  /** The catch-ups whose failure ended this node's last election. */
  readonly lastCatchUps?: { readonly failed: readonly FailedCatchUp[]; readonly atMs: number };
}

export interface Recruiting {
  readonly stage: "recruiting";
  readonly term: Term;
  readonly attempt: Attempt;
  readonly cause: string;
  /** The term is reserved for a restore, so this attempt promotes no candidate. */
  readonly restores: boolean;
  /** The election began during a pause, so this node is its only candidate. */
  readonly isReturn?: true;
  /** See `RecruitRequest`. */
  readonly removes?: readonly NodeId[] | undefined;
  readonly suspectedMs: number;
  readonly startedMs: number;
  readonly resendAtMs: number;
  readonly graceUntilMs: number;
  readonly recruitLateAtMs: number;
  /** The coordinator waits for all replies until this time, because after startup a missing reply may cause a clone. */
  readonly awaitAllUntilMs: number;
  readonly contacted: readonly NodeId[];
  /** The replies were not sufficient, so nodes that appear only in a status are recruited as well. */
  readonly widened: boolean;
  readonly replies: Readonly<Record<NodeId, RecruitReply>>;
  /** The arrival time of each reply. */
  readonly repliedMs: Readonly<Record<NodeId, number>>;
  readonly refusals: Readonly<Record<NodeId, Refusal>>;
  /** The failed catch-ups of this attempt. */
  readonly failedCatchUps: readonly FailedCatchUp[];
  /** The time since which the election has been waiting for its candidate's replay, or null. */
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
  /** The recruitment, kept in order to choose again if this candidate fails. */
  readonly recruiting: Recruiting;
  readonly resendAtMs: number;
  readonly sinceMs: number;
  /** When another candidate is chosen that needs no catch-up; null if this one is waited for while it advances. */
  readonly deadlineMs: number | null;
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
  readonly resendAtMs: number;
  readonly accepted: boolean;
  readonly failedAttempts: number;
}

/** One node's reply in a recruitment. */
export interface NodeReply extends RegionEvidence, WalEvidence {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
  readonly position: Position;
  readonly rulesets: readonly RulesetRecord[];
  /** Unlike in a message, this includes a conditional vote. */
  readonly voter: boolean;
  readonly systemIdentifier: string | null;
  /** Witness only: the start of its WAL. */
  readonly walFrom?: Lsn;
  /** Set if replay has reached only this LSN. The rulesets may then be older than the position. */
  readonly replayLsn?: Lsn;
  /** Pre-vote only: the node is still receiving WAL. */
  readonly isStreaming?: boolean;
  /** Pre-vote only: the node may have more WAL than `position`. */
  readonly isEstimate?: boolean;
  /** Pre-vote only: how far the node has replayed. */
  readonly statusReplayLsn?: Lsn | null;
  /** Pre-vote only: the promise in a peer's status. The peer may have received WAL of this or a later term since. */
  readonly statusPromise?: Term;
  /** `Durable.restoreTerm`, which only a status reports. */
  readonly restoreTerm?: Term | undefined;
  /** From the node's last status. */
  readonly unfitness?: Unfitness;
  /** From the node's last status: it sorts differently, and no operator has permitted it to lead. */
  readonly needsConsent?: boolean;
  readonly initial: string;
  /**
   * The node is in no ruleset known to the coordinator. Its reply proves that data exists, but does not count
   * otherwise.
   */
  readonly unknownNode: boolean;
}

export interface Proposal {
  readonly candidate: NodeId;
  /** The newest reported position. The candidate is promoted at exactly this position. */
  readonly position: Position;
  /** The node from which the candidate must first catch up; null if it already has the newest WAL. */
  readonly catchUpFrom: NodeId | null;
  /** Every ruleset the recruitment had to satisfy. */
  readonly rulesInForce: readonly Ruleset[];
  readonly ruleset: Ruleset;
  /** The newest proposal that this recruitment proved void, or null. */
  readonly voids: RulesetNumber | null;
  /** This proposal bootstraps the cluster. */
  readonly bootstrapping: boolean;
  readonly recruited: readonly NodeId[];
  /** Set if this proposal force-removes nodes: all nodes ever force-removed. */
  readonly forceRemoved?: readonly NodeIdentity[];
}

/** The members that an operator is force-removing. */
export interface ForceRemoval {
  readonly members: readonly NodeIdentity[];
  /** The policy for the remaining members. If null, the current policy or `majority`. */
  readonly policy: Policy | null;
  /** Observers do not count toward the quorum, but one may have the newest remaining WAL. */
  readonly observers: readonly NodeId[];
  /** The witnesses whose WAL the operator has agreed to lose, if no data node can fetch it. */
  readonly stranded?: readonly NodeId[] | undefined;
}

/** A catch-up that failed because of the source (WAL removed, or unreachable) or the candidate. */
export interface FailedCatchUp {
  readonly candidate: NodeId;
  readonly source: NodeId;
}

export type Decision =
  { readonly ok: true; readonly proposal: Proposal } | { readonly ok: false; readonly blocked: Blocked };
