import type { History } from "../log/history.js";
import type { Position, Term } from "../log/position.js";
import type { ElectionPhases } from "../messages/informational.js";
import type { Attempt, Blocked, NodeStatus, Seen } from "../messages/nodes.js";
import { BOOT_UNKNOWN } from "../messages/nodes.js";
import type { Pooler } from "../messages/poolers.js";
import type { OpId } from "../messages/postgres.js";
import type { BootData, RejoinFacts } from "../messages/postgres_facts.js";
import type { InitialRuleset, NodeId } from "../ruleset/ruleset.js";
import type { Timings } from "../timings.js";
import type { Durable } from "./durable.js";
import { withoutUnrealPromise } from "./durable.js";
import type { Election } from "./election.js";
import type { Leading, Progress } from "./leading.js";
import { NO_PROGRESS } from "./leading.js";
import type { LeaseState } from "./lease.js";
import { freshLeaseState } from "./lease.js";
import type { CatchUp, LeaderTransfer, RestartOrder } from "./orders.js";
import type { LocalPostgres } from "./postgres.js";
import { postgresUnseen } from "./postgres.js";

/** Fixed while the sidecar runs. */
export interface NodeConfig {
  readonly self: NodeId;
  readonly sidecarStart: string;
  readonly initial: InitialRuleset;
  readonly timings: Timings;
  readonly host: string;
  readonly postgresPort: number;
  readonly postgresVersion: string | null;
  /** For display only. Absent in the simulator, so that its traces do not depend on the release. */
  readonly quorateVersion?: string;
  readonly dataDir: string;
  /** Of a cluster that this node may help to found. Absent: its host lacks it. */
  readonly locale?: string;
  /** A witness keeps WAL and promises, and counts as a copy. It has no Postgres, serves no clients and never leads. */
  readonly witness?: boolean;
  readonly sidecarPid: number;
  /** Wall clock minus the monotonic one, in ms: only for what people read. */
  readonly unixOffsetMs: number;
  /** Whether this node, as a leader, serves observers, and makes a wiped node a member again. */
  readonly admitObservers: boolean;
  /** The nodes that the configuration names as observers. */
  readonly observers: readonly NodeId[];
  /** A diverged node with less data than this clones, since that is quick. Absent: REWIND_FROM_BYTES. */
  readonly rewindFromBytes?: number;
  /** The names under which this node has data, while it has none under the present ones: it founds nothing. */
  readonly dataUnder?: OtherName;
  /** What tells this node's state directory from a copy of it; absent where that is not known. */
  readonly place?: string;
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

/** Lost in a crash, without harm. */
export interface Volatile {
  readonly nowMs: number;
  readonly jitter: number;
  readonly startedMs: number;
  readonly stopping: boolean;
  /** How soon this sidecar is back, if it ends to be restarted while its Postgres goes on; else 0. */
  readonly backWithinMs: number;
  /** Why this node left office last; null if it has not since this sidecar started. */
  readonly leftWhy: string | null;
  readonly nextOp: OpId;
  readonly postgres: LocalPostgres;
  /** The recruitment that this node has promised and not yet answered. */
  readonly pending: PendingRecruit | null;
  readonly following: Following | null;
  readonly leading: Leading | null;
  readonly lease: LeaseState;
  readonly progress: Progress;
  /** The log that this node, a candidate, takes from another one before it can be promoted. */
  readonly catchUp: CatchUp | null;
  readonly election: Election;
  readonly suspicion: Suspicion | null;
  /** The switchover or failover that this node carries out. */
  readonly leaderTransfer: LeaderTransfer | null;
  readonly restart: RestartOrder | null;
  /** The poolers that listen to this node. */
  readonly poolers: readonly Pooler[];
  /** When this node last saw a leader in office, or its own start. Null while it sees one. */
  readonly leaderSeenMs: number | null;
  /** This node was held up itself, and takes nobody's silence for a sign before this time. */
  readonly deafUntilMs: number;
  readonly peers: Readonly<Record<NodeId, Peer>>;
  /** When each peer was last heard. It changes with each word, and `peers` only with news. Read it through `clock.ts`. */
  readonly heardMs: Readonly<Record<NodeId, number>>;
  /** No ruleset in force names this node, as far as it knows. */
  readonly notInCohort: boolean;
  readonly blocked: Blocked | null;
  /** Since when an election has been both wanted and possible; null while it is not. */
  readonly possibleSinceMs: number | null;
  /** Code and nodes of the last block that was logged. */
  readonly blockedNoted: string;
  /** The last sender that was refused as a stranger or for its leap, and logged. */
  readonly strangerNoted: string;
  readonly phases: ElectionPhases | null;
  readonly rejoin: RejoinFacts | null;
  /** What was last published, to see what changed since. */
  readonly published: { readonly status: NodeStatus; readonly standsStill: boolean } | null;
  /** A change that others only display is not published yet: it waits for further changes. */
  readonly publishSoon: boolean;
  readonly publishedMs: number;
}

export interface PendingRecruit {
  readonly term: Term;
  readonly attempt: Attempt;
  /** When its first call arrived. */
  readonly sinceMs: number;
  readonly calls: readonly string[];
  /** Of the last call: see `RecruitRequest`. Null: the coordinator runs an earlier version. */
  readonly acceptsUnreplayed: boolean | null;
}

export interface Following {
  readonly term: Term;
  readonly attempt: Attempt;
  readonly leader: NodeId;
  readonly ready: { readonly history: History; readonly systemIdentifier: string } | null;
  /** Where the leader's timeline begins; null if that is not known before it is ready. */
  readonly beginsAt: Position | null;
  readonly sinceMs: number;
  /** When the leader last sent `Follow`. It repeats it to each node that it serves and that does not stream. */
  readonly calledMs: number;
}

/** Why this node wants another leader. */
export interface Suspicion {
  /** The term of the suspected leader; 0 if none was ever known. */
  readonly term: Term;
  readonly leader: NodeId | null;
  /** The leader itself says so: no corroboration is needed. */
  readonly firstHand: boolean;
  readonly cause: string;
  readonly sinceMs: number;
}

export interface Peer {
  /** The name that it connects under. */
  readonly id: NodeId;
  readonly status: NodeStatus | null;
  readonly connected: boolean;
  readonly lost: string | null;
  /** Since when the peer has been trying to win the term that it tries for now. On a witness: anew as its catch-up gets further. */
  readonly electingSinceMs: number;
  /** The last promise that this incarnation showed, and the start of its sidecar that showed it. */
  readonly seen: (Seen & { readonly under: string }) | null;
  /** The peer has forgotten that promise: it was restored from a snapshot, and does not know it yet. */
  readonly forgotPromise: boolean;
}

/** The state that a sidecar starts with: its state file, and nothing known of other nodes. */
export function initialState(config: NodeConfig, onDisk: Durable, data: BootData, nowMs: number): State {
  const durable = withoutUnrealPromise(onDisk);
  return {
    config,
    durable,
    volatile: {
      nowMs,
      jitter: 0,
      startedMs: nowMs,
      stopping: false,
      backWithinMs: 0,
      leftWhy: null,
      nextOp: 1,
      postgres: postgresUnseen(data),
      pending: null,
      following: null,
      leading: null,
      catchUp: null,
      progress: NO_PROGRESS,
      lease: freshLeaseState(config.timings, durable, nowMs),
      election: { stage: "idle", notBeforeMs: nowMs, failedAttempts: 0 },
      suspicion: null,
      leaderTransfer: null,
      restart: null,
      poolers: [],
      leaderSeenMs: nowMs,
      deafUntilMs: nowMs,
      peers: peersOnDisk(durable, nowMs),
      heardMs: {},
      notInCohort: false,
      blocked: null,
      possibleSinceMs: null,
      phases: null,
      rejoin: null,
      published: null,
      publishSoon: false,
      publishedMs: 0,
      blockedNoted: "",
      strangerNoted: "",
    },
  };
}

/** The members that have come to another place, as this node remembers them. */
function peersOnDisk({ moves = [] }: Durable, nowMs: number): Readonly<Record<NodeId, Peer>> {
  const peers = moves.map(({ node, incarnation, term, sidecarStart }): [NodeId, Peer] => [
    node,
    {
      id: node,
      status: null,
      connected: false,
      lost: null,
      electingSinceMs: nowMs,
      seen: { node, incarnation, term, sidecarStart, end: null, under: BOOT_UNKNOWN },
      forgotPromise: false,
    },
  ]);
  return Object.fromEntries(peers);
}
