/**
 * Messages between sidecars, as plain values. The transport converts them to and from protobuf, and rejects malformed
 * messages, other clusters and other protocol versions.
 */

import type { Incarnation, NodeId, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "../ruleset/ruleset.js";
import type { History } from "../wal/history.js";
import type { Lsn } from "../wal/lsn.js";
import type { Position, Term } from "../wal/position.js";
import type { ActionRecord } from "./automatic_actions.js";
import type { SettingsStatus } from "./cluster_settings.js";
import type { Removal } from "./forks.js";
import type { ChangeSummary, EnforcedSetting, Findings, NodeFacts } from "./informational.js";
import type { Interlocks } from "./interlocks.js";
import type { DiskSpace, ObservedSettings, Problem } from "./postgres_facts.js";
import type { ClientPaths } from "./probes.js";
import type { RegionEvidence } from "./region_evidence.js";
import type { RelayStatus } from "./relays.js";
import type { TlsOffer } from "./replication_tls.js";
import type { BlockedCode, ReceivedCode } from "./status_codes.js";
import type { Takeover } from "./takeover.js";
import type { UnmanagedPostgres } from "./unmanaged.js";
import type { WorkStatus } from "./work.js";

/**
 * One coordinator's try at a term. Each attempt has a new nonce, so a restarted coordinator cannot continue an earlier
 * one.
 */
export interface Attempt {
  readonly node: NodeId;
  readonly nonce: string;
}

export function sameAttempt(a: Attempt | null, b: Attempt | null): boolean {
  return a !== null && b !== null && a.node === b.node && a.nonce === b.nonce;
}

/** The sender of a message. `systemIdentifier` is null while the sender has no data. */
export interface Sender {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  readonly systemIdentifier: string | null;
}

/** An expected failure, with a message for the operator. */
export interface Refusal {
  readonly code: RefusalCode;
  readonly reason: string;
  /** The receiver's promise at the time of the refusal, from which a coordinator detects that it was outbid. */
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

/**
 * A promise, and the sidecar start that made it. If a node loses a promise and makes it again, its peers detect the
 * mismatch.
 */
export interface PromiseRecord {
  readonly term: Term;
  readonly sidecarStart: string;
}

/** Placeholder for an unknown sidecar start. */
export const SIDECAR_START_UNKNOWN = "-";

/** The sender's record of another node: the last promise that it observed from that node. */
export interface PeerRecord extends PromiseRecord {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** Absent if no relocation of the node is known. */
  readonly moved?: Relocation;
  /** From a leader to a non-voter: the LSN that the non-voter must flush to regain its vote. */
  readonly end: CatchUpEnd | null;
}

/**
 * A relocation: the node's state file is in a new location, or back in an earlier one. Of two instances, the one with
 * the higher number is the node (design/rejoining.md#copied-nodes). The promise is made only for the
 * relocation: from it, sidecars that do not track relocations detect that the other instance has lost a promise.
 */
export interface Relocation extends PromiseRecord {
  readonly number: number;
  /** The location of the state directory. See `NodeConfig.location`. */
  readonly location: string;
  /** The instance streams through a slot that no other instance can use. A relocation stored before 0.8.0 lacks this. */
  readonly hasOwnSlot?: boolean | undefined;
}

/** The leader's flush LSN, read after the leader learned of this start of the non-voter's sidecar. */
export interface CatchUpEnd {
  readonly sidecarStart: string;
  readonly lsn: Lsn;
}

export interface RecruitRequest {
  readonly term: Term;
  readonly attempt: Attempt;
  /** The coordinator's record of the receiver, which may have lost a promise. */
  readonly seen: PeerRecord | null;
  /**
   * The system identifier of the data that an operator is adopting. A receiver that has this data takes over its
   * PostgreSQL server.
   */
  readonly adopts?: string;
  /**
   * Whether the receiver may reply before it has replayed its WAL (design/elections.md#replay-lag).
   */
  readonly acceptsUnreplayed: boolean;
  /** The term is that of a restore, which the receiver persists with its promise. */
  readonly restores?: boolean;
  /** The members that this election force-removes, if the cluster has regions. Persisted with the promise. */
  readonly removes?: readonly NodeId[] | undefined;
}

/** What an election needs besides a node's position. */
export interface WalEvidence {
  /** The history of the position's timeline. Present only while the position is final. */
  readonly history?: History | undefined;
  /** A position-only vote. `voter` is false. */
  readonly rewindsFrom?: Position | undefined;
  /** `Durable.conditionalVote`. `voter` is false, so that a coordinator of 0.8.0 does not count the node. */
  readonly conditionalVote?: boolean | undefined;
  /** The last quorum position that this node has received from a leader. */
  readonly committed?: Position | undefined;
  /** `Durable.discardedTerm`. */
  readonly discardedTerm?: Term | undefined;
}

/**
 * The reply of a node that has promised the term, with its final position (design/elections.md#recruitment).
 */
export interface RecruitReply extends RegionEvidence, WalEvidence {
  readonly position: Position;
  /** Set in an unreplayed reply: the LSN that replay has reached. */
  readonly replayLsn?: Lsn;
  /** A partial record follows the position, and PostgreSQL would forward it to cascading standbys. */
  readonly partialRecord?: boolean;
  /** This node has persisted that the term is that of a restore. */
  readonly restores?: boolean;
  /** As of `position`. May be outdated if `replayLsn` is set. */
  readonly rulesets: readonly RulesetRecord[];
  readonly voter: boolean;
  readonly incarnation: Incarnation;
  readonly systemIdentifier: string | null;
  /** Witness only: the start of its WAL. A candidate that needs older WAL cannot catch up from it. */
  readonly walFrom?: Lsn;
  /** Canonical text of the ruleset with which this node would bootstrap a cluster. */
  readonly initial: string;
  /** Unexpired leases that this node granted to earlier leaders. */
  readonly leases: readonly RemainingLease[];
  /** Every primary of this node up to this term was this sidecar's own, and has stopped. */
  readonly fencedUntil: Term;
  /** This node's recent promises, oldest first, including this one. Empty if the state file had format 1. */
  readonly promises: readonly PromiseRecord[];
  /** This node's records of its peers. */
  readonly seen: readonly PeerRecord[];
}

/**
 * A lease request, sent with each status of the leader. The lease counts from `stampMs` on the leader's monotonic
 * clock.
 */
export interface LeaseRequest {
  readonly stampMs: number;
  readonly leaseMs: number;
  /** The replication lease, which a follower honors after each receipt of WAL in this term. */
  readonly replicationMs?: number | undefined;
}

/**
 * A follower's grant: it supports no other leader until `leaseMs` after the echoed timestamp, on the leader's clock.
 */
export interface LeaseGrant extends LeaseRequest {
  readonly leader: NodeId;
  readonly term: Term;
}

/** The remaining time of a granted lease, in ms from the time of this message. */
export interface RemainingLease {
  /** Null if the lease was granted before the grantor's sidecar restarted, so that the holder is unknown. */
  readonly leader: NodeId | null;
  /** The term of the grant. If the holder is unknown, an upper bound. */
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
  /** The newest ruleset, to be proposed again with number (term, 0). */
  readonly ruleset: Ruleset;
  /** The newest proposal that the recruitment proved void, or null. The leader writes its void marker first. */
  readonly voids: RulesetNumber | null;
  /**
   * This election bootstraps the cluster. The candidate runs initdb if `position` is empty, and is adopted with its
   * data otherwise.
   */
  readonly bootstrapping: boolean;
  readonly recruited: readonly NodeId[];
  /** Why the election was started. Recorded in the history. */
  readonly cause: string;
  /** Why the receiver was chosen. Recorded in the history. */
  readonly chosen?: string;
  /** Leases that earlier leaders may still hold. The new leader is not established until they expire. */
  readonly leases: readonly RemainingLease[];
  /** Set if this election force-removes nodes: all nodes ever force-removed. The leader's first record lists them. */
  readonly forceRemoved?: readonly NodeIdentity[];
  /** The candidate may have a partial record after its position. */
  readonly partialRecord?: boolean;
}

/**
 * Asks the candidate to stream WAL from another recruited node up to exactly this position, and then stop replication
 * again.
 */
export interface CatchUpRequest {
  readonly term: Term;
  readonly attempt: Attempt;
  /** A node that has promised the term to the same attempt, and has stopped replication at this position. */
  readonly source: NodeId;
  readonly position: Position;
}

export interface FollowRequest {
  readonly term: Term;
  readonly attempt: Attempt;
  readonly leader: NodeId;
  readonly leaderIncarnation: Incarnation;
  /**
   * The receiver's incarnation in the ruleset. A wiped node has a different one, and refuses
   * (design/invariants.md#h8).
   */
  readonly memberIncarnation: Incarnation;
  /** Null until the leader has left recovery. */
  readonly ready: { readonly history: History; readonly systemIdentifier: string } | null;
  /**
   * The promotion position, where the leader's timeline begins. A follower at or before it connects during the
   * promotion. If null, the follower keeps replication stopped until the leader is ready.
   */
  readonly beginsAt: Position | null;
  /** The leader's `Durable.restoreTerm`, for a node that missed that recruitment. */
  readonly restoreTerm?: Term | undefined;
  /** The latest forced removal in the leader's history. */
  readonly removal?: Removal | undefined;
}

export type PostgresState = "running" | "starting" | "stopped" | "cloning" | "rewinding" | "failed";

/** The status that each sidecar sends to all peers, on every change and as a heartbeat. */
export interface NodeStatus extends Findings, RelayStatus, RegionEvidence, WalEvidence {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** A random value, generated at each start of the sidecar. */
  readonly sidecarStart: string;
  readonly systemIdentifier: string | null;
  readonly initial: string;
  readonly promise: Term;
  /** This node's recent promises, oldest first. Empty if the state file had format 1. */
  readonly promises: readonly PromiseRecord[];
  readonly role: "leader" | "follower" | "none";
  /** The term in which this node leads or follows; otherwise 0. */
  readonly term: Term;
  readonly leader: NodeId | null;
  readonly established: boolean;
  /**
   * Leader only: it has checkpointed in its term. Until then `pg_rewind` has no effect
   * (design/postgres.md#trap-8).
   */
  readonly checkpointed: boolean;
  /** This node waits for `checkpointed` in order to rewind. */
  readonly awaitsCheckpoint: boolean;
  /** Follower only: it is receiving WAL from the leader of its term, directly or through `upstream`. */
  readonly streaming: boolean;
  /** The last known position. Only the position in a `Recruit` reply is final. */
  readonly position: Position;
  readonly rulesets: readonly RulesetRecord[];
  readonly voter: boolean;
  readonly whyNot: string | null;
  readonly postgres: PostgresState;
  /**
   * The highest term that this node led, or was elected to lead, and no longer leads; otherwise 0. Needs no
   * confirmation.
   */
  readonly ledUntil: Term;
  /** Why this node last stepped down, for display. Absent if it has not since its sidecar started. */
  readonly stepDownReason?: string;
  /** This node has no server running as primary of this or a lower term; 0 if unknown. Needs no confirmation. */
  readonly fencedUntil: Term;
  /** The term whose leader this node suspects, or 0. */
  readonly suspects: Term;
  /**
   * Set before a planned sidecar restart, during which PostgreSQL keeps running: the time until it returns, in ms.
   * Otherwise 0.
   */
  readonly backWithinMs: number;
  /** The term for which this node is coordinating an election, or 0. */
  readonly electing: Term;
  readonly flushLsn: Lsn | null;
  readonly replayLsn: Lsn | null;
  /** Established leader only. */
  readonly quorumLsn: Lsn | null;
  readonly blocked: Blocked | null;
  /** Leader only, if leases are enabled. */
  readonly leaseAsk: LeaseRequest | null;
  /** Follower only: its latest grant to the leader that it follows. */
  readonly leaseGrant: LeaseGrant | null;
  /** Leader only: the time from the start of its term until all leases of earlier leaders have expired. Otherwise 0. */
  readonly awaitsMs: number;
  /** The newest request to pause or resume elections that this node has received. */
  readonly pause: Pause;
  /** This node's records of its peers. */
  readonly seen: readonly PeerRecord[];
  /** The last known relocation of this node, by this instance or by a duplicate. */
  readonly moved?: Relocation;
  /** A primary in this node's former location may still be running. */
  readonly copied?: boolean;
  /** Leader only, for display: the ruleset change in progress. */
  readonly change: ChangeSummary | null;
  /** Leader only, for display: its `synchronous_standby_names`. */
  readonly enforced: EnforcedSetting | null;
  /** Settings that are pending a restart of PostgreSQL. Absent if none are known. */
  readonly settings?: Pick<ObservedSettings, "pending" | "held">;
  /** `Durable.restoreTerm`, or 0. */
  readonly restoreTerm: Term;
  /** Where the timeline of the latest forced promotion begins. Absent unless this node leads or follows after one. */
  readonly branchPoint?: Position;
  /** Absent for a witness. */
  readonly clusterSettings?: SettingsStatus;
  /** Absent if the cluster has no `tls`. */
  readonly replicationTls?: TlsOffer;
  /** Set if this node is a witness. */
  readonly witness?: WitnessWal;
  /** An unmanaged PostgreSQL server, which is waiting to be adopted. */
  readonly unmanaged?: UnmanagedPostgres;
  /** Detected problems. Absent if there are none. */
  readonly problems?: readonly Problem[];
  readonly interlocks: Interlocks;
  /** Absent for a witness. */
  readonly takeover?: Takeover;
  /** A former primary that alone has logical slots, and could soon lead again. */
  readonly offersSoleSlots?: boolean;
  /** Free disk space. Absent before the first disk check. */
  readonly room?: DiskSpace;
  /** Nodes that this node could not follow, because it cannot log in to their servers. Absent if there are none. */
  readonly unreached?: readonly NodeId[];
  /** Absent if there is nothing to report. */
  readonly clientPaths?: ClientPaths;
  /** The disruptive actions of all nodes. Absent if there were none. */
  readonly actions?: readonly ActionRecord[];
  /** Follower only: it is not receiving WAL because it is busy with earlier WAL, usually waiting for its disk. */
  readonly receiverBusy?: boolean;
  /** Only from a leader with backups: earlier WAL is archived. Zero until its first check in the term. */
  readonly archivedLsn?: Lsn;
  /** Standby only, for health checks and display: no election can lose what it shows to clients. */
  readonly durableReads?: boolean;
  /**
   * A health probe of this node's server fails or hangs, however briefly (design/detection.md#health-probes).
   */
  readonly cannotConnect?: boolean;
  readonly cannotFlush?: boolean;
  /** For the outage history: an established leader does not accept clients, as during a switchover. */
  readonly rejectsClients?: boolean;
  /** An established leader has no lease, and its PostgreSQL is suspended. */
  readonly suspended?: boolean;
  /** Absent unless a step has lasted for a heartbeat interval. */
  readonly work?: WorkStatus;
  readonly facts: NodeFacts;
}

/** The WAL that a witness retains. */
export interface WitnessWal {
  /** The start of the retained WAL; null while there is none. */
  readonly from: Lsn | null;
}

/** Why the cluster cannot make progress. Shown by `quorate status`. */
export interface Blocked<Code extends string = BlockedCode | ReceivedCode> {
  readonly code: Code;
  readonly reason: string;
  readonly missing: readonly NodeId[];
  readonly nextStep: string;
}

export type RecruitResult =
  { readonly ok: true; readonly answer: RecruitReply } | { readonly ok: false; readonly refusal: Refusal };

export type PromoteResult = { readonly ok: true } | { readonly ok: false; readonly refusal: Refusal };

/** `ok` means that the candidate has stopped replication at exactly the requested position. */
export type CatchUpResult = { readonly ok: true } | { readonly ok: false; readonly refusal: Refusal };

export type FollowResult =
  { readonly ok: true; readonly contained: boolean | null } | { readonly ok: false; readonly refusal: Refusal };

/** The newest request to pause or resume elections. Each node persists it and propagates it to its peers. */
export interface Pause {
  readonly paused: boolean;
  /** Incremented with each change. The higher number is newer, and equal numbers have the same `paused` value. */
  readonly number: number;
  /** The node that accepted the request. */
  readonly by: NodeId;
}

export const NEVER_PAUSED: Pause = Object.freeze({ paused: false, number: 0, by: "" });
