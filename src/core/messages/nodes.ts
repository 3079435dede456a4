/**
 * What nodes say to one another, as plain values. The transport turns them into protobuf and back,
 * refuses malformed ones at the edge, and refuses other clusters and protocol versions there too.
 */

import type { History } from "../log/history.js";
import type { Lsn } from "../log/lsn.js";
import type { Position, Term } from "../log/position.js";
import type { Incarnation, NodeId, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "../ruleset/ruleset.js";
import type { ChangeShown, ElectionPhases, Enforced, Findings } from "./informational.js";
import type { RejoinFacts, Room, SettingsSeen, Trouble } from "./postgres_facts.js";
import type { Unadopted } from "./unadopted.js";

/** One coordinator's try at a term. The nonce is drawn afresh for each try, so a restart is another attempt. */
export interface Attempt {
  readonly node: NodeId;
  readonly nonce: string;
}

export function sameAttempt(a: Attempt | null, b: Attempt | null): boolean {
  return a !== null && b !== null && a.node === b.node && a.nonce === b.nonce;
}

/** Who speaks. `systemIdentifier` is null while the speaker has no data. */
export interface Sender {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  readonly systemIdentifier: string | null;
}

/** An expected failure: a value, with a sentence for the operator. */
export interface Refusal {
  readonly code: RefusalCode;
  readonly reason: string;
  /** The receiver's promise when it refused: lets a coordinator see that it was outbid. */
  readonly promise: Term;
}

export type RefusalCode =
  | "stale_term"
  | "promised_to_another"
  | "already_follows"
  | "not_promised"
  | "promotion_already_started"
  | "position_moved"
  | "non_voter"
  | "foreign_cluster"
  | "incarnation_unknown"
  | "not_ready"
  | "cannot_catch_up"
  | "cannot_lead"
  | "stopping";

/** A promise, and the start of the sidecar that gave it: if a node forgets it and gives it again, its peers notice. */
export interface PromiseMade {
  readonly term: Term;
  readonly sidecarStart: string;
}

/** Stands for a start of a sidecar that is not known. */
export const BOOT_UNKNOWN = "-";

/** What the sender remembers of another node: the last promise that it saw of it. */
export interface Seen extends PromiseMade {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** Absent: the node has never moved, as far as is known. */
  readonly moved?: Move;
  /** From a leader to a non-voter: what the non-voter must flush to vote again. */
  readonly end: CatchUpEnd | null;
}

/**
 * A node has come to another place with its state file, or back to one. Of two copies the one with the higher number is the
 * node (docs/development/protocol.md#copied-nodes). The promise is one that it made for that alone: sidecars that know no moves see by it
 * that the other copy has forgotten something.
 */
export interface Move extends PromiseMade {
  readonly number: number;
  /** As `NodeConfig.place`. */
  readonly place: string;
}

/** The leader's flushed LSN, read after the leader had heard of this start of the non-voter's sidecar. */
export interface CatchUpEnd {
  readonly sidecarStart: string;
  readonly lsn: Lsn;
}

export interface RecruitRequest {
  readonly term: Term;
  readonly attempt: Attempt;
  /** What the coordinator remembers of the receiver, which may have forgotten a promise. */
  readonly seen: Seen | null;
  /** An operator adopts the data of this system: the receiver takes its Postgres over if it holds that. */
  readonly adopts?: string;
  /**
   * Whether the receiver may answer before it has replayed its WAL (docs/development/protocol.md#replay-lag). Absent: the coordinator runs
   * an earlier version, which also ignores `partialRecord`.
   */
  readonly acceptsUnreplayed?: boolean;
}

/** The answer of a node that has promised the term, with its final position (docs/development/protocol.md#recruitment). */
export interface RecruitAnswer {
  readonly position: Position;
  /** Set if replay has come only this far. */
  readonly replayLsn?: Lsn;
  /** A part of a record follows the position, and its Postgres would send that on. */
  readonly partialRecord?: boolean;
  /** As of that position; with `replayLsn` they may be older. */
  readonly rulesets: readonly RulesetRecord[];
  readonly voter: boolean;
  readonly incarnation: Incarnation;
  readonly systemIdentifier: string | null;
  /** Of a witness: where its log begins. A candidate that lacks more cannot take it from there. */
  readonly walFrom?: Lsn;
  /** Canonical text of the ruleset that this node would found a cluster with. */
  readonly initial: string;
  /** The leases that this node granted to earlier leaders, as far as they still run. */
  readonly leases: readonly LeaseLeft[];
  /** The last promises of this node, oldest first, this one included; empty if an older version did not keep them. */
  readonly promises: readonly PromiseMade[];
  /** What this node remembers of the others. */
  readonly seen: readonly Seen[];
}

/** With each status a leader asks for a lease, and counts it from this stamp of its own monotonic clock. */
export interface LeaseAsk {
  readonly stampMs: number;
  readonly leaseMs: number;
}

/** A follower's answer: until `leaseMs` after the echoed stamp, by the leader's clock, it helps no other leader. */
export interface LeaseGrant extends LeaseAsk {
  readonly leader: NodeId;
  readonly term: Term;
}

/** The rest of a granted lease, in ms from the moment of this message. */
export interface LeaseLeft {
  /** Null: a leader from before the granter's sidecar started, which the granter has forgotten. */
  readonly leader: NodeId | null;
  /** The term it was granted under. With an unknown leader: that term or a lower one; 0 if an older version answers. */
  readonly term: Term;
  readonly ms: number;
}

export interface PromoteRequest {
  readonly term: Term;
  readonly attempt: Attempt;
  /** The candidate is promoted only at exactly this position. */
  readonly position: Position;
  /** Every ruleset that the recruitment had to satisfy. All are enforced until the leader's first record is decided. */
  readonly rulesInForce: readonly Ruleset[];
  /** The newest ruleset, proposed again as number (term, 0). */
  readonly ruleset: Ruleset;
  /** The newest proposal that the recruitment proved void, which the leader marks void first; null if there is none. */
  readonly voids: RulesetNumber | null;
  /** There was no cluster yet. The candidate runs initdb if `position` is empty, and is adopted with its data if not. */
  readonly founding: boolean;
  readonly recruited: readonly NodeId[];
  /** Why the election was started, for the history. */
  readonly cause: string;
  /** Why the receiver was chosen, for the history; absent if an older version coordinates. */
  readonly chosen?: string;
  /** Leases that earlier leaders may still hold: the new leader is not established before they are over. */
  readonly leases: readonly LeaseLeft[];
  /** All nodes that were ever given up, if some are by this election: the first record of the leader names them. */
  readonly givenUp?: readonly NodeIdentity[];
  /** The candidate may have a part of a record after the position. */
  readonly partialRecord?: boolean;
}

/** The receiver, a candidate, takes the log of another recruited node up to exactly this position, and stops again. */
export interface CatchUpRequest {
  readonly term: Term;
  readonly attempt: Attempt;
  /** Has promised the term to the same attempt, and stands still at this position. */
  readonly source: NodeId;
  readonly position: Position;
}

export interface FollowRequest {
  readonly term: Term;
  readonly attempt: Attempt;
  readonly leader: NodeId;
  readonly leaderIncarnation: Incarnation;
  /** The receiver's incarnation in the ruleset: a wiped node has another one, and refuses (docs/development/protocol.md#h8). */
  readonly memberIncarnation: Incarnation;
  /** Null until the leader is out of recovery. */
  readonly ready: { readonly history: History; readonly systemIdentifier: string } | null;
  /**
   * Where the leader is promoted, and its timeline begins. A follower that is contained there connects while that
   * happens. Null: the follower stands still until the leader is ready.
   */
  readonly beginsAt: Position | null;
}

export type PostgresState = "running" | "starting" | "stopped" | "cloning" | "rewinding" | "failed";

/** What each sidecar tells all others, at each change and as a heartbeat. */
export interface NodeStatus extends Findings {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** Drawn at each start of the sidecar. */
  readonly sidecarStart: string;
  readonly systemIdentifier: string | null;
  readonly initial: string;
  readonly promise: Term;
  /** The last promises of this node, oldest first; empty if an older version did not keep them. */
  readonly promises: readonly PromiseMade[];
  readonly role: "leader" | "follower" | "none";
  /** The term that it leads or follows under; 0 for neither. */
  readonly term: Term;
  readonly leader: NodeId | null;
  readonly established: boolean;
  /** Of a leader: it has checkpointed in its term. Before that `pg_rewind` does nothing (docs/development/postgres.md#trap-8). */
  readonly checkpointed: boolean;
  /** Of a follower: it receives WAL from the leader of its term. */
  readonly streaming: boolean;
  /** The last known position. Only the answer to a recruitment is final. */
  readonly position: Position;
  readonly rulesets: readonly RulesetRecord[];
  readonly voter: boolean;
  readonly whyNot: string | null;
  readonly postgres: PostgresState;
  /** First-hand: the highest term that this node led, or was to lead, and leads no more; else 0. */
  readonly ledUntil: Term;
  /** Why it left office last, for people; absent: it has not, or its sidecar has started since. */
  readonly leftWhy?: string;
  /** First-hand: no Postgres of this node serves as the leader of this term or a lower one; 0 if that is not known. */
  readonly fencedUntil: Term;
  /** The term whose leader this node suspects, or 0. */
  readonly suspects: Term;
  /** Its sidecar ends now to be restarted, and is back within so many ms while Postgres goes on; else 0. */
  readonly backWithinMs: number;
  /** The term that this node is trying to win as a coordinator, or 0. */
  readonly electing: Term;
  readonly flushLsn: Lsn | null;
  readonly replayLsn: Lsn | null;
  /** Of an established leader. */
  readonly quorumLsn: Lsn | null;
  readonly blocked: Blocked | null;
  /** Of a leader, where there are leases. */
  readonly leaseAsk: LeaseAsk | null;
  /** Of a follower: the newest lease it has granted the leader it follows. */
  readonly leaseGrant: LeaseGrant | null;
  /** Of a leader: how long after the start of its term leases of earlier leaders end, at the latest; else 0. */
  readonly awaitsMs: number;
  /** The newest order to pause or resume elections that it has heard of. */
  readonly pause: Pause;
  /** What this node remembers of the others. */
  readonly seen: readonly Seen[];
  /** The last move of this node that it has heard of, its own or that of another copy. */
  readonly moved?: Move;
  /** Of a leader, for people: the change of the rules under way. */
  readonly change: ChangeShown | null;
  /** Of a leader, for people: what its Postgres makes commits wait for. */
  readonly enforced: Enforced | null;
  /** Settings that wait for a restart of its Postgres; absent if there are none, or none are known. */
  readonly settings?: Pick<SettingsSeen, "pending" | "held">;
  /** Its version takes every name of a node that this one takes; absent: only those of `isPlainName`. */
  readonly takesAnyName?: boolean;
  /** Its version takes every policy, priorities, and `COHORT_MAX` members; absent: only rules of the first versions. */
  readonly takesAnyRules?: boolean;
  /** Its version knows records by which nodes are given up. */
  readonly knowsGivenUp?: boolean;
  /** Its version knows rules with witnesses, and tells them by the WAL what the rules are. */
  readonly knowsWitnesses?: boolean;
  /** It is a witness. */
  readonly witness?: WitnessLog;
  readonly unadopted?: Unadopted;
  /** Absent if there are none. */
  readonly troubles?: readonly Trouble[];
  /** Absent until its disks were looked at, and from earlier versions. */
  readonly room?: Room;
  /** Nodes that it could not follow if they led, since their Postgres does not let it in. Absent if there are none. */
  readonly unreached?: readonly NodeId[];
  /** Of a follower: it takes no WAL because it is busy with what it has, mostly with its disk. */
  readonly receiverBusy?: boolean;
  /** A health probe of this node's server fails or hangs, however briefly (docs/development/protocol.md#health-probes). */
  readonly cannotConnect?: boolean;
  readonly cannotFlush?: boolean;
  readonly facts: NodeFacts;
}

/** What a witness keeps of the log. */
export interface WitnessLog {
  /** Where it begins; null while the witness has none. */
  readonly from: Lsn | null;
}

/** Why nothing happens now, for `status`. */
export interface Blocked {
  readonly code: string;
  readonly reason: string;
  readonly missing: readonly NodeId[];
  readonly nextStep: string;
}

/** What people want to see of a node: no node acts on it. */
export interface NodeFacts {
  readonly postgresVersion: string | null;
  readonly host: string;
  readonly postgresPort: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly sidecarPid: number;
  readonly postmasterPid: number | null;
  readonly dataDir: string;
  /** Phases of the last election this node coordinated or led, in ms. */
  readonly phases: ElectionPhases | null;
  readonly rejoin: RejoinFacts | null;
  /** By its configuration. Absent: it may lead, with the priority that a member has by default. */
  readonly lead?: false;
  readonly priority?: number;
  /** The locale that a new cluster would have, by its configuration. Absent: its host lacks it, or it has data, or does not say. */
  readonly locale?: string;
  /** The version of Quorate that the sidecar runs. Sent since 0.2.0. */
  readonly quorateVersion?: string;
}

/** The version of a sidecar that reports none: every release before 0.2.0 is 0.1.0. */
export const UNREPORTED_VERSION = "0.1.0";

export type RecruitResult =
  | { readonly ok: true; readonly answer: RecruitAnswer }
  | { readonly ok: false; readonly refusal: Refusal };

export type PromoteResult = { readonly ok: true } | { readonly ok: false; readonly refusal: Refusal };

/** `ok`: the candidate stands still at exactly the position asked for. */
export type CatchUpResult = { readonly ok: true } | { readonly ok: false; readonly refusal: Refusal };

export type FollowResult =
  | { readonly ok: true; readonly contained: boolean | null }
  | { readonly ok: false; readonly refusal: Refusal };

/** The newest order to pause or resume elections. Each node keeps it in its state file, and tells the others. */
export interface Pause {
  readonly paused: boolean;
  /** Counts the changes: of two orders the higher number is the newer one, and equal numbers say the same. */
  readonly number: number;
  /** The node that took the order. */
  readonly by: NodeId;
}

export const NEVER_PAUSED: Pause = Object.freeze({ paused: false, number: 0, by: "" });
