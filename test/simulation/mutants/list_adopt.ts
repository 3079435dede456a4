import type { Mutant } from "./mutant.js";

/** Guards of the bootstrap from existing data. */
export const ADOPT_MUTANTS: readonly Mutant[] = [
  {
    name: "adopted-without-request",
    file: "src/core/view/adoption.ts",
    find: "if (adopts !== systemIdentifier)",
    replace: "if (false)",
    why: "Without an operator's request, no recruitment modifies an unmanaged server (design/bootstrap.md#bootstrap-from-existing-data)",
    script: "adopt_refused.txt",
  },
  {
    name: "bootstrap-node-without-newest-data",
    file: "src/core/proposal/decide.ts",
    find: "newest.includes(m.id) && ",
    replace: "",
    why: "The node with the newest adopted data is the first leader (design/bootstrap.md#bootstrap-from-existing-data)",
    script: "adopt_empty_nodes_clone.txt",
  },
  {
    name: "adopted-data-counts-as-empty",
    file: "src/core/standby/reports.ts",
    find: "const position = counts || hasRuleset ? report.position : POSITION_EMPTY;",
    replace: "const position = (hadData && adopting == null) || hasRuleset ? report.position : POSITION_EMPTY;",
    why: "Adopted data counts even though its WAL has no ruleset, or initdb would replace it (design/bootstrap.md#bootstrap-from-existing-data)",
    script: "adopt_power_lost.txt",
  },
  {
    name: "adopted-data-replaced",
    file: "src/core/standby/standby_manager.ts",
    find: "if (ctx.durable.adopting != null && !contains(following.ready.history, finalPosition.position))\n      return reportDivergedAdoption(ctx, following.leader);",
    replace: "",
    why: "Adopted data that diverges from the leader's is never replaced by a clone (design/bootstrap.md#bootstrap-from-existing-data)",
    script: "adopted_data_is_never_replaced.txt",
  },
  {
    name: "adopted-data-bootstraps-twice",
    file: "src/core/detector/peers.ts",
    find: "if ((hadData && adopting == null) || sawCluster === true) return;",
    replace: "if (hadData || sawCluster === true) return;",
    why: "Adopted data bootstraps only one cluster (design/bootstrap.md#bootstrap-from-existing-data)",
    script: "adopted_data_bootstraps_once.txt",
  },
  {
    name: "primary-adopted-by-another-node",
    file: "src/core/view/adoption.ts",
    find: "if (primary && coordinator !== config.self)",
    replace: "if (false)",
    why: "A primary is adopted only by its own node (design/bootstrap.md#bootstrap-from-existing-data)",
    script: "adopt_checked_again.txt",
  },
];
