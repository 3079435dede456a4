/** What the nodes exchange and store about the two sides of a forced removal (design/regions.md#forks). */

import type { NodeIdentity } from "../ruleset/ruleset.js";
import type { Position, Term } from "../wal/position.js";

/** The latest forced removal in a history. */
export interface Removal {
  /** The term of the forced promotion. */
  readonly term: Term;
  /** All nodes that were ever force-removed. */
  readonly removed: readonly NodeIdentity[];
  /** The members that took part in the forced promotion. */
  readonly remaining: readonly NodeIdentity[];
  /** Where the timeline of `term` begins. Null if the reporting node has no history. */
  readonly branchPoint: Position | null;
}

/**
 * How a node's WAL relates to the history that continued without it, from harmless to severe.
 *
 * - `contained`: it ends at or before the branch point.
 * - `discarded`: it continues the old timeline past the branch point.
 * - `served`: the old timeline still had a leader after the forced removal.
 * - `forked`: it has a term that the surviving history lacks, or has from another leader.
 */
export const DIVERGENCE_KINDS = ["contained", "discarded", "served", "forked"] as const;

export type DivergenceKind = (typeof DIVERGENCE_KINDS)[number];

export interface Divergence extends Pick<Removal, "term" | "branchPoint"> {
  readonly kind: DivergenceKind;
}
