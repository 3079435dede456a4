import type { History } from "../log/history.js";
import type { Lsn } from "../log/lsn.js";
import { LSN_ZERO } from "../log/lsn.js";
import type { Term } from "../log/position.js";
import { TERM_NONE } from "../log/position.js";
import type { CatchUpEnd, PromoteRequest } from "../messages/nodes.js";
import type { OpId, SenderSeen } from "../messages/postgres.js";
import type { ProbeKind } from "../messages/probes.js";
import type { NodeId, Ruleset, RulesetNumber } from "../ruleset/ruleset.js";
import type { RulesInOffice } from "./change.js";

/** The term that this node leads. */
export interface Leading extends RulesInOffice {
  readonly term: Term;
  readonly request: PromoteRequest;
  readonly stage: "promoting" | "writing" | "establishing" | "established";
  readonly history: History | null;
  readonly systemIdentifier: string | null;
  /** Every ruleset that a commit must satisfy now. */
  readonly rulesInForce: readonly Ruleset[];
  /** `synchronous_standby_names` as last put in force. */
  readonly syncStandbyNames: string;
  /** The followers out of which these names are chosen; null for all of them. */
  readonly counted: readonly NodeId[] | null;
  readonly ruleset: Ruleset;
  readonly number: RulesetNumber;
  /** The end of the leader's first ruleset record: a quorum must have it before the leader is established. */
  readonly firstRecord: Lsn | null;
  /**
   * The decided mark: not written, being written, at an LSN that a quorum does not have yet, durable. `lost`: it was
   * durable, and a user has deleted it or its proposal.
   */
  readonly mark: "none" | "writing" | Lsn | "durable" | "lost";
  readonly senders: Readonly<Record<NodeId, SenderState>>;
  readonly flushLsn: Lsn;
  readonly quorumLsn: Lsn;
  readonly followSentMs: Readonly<Record<NodeId, number>>;
  /** Why each node refused to follow, as it was noted last: the call is repeated for as long as the node refuses. */
  readonly followRefused: Readonly<Record<NodeId, string>>;
  readonly startedMs: number;
  readonly promotedMs: number;
  readonly establishedMs: number | null;
  /** The checkpoint after the promotion: not asked for, under way as this operation, done. */
  readonly checkpoint: "due" | OpId | "done";
  /** Since when a member has refused this leader because of a higher promise; null if none does. */
  readonly refusedSinceMs: number | null;
  /** The LSN that each non-voter must flush before it votes again; `end` is null until the next look at Postgres. */
  readonly catchUpTargets: Readonly<Record<NodeId, { readonly sidecarStart: string; readonly end: CatchUpEnd | null }>>;
}

export interface SenderState {
  readonly pid: SenderSeen["pid"];
  readonly flushLsn: Lsn;
  /** Since when this connection is there, and keeps up. */
  readonly sinceMs: number;
  readonly changedMs: number;
  /** Since when it has flushed nothing although the leader has more WAL; null if it lacks none. */
  readonly owesSinceMs: number | null;
  /** Since when it has been far behind what a quorum has flushed; null if it is not. */
  readonly lagsSinceMs: number | null;
}

/** A health probe that fails, or has not finished. */
export interface ProbeFailure {
  readonly sinceMs: number;
  /** The last error; null if the probe only hangs. */
  readonly error: string | null;
  /** The flush LSN of the server at `sinceMs`. */
  readonly flushLsn: Lsn | null;
  /** The failure has lasted for `stallMs`. */
  readonly confirmed: boolean;
}

/** Whether a quorum keeps up with this leader, in ms of the leader's own clock. */
export interface Progress {
  readonly term: Term;
  readonly quorumLsn: Lsn;
  readonly advancedMs: number;
  /** Since when WAL has waited for a quorum; null while none waits. */
  readonly demandedMs: number | null;
  /** Since when the leader's Postgres has not answered a query; null while it answers. */
  readonly silentSinceMs: number | null;
  /** The health probes of the local server, also on a follower; null for one that succeeds. */
  readonly probes: Readonly<Record<ProbeKind, ProbeFailure | null>>;
  /** When the followers were last too busy with their disks to take WAL; null: never. */
  readonly disksBusyMs: number | null;
  /** This node gave up its term for lack of progress, and leaves elections to the others until then. */
  readonly standsDownUntilMs: number;
  /**
   * Until then it gives up no other term: another leader may not cure the fault, and must not be tried again and again.
   */
  readonly mustLeadUntilMs: number;
}

export const NO_PROGRESS: Progress = Object.freeze({
  term: TERM_NONE,
  quorumLsn: LSN_ZERO,
  advancedMs: 0,
  demandedMs: null,
  silentSinceMs: null,
  probes: Object.freeze({ connect: null, flush: null }),
  disksBusyMs: null,
  standsDownUntilMs: 0,
  mustLeadUntilMs: 0,
});
