/** The truncation of a former primary's WAL (design/rejoining.md#wal-truncation). */

import type { RulesetRecord } from "../ruleset/ruleset.js";
import type { Position } from "../wal/position.js";

/** Why the WAL after a branch point cannot be truncated. */
export interface TailObstacle {
  readonly code: string;
  readonly detail: string;
}

/** Both require deferred recovery, and `branch` on this node's last timeline. */
export type TailAction =
  /** Determine, without writing, whether the WAL after `branch` has reached any other file. */
  | { readonly kind: "check_tail"; readonly branch: Position }
  /** End the WAL at `branch`. An interruption leaves it ending anywhere between there and its old end. */
  | { readonly kind: "truncate_tail"; readonly branch: Position };

export interface TailChecked {
  readonly kind: "tail_checked";
  readonly op: number;
  readonly branch: Position;
  readonly obstacle: TailObstacle | null;
  /** As of `branch`. Empty if the WAL does not prove them. */
  readonly rulesets: readonly RulesetRecord[];
  /** Whether the WAL after `branch` commits a write to the ruleset table. */
  readonly writesRulesets: boolean;
}

export interface TailTruncated {
  readonly kind: "tail_truncated";
  readonly op: number;
  readonly branch: Position;
  /** The directory with the discarded WAL. */
  readonly kept: string;
}

/** How a node handled WAL that a later timeline lacks. For display only. */
export interface DivergedWal {
  /** The end of that WAL. */
  readonly end: Position;
  /** `truncated`, or the code of the obstacle. */
  readonly code: string;
  readonly detail: string;
}

export const TRUNCATED = "truncated";
