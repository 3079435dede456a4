import type { Mutant } from "./mutant.js";

const GUARD = "src/core/proposal/restarted_region.ts";
const EVIDENCE = "src/core/acceptor/region_evidence.ts";
const SECTION = "(design/regions.md#restarted-regions)";

/** Guards of a region that restarts after it may have been force-removed. */
export const RESTARTED_REGION_MUTANTS: readonly Mutant[] = [
  {
    name: "restarted-region-elects",
    file: GUARD,
    find: "unconfirmed === null ? decision",
    replace: "unconfirmed === null || Boolean(1) ? decision",
    why: `I16: a region whose nodes have all restarted elects no leader alone ${SECTION}`,
    script: "region_restarted.txt",
  },
  {
    name: "restarted-region-only-in-pre-vote",
    file: "src/core/coordinator/election.ts",
    find: "ctx.volatile.restarted : a.restarted",
    replace: "ctx.volatile.restarted : false",
    why: `I16: the voter of another region must promise the term, not only be reachable ${SECTION}`,
    script: "region_restarted.txt",
  },
  {
    name: "restarted-region-counts-unlabeled-node",
    file: GUARD,
    find: "regionOfNode(id) ?? []",
    replace: "regionOfNode(id) ?? id",
    why: `A node without a region may be in the restarted one ${SECTION}`,
    script: "region_restarted_local_failover.txt",
  },
  {
    name: "restarted-region-ignores-leader-contact",
    file: EVIDENCE,
    find: "hasEstablishedLeader(ctx) ||",
    replace: "(hasEstablishedLeader(ctx) && Boolean(0)) ||",
    why: `An ordinary failover needs no other region ${SECTION}`,
    script: "region_restarted_local_failover.txt",
  },
  {
    name: "restarted-region-confirmed-by-any-name",
    file: "src/core/operations/confirm_region.ts",
    find: "confirmed === region && ",
    replace: "",
    why: `A confirmation applies only to the region that the operator named ${SECTION}`,
    script: "region_restarted_confirmed.txt",
  },
  {
    name: "restarted-region-removal-not-persisted",
    file: EVIDENCE,
    find: "ctx.persist({ removal: { term, nodes } });",
    replace: "if (Boolean(0)) ctx.persist({ removal: { term, nodes } });",
    why: `I16: a node that voted for a region's removal does not confirm that region ${SECTION}`,
    script: "region_restarted_removal_promised.txt",
  },
  {
    name: "restarted-region-removal-in-running-term",
    file: "src/core/coordinator/coordinator.ts",
    find: "if (leaderTransfer?.forceRemoval === undefined) return;",
    replace: "if (leaderTransfer?.forceRemoval === undefined || Boolean(1)) return;",
    why: `I16: every promise that a forced removal uses records that removal ${SECTION}`,
    script: "region_restarted_removal_promised.txt",
  },
];
