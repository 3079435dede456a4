import { PROMISES_KEPT } from "../limits.js";
import type { Divergence } from "../messages/forks.js";
import type { Attempt, Pause, PromiseRecord, Relocation } from "../messages/nodes.js";
import { NEVER_PAUSED, SIDECAR_START_UNKNOWN } from "../messages/nodes.js";
import type { CollationVersions } from "../messages/takeover.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import type { Position, Term } from "../wal/position.js";
import { TERM_NONE } from "../wal/position.js";

/** The contents of the state file: everything that must survive a crash. */
export interface Durable {
  readonly cluster: string;
  readonly node: NodeId;
  readonly incarnation: Incarnation;
  /** The system identifier of this node's data; null until it has data. */
  readonly systemIdentifier: string | null;
  /** This node rejects coordinators and leaders of lower terms. Each term is promised to at most one attempt, ever. */
  readonly promise: Promised;
  /**
   * The recent promises, oldest first, including the current one. Peers use them to detect that this node has lost a
   * promise. In a file from a version that did not store them, empty until the next promise.
   */
  readonly promises: readonly PromiseRecord[];
  /**
   * This node was rewound or reverted to a snapshot, and may lack WAL that it acknowledged. It does not vote until it
   * has caught up.
   */
  readonly nonVoter: boolean;
  /**
   * The position at which this node began a rewind as a voter. It has acknowledged nothing since, so it still votes
   * with this position, although `nonVoter` is set (design/rejoining.md#votes-during-a-rewind).
   */
  readonly rewindsFrom?: Position | undefined;
  /**
   * This node runs on a copy of its `data_dir`, and may lack WAL that the original acknowledged. Set until it has caught
   * up or is elected (design/rejoining.md#conditional-votes).
   */
  readonly conditionalVote?: boolean | undefined;
  /** This node had flushed its WAL up to here, but could read less. Set until it has streamed that WAL again. */
  readonly lostWal?: Position | undefined;
  /** This node has begun to truncate its WAL here. Set until it has replayed that far and is on a later timeline. */
  readonly truncatedAt?: Position | undefined;
  /** This position was committed, but the leader lacks it. Set until the data has been moved aside. */
  readonly discardedCommits?: Position | undefined;
  /** This node may have discarded a decided marker that it wrote in this term or an earlier one. */
  readonly discardedTerm?: Term;
  /** The highest term in which this node started a promotion. It starts at most one per term. */
  readonly promotionStarted: Term;
  /** `promotionStarted` when an operator last stopped this node during a pause. It then does not return as leader by itself. */
  readonly stoppedTerm?: Term;
  /** The term in which this node ran initdb, until the data has a ruleset record; otherwise 0. */
  readonly bootstrapping: Term;
  /** The term in which this node's first clone was about to be swapped in; otherwise 0. */
  readonly joining: Term;
  /** This node once had data that may have counted toward a quorum. If that data is lost, the node does not vote. */
  readonly hadData: boolean;
  /**
   * The longest possibly unexpired lease that this node may have granted, in ms. It is persisted before the grant,
   * because the node must honor it after a restart, even if the configured lease is then shorter. Absent in files from
   * versions without leases.
   */
  readonly leaseMs?: number;
  /** This node observed the cluster before it had data, so it takes part in no bootstrap. Absent in older files. */
  readonly sawCluster?: boolean;
  /**
   * An operator is bootstrapping the cluster from the data of this system. Reset to null once this node's WAL has a
   * ruleset. Absent in older files.
   */
  readonly adopting?: Adopting | null;
  /** A member reported that this node was force-removed, so it no longer participates. Absent in older files. */
  readonly forceRemoved?: boolean;
  /** The comparison of this node's WAL with a forced promotion. Unless it is `contained`, `forceRemoved` is set too. */
  readonly divergence?: Divergence;
  /**
   * The location of this file, recorded once no duplicate of it can count. A duplicate has a different location.
   * `LOCATION_SUPERSEDED` means that another instance has become the node. Absent in older files.
   */
  readonly location?: string | undefined;
  /** The last known relocation of this node, if any. */
  readonly moved?: Relocation;
  /** This file was copied, and no leader has been established since. A primary may be running beside the original. */
  readonly copied?: boolean | undefined;
  /** The last relocation of each other node, if any. */
  readonly moves?: readonly PeerRelocation[];
  /**
   * The term of the latest known attempt to restore, whatever its outcome. It protects this node's data from being
   * discarded (`view/restore.ts`). Absent before the first attempt.
   */
  readonly restoreTerm?: Term;
  /** The last `restoreTerm` after which this node's data has continued an established leader's history. */
  readonly settledRestore?: Term;
  /** The force-removed nodes that this node's WAL lists. */
  readonly removedNodes?: readonly NodeId[];
  /** The last term promised to a forced removal in a cluster with regions, and the members to be removed. */
  readonly removal?: { readonly term: Term; readonly nodes: readonly NodeId[] };
  /**
   * The collation versions of the last established leader, and whether this node sorted an index differently at its last
   * check (`standby/sort_order.ts`). Absent if no collation depends on the host.
   */
  readonly sortOrder?: SortOrder | undefined;
  /** The latest known pause state of elections. */
  readonly pause: Pause;
}

/** The `location` of an instance that has been superseded by a relocation. */
export const LOCATION_SUPERSEDED = "";

export interface PeerRelocation extends Relocation {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
}

export interface SortOrder {
  readonly leader: CollationVersions;
  readonly differs: boolean;
}

export interface Adopting {
  readonly systemIdentifier: string;
}

export interface Promised {
  readonly term: Term;
  /** Null before the first promise, and for a lost promise that this node recovered from its peers. */
  readonly attempt: Attempt | null;
}

/** The state file of a new node. */
export function initialDurable(cluster: string, node: NodeId, incarnation: Incarnation): Durable {
  return {
    cluster,
    node,
    incarnation,
    systemIdentifier: null,
    promise: { term: TERM_NONE, attempt: null },
    promises: [{ term: TERM_NONE, sidecarStart: SIDECAR_START_UNKNOWN }],
    nonVoter: false,
    promotionStarted: TERM_NONE,
    bootstrapping: TERM_NONE,
    joining: TERM_NONE,
    hadData: false,
    pause: NEVER_PAUSED,
  };
}

/** Adds a promise to the list of recent promises, oldest first. */
export function withPromise(promises: readonly PromiseRecord[], added: PromiseRecord): readonly PromiseRecord[] {
  const all = [...promises.filter((p) => !samePromise(p, added)), added];
  return all.sort((a, b) => (a.term < b.term ? -1 : a.term > b.term ? 1 : 0)).slice(-PROMISES_KEPT);
}

/**
 * Whether a node that reports these promises has lost `observed`, whose term must not exceed the last of them. Only
 * recent promises are reported, so an `observed` older than all of them proves nothing.
 */
export function hasLostPromise(promises: readonly PromiseRecord[], observed: PromiseRecord): boolean {
  const [oldest] = promises;
  return oldest !== undefined && observed.term >= oldest.term && !promises.some((p) => samePromise(p, observed));
}

/** A sidecar promises each term once. If a later start of the sidecar promises it again, the first promise was lost. */
function samePromise(a: PromiseRecord, b: PromiseRecord): boolean {
  return a.term === b.term && a.sidecarStart === b.sidecarStart;
}
