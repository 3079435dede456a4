import type { NodeId } from "../ruleset/ruleset.js";

/**
 * The part of a status and of a `Recruit` reply that shows whether a region may have been force-removed
 * (design/regions.md#restarted-regions).
 */
export interface RegionEvidence {
  /** This node has not reached an established leader since its sidecar started, and no operator has confirmed it. */
  readonly restarted?: boolean | undefined;
  /** This node promised a term to force-remove these members, and has not replayed the outcome. */
  readonly removes?: readonly NodeId[] | undefined;
}
