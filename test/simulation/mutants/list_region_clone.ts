import type { Mutant } from "./mutant.js";

const file = "src/core/standby/region_clone.ts";

/** Guards of returning nodes, and of clones within a region (design/regions.md#clones-within-a-region). */
export const REGION_CLONE_MUTANTS: readonly Mutant[] = [
  {
    name: "region-clone-from-witness",
    file,
    find: " && witness === undefined && ",
    replace: " && witness !== null && ",
    why: "A witness has no data to clone",
    script: "region_clone_sources.txt",
  },
  {
    name: "region-clone-from-older-term",
    file,
    find: "    effectiveRulesetsOf(status.rulesets)?.newestNumber.term === term &&\n",
    replace: "",
    why: "A clone that ends in an earlier term cannot replace diverged data (design/invariants.md#h7)",
    script: "region_clone_sources.txt",
  },
  {
    name: "region-clone-without-fallback",
    file: "src/core/standby/clone_source.ts",
    find: "turns(id) < turns(best)",
    replace: "turns(id) < 0",
    why: "A source that always fails must not keep a node from cloning",
    script: "region_clone_sources.txt",
  },
  {
    name: "region-clone-waits-while-needed",
    file,
    find: "awaited === null || isNeeded(ctx, following, region, awaited.status)",
    replace: "awaited === null || (isNeeded(ctx, following, region, awaited.status) && false)",
    why: "A node that the leader needs for its quorum does not wait for another node's clone",
    script: "region_clone_wait_ends.txt",
  },
  {
    name: "region-clone-waits-forever",
    file,
    find: "peerDiscoveryMs : 2 * bootstrapMs",
    replace: "peerDiscoveryMs : Infinity * bootstrapMs",
    why: "A clone that makes no progress must not keep the other nodes of its region from cloning",
    script: "region_clone_wait_ends.txt",
  },
  {
    name: "rejoin-without-leader",
    file: "src/core/view/rejoin.ts",
    find: "leaders.some(hasRemovedSelf)",
    replace: "leaders.every(hasRemovedSelf)",
    why: "A force-removed node keeps its data in place until a leader is known to have continued without it",
    script: "rejoin_needs_removal.txt",
  },
  {
    name: "rejoin-refuses-a-spare-node",
    file: "src/core/view/rejoin.ts",
    find: "rules === undefined || ",
    replace: "rules === undefined || !config.observers.includes(config.self) || ",
    why: "A fork also stops nodes that are no observers, and only a new incarnation lets them follow again",
    script: "rejoin_needs_removal.txt",
  },
];
