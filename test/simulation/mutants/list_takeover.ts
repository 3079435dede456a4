import type { Mutant } from "./mutant.js";

const PAGE = "design/elections.md#takeover-assessment";

/** Guards that keep leadership away from a node that would corrupt or lose something. */
export const TAKEOVER_MUTANTS: readonly Mutant[] = [
  {
    name: "election-ignores-fitness",
    file: "src/core/proposal/decide.ts",
    find: "fitter(a) - fitter(b)",
    replace: "fitter(a) - fitter(a)",
    why: `A fit node catches up from an unfit one with more WAL (${PAGE})`,
    script: "takeover_election.txt",
  },
  {
    name: "fit-node-awaited-forever",
    file: "src/core/coordinator/preferences.ts",
    find: "isDelayed(bootstrapMs)",
    replace: "isDelayed(1000 * bootstrapMs)",
    why: `A failover proceeds without a fit node (${PAGE})`,
    script: "takeover_election.txt",
  },
  {
    name: "other-sort-order-elected",
    file: "src/core/proposal/decide.ts",
    find: "if (answer.needsConsent === true) continue;",
    replace: "if (answer.needsConsent === true && Boolean(0)) continue;",
    why: "A node that sorts differently leads only with consent (design/invariants.md#i24)",
    script: "takeover_sort_order.txt",
  },
  {
    name: "collation-check-not-awaited",
    file: "src/core/coordinator/catching_up.ts",
    find: "if (awaitsCollationCheck(ctx.state(), candidate))",
    replace: "if (awaitsCollationCheck(ctx.state(), candidate) && Boolean(0))",
    why: "An election waits for the first collation check of its candidate (design/invariants.md#i24)",
    script: "takeover_sort_order.txt",
  },
  {
    name: "switchover-without-consent",
    file: "src/core/operations/switchover.ts",
    find: "leaderTransfer.acceptsUnfit === true ? null",
    replace: "leaderTransfer.acceptsUnfit !== false ? null",
    why: `A switchover to an unfit node needs consent (${PAGE})`,
    script: "takeover_switchover.txt",
  },
  {
    name: "usable-primary-replaced-by-unfit-node",
    file: "src/core/leader/client_path.ts",
    find: "!(admitsClients &&",
    replace: "!(admitsClients && Boolean(0) &&",
    why: `A primary that admits clients is not replaced by one that harms the data (${PAGE})`,
    script: "takeover_client_path.txt",
  },
];
