import type { Removal } from "../messages/forks.js";
import type { ElectionPhases, HttpAddress } from "../messages/informational.js";
import type { Attempt, Blocked, NodeStatus, PeerRecord } from "../messages/nodes.js";
import { SIDECAR_START_UNKNOWN } from "../messages/nodes.js";
import type { Pooler } from "../messages/poolers.js";
import type { OpId } from "../messages/postgres.js";
import type { Problem, RejoinFacts, StartupData } from "../messages/postgres_facts.js";
import type { InitialRuleset, NodeId } from "../ruleset/ruleset.js";
import type { Timings } from "../timings.js";
import type { History } from "../wal/history.js";
import type { Position, Term } from "../wal/position.js";
import { type AutomaticActions, NO_AUTOMATIC_ACTIONS } from "./automatic_actions.js";
import type { Durable } from "./durable.js";
import type { Election } from "./election.js";
import type { Leading, Progress } from "./leading.js";
import { NO_PROGRESS } from "./leading.js";
import type { LeaseState } from "./lease.js";
import { initialLeaseState } from "./lease.js";
import type { CatchUp, LeaderTransfer, RestartOperation, RestoreOperation } from "./operations.js";
import type { LocalPostgres } from "./postgres.js";
import { initialPostgresState } from "./postgres.js";
import type { Advance, Work } from "./work.js";

/** Fixed while the sidecar runs. */
export interface NodeConfig {
  readonly self: NodeId;
  readonly sidecarStart: string;
  readonly initial: InitialRuleset;
  readonly timings: Timings;
  readonly host: string;
  readonly postgresPort: number;
  readonly postgresVersion: string | null;
  /** A major upgrade: this node awaits its outcome, or has the upgraded data on this timeline. */
  readonly upgrade?: "undecided" | { readonly timeline: Term; readonly cause: string } | undefined;
  /** For display only. Absent in the simulator, so that its traces do not depend on the release. */
  readonly quorateVersion?: string;
  readonly http?: HttpAddress;
  readonly dataDir: string;
  /** The locale for a cluster that this node may bootstrap. Absent if the host lacks it. */
  readonly locale?: string;
  /**
   * A witness stores WAL and promises and counts toward the quorum. It runs no PostgreSQL, serves no clients and never
   * leads.
   */
  readonly witness?: boolean;
  /** Whether the cluster has `tls`. */
  readonly tls?: boolean;
  readonly sidecarPid: number;
  /** Wall clock minus monotonic clock, in ms. For display only. */
  readonly unixOffsetMs: number;
  /** Whether this node, as leader, serves observers and readmits wiped nodes. */
  readonly admitObservers: boolean;
  /** The nodes configured as observers. */
  readonly observers: readonly NodeId[];
  /** This node's configured `recovery_min_apply_delay`. See `applyDelayMsOf` for the one that applies. */
  readonly applyDelayMs?: number;
  /** For display only: the leader's sidecar applies the configuration, so no hint advises a manual request. */
  readonly automatic?: { readonly membership: boolean; readonly zone: boolean } | undefined;
  /** A diverged node with less data than this is cloned, which is fast enough. Defaults to `REWIND_FROM_BYTES`. */
  readonly rewindFromBytes?: number;
  /** `rejoin.truncate`. Absent on a witness. */
  readonly truncatesWal?: boolean;
  /** `backup` is configured. Absent on a witness. */
  readonly hasBackups?: boolean;
  /** The commit guard is enabled. */
  readonly commitGuard?: boolean;
  /** Set if this node has data only under another cluster or node name. It then takes part in no bootstrap. */
  readonly dataUnder?: OtherName;
  /** The file on this host which records that the cluster exists. Set only on a node that has never had data. */
  readonly bootstrapRecord?: string;
  /** The location that distinguishes this node's state directory from a copy of it; absent if unknown. */
  readonly location?: string;
}

export interface OtherName {
  readonly cluster: string;
  readonly node: NodeId;
}

