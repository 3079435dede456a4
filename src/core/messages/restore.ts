/**
 * Replacing the cluster's state with a directory of one node: `quorate restore --commit` and `--undo`
 * (design/bootstrap.md#restores).
 */

import type { NodeId, RulesetRecord } from "../ruleset/ruleset.js";
import type { History } from "../wal/history.js";
import type { Position, Term } from "../wal/position.js";
import type { AdminResult, LeaderTerm } from "./admin_requests.js";

/** A restored copy, or the previous data that the restore of `term` replaced. The core only passes it on. */
export type RestoreSource =
  { readonly kind: "restored"; readonly id: string } | { readonly kind: "previous"; readonly term: Term };

/** Sent to the node that has the directory. */
export interface CommitRestoreRequest {
  readonly source: RestoreSource;
  /** All nodes of the configuration are empty, and the cluster starts with the initial ruleset. */
  readonly bootstrap: boolean;
  /** The lowest usable term: above every timeline in the archive. */
  readonly minTerm: Term;
  /** The receiver's `restoreTerm` when the operator confirmed. A repeated or outdated request is thus refused. */
  readonly lastRestoreTerm: Term;
  /** Proceed if no leader reports whether an online migration is in progress. */
  readonly assumeNoMigration?: boolean | undefined;
  /** Only check the preconditions. */
  readonly dryRun: boolean;
  /** Time limit of each stage, in ms. Progress of the promotion restarts it. */
  readonly deadlineMs: number;
  readonly cause: string;
}

export type CommitRestoreResult =
  /** The established leader's history includes timeline `restoreTerm`. */
  | AdminResult<LeaderTerm & { readonly restoreTerm: Term }>
  /** The leader may have been fenced, but the restore is not in effect and never will be. */
  | { readonly kind: "failed"; readonly reason: string }
  /** A dry run found that the request would be accepted. */
  | { readonly kind: "planned" };

/** The state that a restore replaces. */
export interface ReplacedState {
  /** The newest position of all members. It contains every acknowledged commit. */
  readonly position: Position;
  /** The data nodes at that position. */
  readonly holders: readonly NodeId[];
}

/** Makes a swap keep the old data directory until an operator removes it. */
export interface KeepPrevious {
  /** The term of the restore. A node may keep several directories for one term, and overwrites none. */
  readonly term: Term;
  /** The last known position of the old data. */
  readonly position: Position;
}

/**
 * Promotes the directory to timeline `term` on a private server, in the background. The node's own data is not
 * modified, so the node keeps its vote.
 */
export interface PromoteCopy {
  readonly kind: "promote_copy";
  readonly source: RestoreSource;
  readonly term: Term;
  /** They replace all ruleset records in the directory. */
  readonly records: readonly RulesetRecord[];
  readonly bootstrap: boolean;
  /** Null in a bootstrap. */
  readonly replaced: ReplacedState | null;
  readonly cause: string;
}

/** Replaces the data directory with the promoted one. After a crash or a failure, exactly one of them is in place. */
export interface SwapCopy {
  readonly kind: "swap_copy";
  readonly source: RestoreSource;
  readonly term: Term;
  /** Null if the node has no data directory. */
  readonly keepPrevious: KeepPrevious | null;
}

/** `cancel_promote_copy` may also follow `copy_promoted`. The directory is then not swapped in. */
export type RestoreAction = PromoteCopy | SwapCopy | { readonly kind: "cancel_promote_copy" };

/** The directory is shut down and on disk. */
export interface CopyPromoted {
  readonly kind: "copy_promoted";
  readonly op: number;
  readonly position: Position;
  readonly history: History;
  readonly systemIdentifier: string;
}

/** The reports of `promote_copy`. */
export type PromoteCopyReport =
  | CopyPromoted
  | { readonly kind: "copy_progress"; readonly op: number }
  | { readonly kind: "copy_promotion_failed"; readonly op: number; readonly reason: string };
