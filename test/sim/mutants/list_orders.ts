import type { Mutant } from "./mutant.js";

const COORDINATOR = "src/core/coordinator/coordinator.ts";

/** Guards of an operator's orders: switchover, failover, pause. */
export const ORDER_MUTANTS: readonly Mutant[] = [
  {
    name: "resumes-what-it-handed-over",
    file: "src/core/orders/failover.ts",
    find: 'stepDown(ctx, "handover_ended",',
    replace: 'if (Boolean(0)) stepDown(ctx, "handover_ended",',
    why: "From the shut door on there is no way back into the old term (docs/development/protocol.md#operator-requests)",
    script: "sim_i9_14436.txt",
  },
  {
    name: "paused-and-elects",
    file: COORDINATOR,
    find: "  if (ctx.durable.pause.paused && ordered === null && seen !== null) return holdBack(ctx, seen);\n",
    replace: "",
    why: "While elections are paused, no sidecar elects by itself (docs/development/protocol.md#operator-requests)",
    script: "paused.txt",
  },
  {
    name: "pause-of-another-cluster",
    file: "src/core/orders/pause.ts",
    find: "  if (otherSystemId(ctx, { node, incarnation, systemIdentifier }) !== null) return;\n",
    replace: "",
    why: "A node with data of another system cannot pause this cluster (docs/development/protocol.md#restored-and-foreign-data)",
    script: "pause_of_another_cluster.txt",
  },
  {
    name: "door-resumed",
    file: "src/core/leader/leader.ts",
    find: "  if (isHandingOver(ctx)) return enforce(ctx);\n",
    replace: "",
    why: "A leader that hands over does not open its door again (docs/development/protocol.md#operator-requests)",
    script: "switchover_deadline.txt",
  },
  {
    name: "names-let-go-while-handing-over",
    file: "src/core/leader/leader.ts",
    find: "if (isHandingOver(ctx)) return enforce(ctx);",
    replace: "if (isHandingOver(ctx)) return;",
    why: "A leader that hands over still undoes names that another program has set (docs/development/protocol.md#i6)",
    script: "switchover_names_set_by_hand.txt",
  },
  {
    name: "drained-at-once",
    file: "src/core/orders/switchover.ts",
    find: "looks >= LOOKS_NEEDED && has >= seen.flushLsn",
    replace: "looks >= LOOKS_NEEDED",
    why: "The leader leaves office only when the target has the whole log (docs/development/protocol.md#operator-requests)",
    script: "switchover_drains.txt",
  },
  {
    name: "rules-changed-while-handing-over",
    file: "src/core/leader/change/readiness.ts",
    find: "if (leaderTransfer !== null)",
    replace: "if (Boolean(0) && leaderTransfer !== null)",
    why: "The rules do not change while the leader is being replaced (docs/development/protocol.md#operator-requests)",
    script: "switchover_twice.txt",
  },
  {
    name: "old-leader-serves-on",
    file: "src/core/orders/switchover.ts",
    find: 'stepDown(ctx, "switchover",',
    replace: 'if (Boolean(0)) stepDown(ctx, "switchover",',
    why: "A leader that hands over leaves office before it asks for a higher term (docs/development/protocol.md#operator-requests)",
    script: "switchover.txt",
  },
  {
    name: "paused-leader-without-a-lease",
    file: "src/core/leader/lease.ts",
    find: "  if (!hasPassed(ctx, servesUntilMs(ctx.state(), leading))) return;\n",
    replace: "  if (ctx.durable.pause.paused || !hasPassed(ctx, servesUntilMs(ctx.state(), leading))) return;\n",
    why: "A leader without a lease is fenced during a pause too: an operator may order a failover (docs/development/protocol.md#i8)",
    script: "paused_lease_lost.txt",
  },
];