export interface State {
  readonly config: NodeConfig;
  readonly durable: Durable;
  readonly volatile: Volatile;
}

/** State that can safely be lost in a crash. */
export interface Volatile {
  readonly nowMs: number;
  readonly jitter: number;
  readonly startedMs: number;
  /** See `RegionEvidence`. */
  readonly restarted: boolean;
  readonly stopping: boolean;
  /**
   * Set before a planned sidecar restart, during which PostgreSQL keeps running: the time until it returns. Otherwise
   * 0.
   */
  readonly backWithinMs: number;
  /** Why this node last stepped down; null if it has not since this sidecar started. */
  readonly stepDownReason: string | null;
  /** The last step-down requested an emergency fence, which is complete once `postgres.primaryGone` is set. */
  readonly hasRequestedFence: boolean;
  /** The last step-down was caused by the expiry of its lease. */
  readonly hasLostLease: boolean;
  readonly nextOp: OpId;
  readonly postgres: LocalPostgres;
  /** The recruitment that this node has promised but not yet replied to. */
  readonly pending: PendingRecruit | null;
  readonly following: Following | null;
  readonly leading: Leading | null;
  readonly lease: LeaseState;
  readonly progress: Progress;
  readonly automaticActions: AutomaticActions;
  /** The catch-up that this node, as candidate, must finish before its promotion. */
  readonly catchUp: CatchUp | null;
  readonly election: Election;
  readonly suspicion: Suspicion | null;
  /** The switchover or failover that this node is performing. */
  readonly leaderTransfer: LeaderTransfer | null;
  readonly restart: RestartOperation | null;
  readonly restore: RestoreOperation | null;
  /** The poolers connected to this node. */
  readonly poolers: readonly Pooler[];
  /** The last time this node observed an established leader, or its own start. Null while it observes one. */
  readonly leaderSeenMs: number | null;
  /** This node was itself stalled, and suspects no unresponsive peer before this time. */
  readonly suspendDetectionUntilMs: number;
  readonly peers: Readonly<Record<NodeId, Peer>>;
  /**
   * The time of each peer's last status. Updated on every status, whereas `peers` changes only with the content. Read
   * it through `clock.ts`.
   */
  readonly lastContactMs: Readonly<Record<NodeId, number>>;
  /** When this node first and last regained contact after being cut off or stalled, since a status of its leader. */
  readonly reconnected: { readonly firstMs: number; readonly lastMs: number } | null;
  /** When the PostgreSQL port of a silent leader last accepted a connection; null after a refusal. */
  readonly leaderHost: { readonly node: NodeId; readonly acceptedMs: number } | null;
  readonly work: Work | null;
  /** Includes this node. */
  readonly advanced: Readonly<Record<NodeId, Advance>>;
  /** This node is in none of the rulesets in effect that it has received. */
  readonly notMember: boolean;
  /** The latest forced removal that a member has reported and this node's WAL lacks. */
  readonly reportedRemoval: Removal | null;
  /** About reachable peers on the other side of a forced removal. */
  readonly forkProblems: readonly Problem[];
  readonly blocked: Blocked | null;
  /** The time since which an election has been both needed and possible, or null. */
  readonly possibleSinceMs: number | null;
  /** The code and nodes of the last logged `blocked`. */
  readonly lastLoggedBlock: string;
  /** The last sender whose refusal, as an unknown node or for an excessive term, was logged. */
  readonly lastLoggedUnknownNode: string;
  readonly phases: ElectionPhases | null;
  readonly rejoin: RejoinFacts | null;
  /** The last published status, for detecting changes. */
  readonly published: { readonly status: NodeStatus; readonly replicationStopped: boolean } | null;
  /** A display-only change is unpublished, waiting to be batched with further changes. */
  readonly publishSoon: boolean;
  readonly publishedMs: number;
}

export interface PendingRecruit {
  readonly term: Term;
  readonly attempt: Attempt;
  /** The arrival time of the first call. */
  readonly sinceMs: number;
  readonly calls: readonly string[];
  /** From the last call; see `RecruitRequest`. */
  readonly acceptsUnreplayed: boolean;
}

