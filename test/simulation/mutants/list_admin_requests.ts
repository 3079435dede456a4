import type { Mutant } from "./mutant.js";

const COORDINATOR = "src/core/coordinator/coordinator.ts";

/** Guards of administrative requests: switchover, failover and pause. */
export const ADMIN_REQUEST_MUTANTS: readonly Mutant[] = [
  {
    name: "resumes-after-handover",
    file: "src/core/operations/failover.ts",
    find: 'stepDown(ctx, "handover_ended",',
    replace: 'if (Boolean(0)) stepDown(ctx, "handover_ended",',
    why: "Once client access is closed for a handover, the old term is never resumed (design/requests.md#operator-requests)",
    script: "sim_i9_14436.txt",
  },
  {
    name: "elects-while-paused",
    file: COORDINATOR,
    find: "  if (detected !== null && isPreventedByPause(ctx, idle, detected)) return reportPausedElection(ctx, detected);\n",
    replace: "",
    why: "While elections are paused, no sidecar replaces the leader automatically (design/requests.md#operator-requests)",
    script: "paused.txt",
  },
  {
    name: "stopped-leader-returns",
    file: "src/core/view/paused_leader.ts",
    find: "term === stoppedTerm",
    replace: "(Boolean(0) && term === stoppedTerm)",
    why: "A leader that an operator stopped during a pause does not return by itself (design/requests.md#operator-requests)",
    script: "paused_leader_returns.txt",
  },
  {
    name: "former-leader-returns",
    file: "src/core/view/paused_leader.ts",
    find: "other <= term",
    replace: "other >= 0n",
    why: "During a pause, only the last leader can be elected (design/requests.md#operator-requests)",
    script: "paused_leader_returns.txt",
  },
  {
    name: "pause-from-another-cluster",
    file: "src/core/operations/pause.ts",
    find: "  if (systemIdMismatch(ctx, { node, incarnation, systemIdentifier }) !== null) return;\n",
    replace: "",
    why: "A node with another system identifier cannot pause this cluster (design/rejoining.md#restored-and-foreign-data)",
    script: "pause_of_another_cluster.txt",
  },
  {
    name: "client-access-reopened",
    file: "src/core/leader/leader.ts",
    find: "  if (isSwitchingOver(ctx)) return applySyncStandbyNames(ctx);\n",
    replace: "",
    why: "A leader that is handing over does not reopen client access (design/requests.md#operator-requests)",
    script: "switchover_deadline.txt",
  },
  {
    name: "setting-unenforced-during-handover",
    file: "src/core/leader/leader.ts",
    find: "if (isSwitchingOver(ctx)) return applySyncStandbyNames(ctx);",
    replace: "if (isSwitchingOver(ctx)) return;",
    why: "A leader that is handing over still reverts external changes to synchronous_standby_names (design/invariants.md#i6)",
    script: "switchover_sync_standby_names_set_externally.txt",
  },
  {
    name: "restarted-primary-reopens-early",
    file: "src/core/operations/primary_restart.ts",
    find: " && leading.quorumLsn >= outcome.flushLsn",
    replace: "",
    why: "A restarted primary accepts clients only once a quorum has all of its WAL (design/invariants.md#i10)",
    script: "lowering_waits_for_quorum.txt",
  },
  {
    name: "drain-skipped",
    file: "src/core/operations/switchover.ts",
    find: "polls >= POLLS_NEEDED && targetFlushLsn >= observation.flushLsn",
    replace: "polls >= POLLS_NEEDED",
    why: "The leader steps down only when the target has all WAL (design/requests.md#operator-requests)",
    script: "switchover_drains.txt",
  },
  {
    name: "ruleset-changed-during-handover",
    file: "src/core/leader/change/readiness.ts",
    find: "if (leaderTransfer !== null)",
    replace: "if (Boolean(0) && leaderTransfer !== null)",
    why: "The ruleset does not change while the leader is being replaced (design/requests.md#operator-requests)",
    script: "switchover_twice.txt",
  },
  {
    name: "old-leader-keeps-serving",
    file: "src/core/operations/switchover.ts",
    find: 'stepDown(ctx, "switchover",',
    replace: 'if (Boolean(0)) stepDown(ctx, "switchover",',
    why: "A leader that is handing over steps down before it requests a higher term (design/requests.md#operator-requests)",
    script: "switchover.txt",
  },
  {
    name: "paused-leader-without-lease",
    file: "src/core/term/lease_deadlines.ts",
    find: "return Math.max(mustFenceAtMs(state, leaseRulesets(leading)), ",
    replace:
      "return Math.max(mustFenceAtMs(state, leaseRulesets(leading)), state.durable.pause.paused ? Infinity : 0, ",
    why: "A leader without a lease is also suspended during a pause, because an operator may request a failover (design/invariants.md#i8)",
    script: "paused_lease_lost.txt",
  },
];
