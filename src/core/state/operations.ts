import type { CatchUpRequest } from "../messages/nodes.js";
import type { OpId, PrimaryRestarted } from "../messages/postgres.js";
import type { CommitRestoreRequest, CopyPromoted } from "../messages/restore.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Lsn } from "../wal/lsn.js";
import type { Term } from "../wal/position.js";
import type { ForceRemoval } from "./election.js";

/**
 * A switchover or failover, on the node that accepted the request. Its stages are:
 *
 * - waiting: until it is safe to start. Nothing has changed yet.
 * - draining: the leader rejects clients, and the target receives the remaining WAL.
 * - electing: until a leader of a higher term is established. A failover starts in this stage.
 */
export interface LeaderTransfer {
  readonly kind: "switchover" | "failover";
  readonly stage: "waiting" | "draining" | "electing";
  /** The operator's call; null if the leader initiated the switchover. */
  readonly call: string | null;
  /** The node to promote. Null until one is chosen, or if any node except `from` may win. */
  readonly to: NodeId | null;
  /** The leader to replace and its term; null and 0 if unknown. */
  readonly from: NodeId | null;
  readonly term: Term;
  readonly cause: string;
  /** See `HandoverRequest`. */
  readonly confirmRegion?: string | undefined;
  readonly sinceMs: number;
  readonly untilMs: number;
  /** What the request is waiting for, for display; empty if it is not waiting. */
  readonly waitsFor: string;
  /** The number of polls of the primary since client access was closed. */
  readonly polls: number;
  /** See `switchover_checkpoint.ts`. Absent until it has begun. */
  readonly checkpoint?: { readonly op: OpId; readonly sinceMs: number } | "ended";
  /** The leader's flush position when that checkpoint began. */
  readonly checkpointLsn?: Lsn;
  readonly forceRemoval?: ForceRemoval;
  /** Forced removal only: the lowest term that the removed side is unlikely to have used. */
  readonly minTerm?: Term | undefined;
  /** The time at which the poolers were asked to pause their clients; absent if no pause is requested. */
  readonly pauseRequestedMs?: number;
  /**
   * The time of the first such request. The leader resumes the poolers while it waits for something else, and then asks
   * again.
   */
  readonly firstPauseRequestedMs?: number;
  /** Transactions running through poolers delay the switchover, but do not cause a refusal. */
  readonly force?: boolean;
  readonly acceptsUnfit?: boolean;
  /** See `HandoverRequest`. */
  readonly isShutdown?: boolean;
}

/**
 * A restart of this node's PostgreSQL server. Its stages are:
 *
 * - flushing: a checkpoint shortens the shutdown. Nothing has changed yet.
 * - due: the server is stopped once no other operation is running and no pooler client is reading from it.
 * - returning: the server starts and connects to the leader.
 *
 * A leader switches over instead of the first two stages, since a former leader always restarts PostgreSQL.
 *
 * To lower a parameter, a leader keeps its term. It passes through flushing and due, and then:
 *
 * - restarting: clients are rejected, until the server has restarted and a quorum has all of its WAL.
 * - reopening: until the server accepts clients.
 */
export interface RestartOperation {
  readonly stage: "handing_over" | "flushing" | "due" | "returning" | "restarting" | "reopening";
  readonly call: string;
  readonly force: boolean;
  /** The term that this node led when the request arrived; null if it was not the leader. */
  readonly led: Term | null;
  /** The checkpoint, and later the restart of the primary. */
  readonly op: OpId | null;
  /** Set once the restart of the primary is reported. */
  readonly outcome?: Pick<PrimaryRestarted, "flushLsn" | "declined">;
  /** The postmaster to stop; null if none was observed. */
  readonly postmasterPid: number | null;
  readonly untilMs: number;
  readonly cause: string;
  /**
   * When the poolers were asked to route readers elsewhere, and which readers remain; absent if they were not asked.
   */
  readonly rerouteRequest?: { readonly atMs: number; readonly waitsFor: string };
}

/** A candidate fetches the newest WAL from another node before its promotion. */
export interface CatchUp {
  readonly request: CatchUpRequest;
  readonly calls: readonly string[];
  /** The PostgreSQL operation; null until it has started. */
  readonly op: OpId | null;
}

/**
 * A restore, on the node that has the directory. Its stages are:
 *
 * - recruiting: until every member has promised the term and reported its position.
 * - promoting: the directory is promoted privately. The node's data is unchanged.
 * - swapping: until the node has reported the position of whichever data is in place afterwards.
 * - electing: until a leader is established, whose history shows the outcome.
 */
export interface RestoreOperation {
  readonly stage: "recruiting" | "promoting" | "swapping" | "electing";
  readonly call: string;
  readonly request: CommitRestoreRequest;
  readonly term: Term;
  /** The start of the stage, or its last progress. */
  readonly sinceMs: number;
  /** The private promotion; null before it starts. */
  readonly op: OpId | null;
  readonly promoted: CopyPromoted | null;
  /** The swap was started, so the restore may take effect whatever fails later. */
  readonly swapStarted: boolean;
  /** Why this node no longer pursues the restore; null while it does. */
  readonly failure: string | null;
}