export interface Following {
  /** The term of the latest forced removal in the leader's history. */
  readonly removalTerm?: Term | undefined;
  readonly term: Term;
  readonly attempt: Attempt;
  readonly leader: NodeId;
  readonly ready: { readonly history: History; readonly systemIdentifier: string } | null;
  /** The start of the leader's timeline; null if unknown until the leader is ready. */
  readonly beginsAt: Position | null;
  readonly sinceMs: number;
  /** The time of the leader's last `Follow`, which it repeats to each node that it serves and that is not streaming. */
  readonly calledMs: number;
}

/** Why this node considers an election necessary. */
export interface Suspicion {
  /** The term of the suspected leader; 0 if none was ever known. */
  readonly term: Term;
  readonly leader: NodeId | null;
  /** The leader itself reported this, so no confirmation is needed. */
  readonly firstHand: boolean;
  readonly cause: string;
  readonly sinceMs: number;
}

export interface Peer {
  /** The name under which the peer connects. */
  readonly id: NodeId;
  readonly status: NodeStatus | null;
  readonly connected: boolean;
  readonly lost: string | null;
  /** The peer was last seen with this version of Quorate, which is too old. `status` is from before that. */
  readonly unsupportedVersion?: string;
  /** The time since which the peer has been coordinating its current term. */
  readonly electingSinceMs: number;
  /** The last promise that this incarnation reported, and the sidecar start that reported it. */
  readonly seen: (PeerRecord & { readonly under: string }) | null;
  /** The peer has lost that promise: it was reverted to a snapshot, and has not detected that yet. */
  readonly lostPromise: boolean;
  /** The instance that had this name before: another incarnation, or the same one in another location. */
  readonly predecessor?: { readonly lastContactMs: number } | undefined;
}

/** The state at sidecar startup: the state file, and no information from other nodes. */
export function initialState(config: NodeConfig, durable: Durable, data: StartupData, nowMs: number): State {
  return {
    config,
    durable,
    volatile: {
      nowMs,
      jitter: 0,
      startedMs: nowMs,
      restarted: true,
      stopping: config.upgrade === "undecided",
      backWithinMs: 0,
      stepDownReason: null,
      hasRequestedFence: false,
      hasLostLease: false,
      nextOp: 1,
      postgres: initialPostgresState(data),
      pending: null,
      following: null,
      leading: null,
      catchUp: null,
      progress: NO_PROGRESS,
      automaticActions: NO_AUTOMATIC_ACTIONS,
      lease: initialLeaseState(config.timings, durable, nowMs),
      election: { stage: "idle", notBeforeMs: nowMs, failedAttempts: 0 },
      suspicion: null,
      leaderTransfer: null,
      restart: null,
      restore: null,
      poolers: [],
      leaderSeenMs: nowMs,
      suspendDetectionUntilMs: nowMs,
      peers: peersOnDisk(durable, nowMs),
      lastContactMs: {},
      reconnected: null,
      leaderHost: null,
      work: null,
      advanced: {},
      notMember: false,
      reportedRemoval: null,
      forkProblems: [],
      blocked: null,
      possibleSinceMs: null,
      phases: null,
      rejoin: null,
      published: null,
      publishSoon: false,
      publishedMs: 0,
      lastLoggedBlock: "",
      lastLoggedUnknownNode: "",
    },
  };
}

/** The peers whose relocations are recorded in the state file. */
function peersOnDisk({ moves = [] }: Durable, nowMs: number): Readonly<Record<NodeId, Peer>> {
  const peers = moves.map(({ node, incarnation, term, sidecarStart }): [NodeId, Peer] => [
    node,
    {
      id: node,
      status: null,
      connected: false,
      lost: null,
      electingSinceMs: nowMs,
      seen: { node, incarnation, term, sidecarStart, end: null, under: SIDECAR_START_UNKNOWN },
      lostPromise: false,
      predecessor: undefined,
    },
  ]);
  return Object.fromEntries(peers);
}
