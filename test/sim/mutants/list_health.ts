import type { Mutant } from "./mutant.js";

/** Health probes, and the time that a failover may take (docs/protocol.md#health-probes). */
export const HEALTH_MUTANTS: readonly Mutant[] = [
  {
    name: "unhealthy-leader-stays",
    file: "src/core/leader/progress.ts",
    find: "if (failure?.confirmed !== true || leading === null) continue;",
    replace: "if (failure === null || leading === null || true) continue;",
    why: "A primary that accepts no connection steps down (docs/protocol.md#health-probes)",
    script: "health_refuses_connections.txt",
  },
  {
    name: "hung-disk-is-noticed-late",
    file: "src/core/leader/health.ts",
    find: "hasPassed(ctx, failure.sinceMs, ctx.config.timings.stallMs)",
    replace: "hasPassed(ctx, failure.sinceMs, 2 * ctx.config.timings.stallMs)",
    why: "Writes resume within a bound that follows from the timings (docs/protocol.md#i12)",
    script: "health_storage_hangs_in_time.txt",
  },
  {
    name: "slow-disk-counts-as-hung",
    file: "src/core/leader/health.ts",
    find: ' && role === "primary" && ',
    replace: " && false && ",
    why: "A disk is not hung while the flush LSN advances (docs/protocol.md#health-probes)",
    script: "health_disk_hangs.txt",
  },
  {
    name: "yields-to-hung-disks",
    file: "src/core/leader/progress.ts",
    find: "statusOf(id)?.cannotFlush === true ||",
    replace: "",
    why: "A leader stays if the disks of the others hang as well (docs/protocol.md#health-probes)",
    script: "health_all_nodes_fail.txt",
  },
  {
    name: "yields-to-a-node-without-connections",
    file: "src/core/leader/progress.ts",
    find: "statusOf(candidate)?.cannotConnect === true",
    replace: "false",
    why: "A leader stays if its successor accepts no connection either (docs/protocol.md#health-probes)",
    script: "health_all_nodes_fail.txt",
  },
  {
    name: "unhealthy-node-elected",
    file: "src/core/proposal/from_statuses.ts",
    find: "return isFailing ? 0 : GRAVE;",
    replace: "return 0;",
    why: "Among equal logs, a node that passes its health probes is elected (docs/protocol.md#health-probes)",
    script: "health_all_nodes_fail.txt",
  },
  {
    name: "heavy-writes-keep-an-unhealthy-leader",
    file: "src/core/leader/progress.ts",
    find: "(!isUnhealthy && statusOf(id)?.receiverBusy",
    replace: "(statusOf(id)?.receiverBusy",
    why: "A busy walreceiver explains no fault of the primary (docs/protocol.md#health-probes)",
    script: "health_hangs_with_busy_followers.txt",
  },
  {
    name: "stall-counts-against-the-quorum",
    file: "src/core/leader/progress.ts",
    find: "silentSinceMs: null, demandedMs: since }",
    replace: "silentSinceMs: null }",
    why: "A stall of the server that is tolerated costs no term (docs/protocol.md#health-probes)",
    script: "health_stall_with_demand.txt",
  },
];
