import type { Mutant } from "./mutant.js";

const CATCH_UP = "src/core/acceptor/catch_up.ts";
const OWN_TERM = "src/core/coordinator/own_term.ts";

/**
 * Guards of catch-up from an ineligible node (docs/development/protocol.md#candidate-selection), and of leaders that
 * cannot make progress in their term.
 */
export const CATCH_UP_MUTANTS: readonly Mutant[] = [
  {
    name: "catch-up-without-promise",
    file: CATCH_UP,
    find: "const promised = promise.term === request.term && sameAttempt(promise.attempt, request.attempt);",
    replace: "const promised = promise !== null;",
    why: "The candidate and the source take part in a catch-up only if both have promised this attempt (docs/development/protocol.md#h14)",
    script: "catch_up_from_ineligible.txt",
  },
  {
    name: "catch-up-for-another-attempt",
    file: CATCH_UP,
    find: "const promised = promise.term === request.term && sameAttempt(promise.attempt, request.attempt);",
    replace: "const promised = promise.term === request.term;",
    why: "A promise to another attempt of the same term does not permit a catch-up (docs/development/protocol.md#h14)",
    script: "catch_up_from_ineligible.txt",
  },
  {
    name: "catch-up-continues-after-promise",
    file: CATCH_UP,
    find: "  if (isPromised && following === null && leading === null && !stopping) return;\n",
    replace: "  return;\n",
    why: "A newer promise ends a catch-up (docs/development/protocol.md#h14)",
    script: "catch_up_interrupted.txt",
  },
  {
    name: "cancelled-catch-up-continues",
    file: CATCH_UP,
    find: '    ctx.background({ kind: "cancel_catch_up" });\n',
    replace: "",
    why: "A node that has promised a higher term receives no more WAL for an older attempt (docs/development/protocol.md#i5)",
    script: "catch_up_interrupted.txt",
  },
  {
    name: "catch-up-position-unchecked",
    file: CATCH_UP,
    find: "if (comparePositions(local.position, request.position) !== 0)",
    replace: "if (Boolean(0) && comparePositions(local.position, request.position) !== 0)",
    why: "The candidate itself verifies that it has reached exactly the highest position (docs/development/protocol.md#h14)",
    script: "catch_up_short.txt",
  },
  {
    name: "catch-up-after-promotion",
    file: CATCH_UP,
    find: "  if (promotionStarted >= request.term)\n",
    replace: "  if (false)\n",
    why: "A node that started a promotion in this term is no longer at a position of an earlier term (docs/development/protocol.md#promotion)",
    script: "catch_up_requested_late.txt",
  },
  {
    name: "no-catch-up",
    file: "src/core/proposal/decide.ts",
    find: "(source !== null && isEmptyPosition(answer.position))",
    replace: "Boolean(source)",
    why: "If only ineligible nodes have the highest position, an eligible node catches up and leads (docs/development/protocol.md#candidate-selection)",
    script: "catch_up_from_ineligible.txt",
  },
  {
    name: "promoted-without-catch-up",
    file: "src/core/coordinator/catching_up.ts",
    find: "  if (source === null) return sendPromote(ctx, recruiting, proposal);\n",
    replace: "  if (source !== undefined) return sendPromote(ctx, recruiting, proposal);\n",
    why: "The coordinator promotes a lagging candidate only after its catch-up (docs/development/protocol.md#candidate-selection)",
    script: "catch_up_from_ineligible.txt",
  },
  {
    name: "excluded-leader-stays",
    file: "src/core/leader/lease.ts",
    find: "if (!notMember || leading === null",
    replace: "if (Boolean(1) || !notMember || leading === null",
    why: "A leader that is not in the new ruleset steps down when it learns of its successor (docs/development/protocol.md#i9)",
    script: "partitioned_leader_removed.txt",
  },
  {
    name: "unestablished-leader-stays",
    file: OWN_TERM,
    find: '  if (!hasPassed(ctx, sinceMs) || hasFollowerInState(ctx, leading, "cloning")) return null;\n',
    replace: "  return null;\n",
    why: "A leader that cannot become established starts another election, because another node may be able to (docs/development/protocol.md#establishing-a-leader)",
    script: "bootstrap_node_never_established.txt",
  },
  {
    name: "undeliverable-marker-ignored",
    file: OWN_TERM,
    find: " ?? markerCannotBecomeDurable(ctx, leading);",
    replace: ";",
    why: "A leader whose decided marker cannot reach the old members starts an election, which the nodes with the marker decide (docs/development/protocol.md#the-decided-mark)",
    script: "change_marker_without_old_quorum.txt",
  },
  {
    name: "rejected-leader-waits",
    file: OWN_TERM,
    find: "return refusedByAMember(ctx, leading) ?? neverEstablished",
    replace: "return neverEstablished",
    why: "A leader that a member permanently rejects starts an election for a higher term (docs/development/protocol.md#failure-detection)",
    script: "h3_quorums_per_leader.txt",
  },
  {
    name: "progress-not-monitored",
    file: "src/core/leader/progress.ts",
    find: "    if (hasPassed(ctx, progress.walWaitingSinceMs, detectMs * factor",
    replace: "    if (hasPassed(ctx, progress.walWaitingSinceMs, 1e12 * factor",
    why: "A leader steps down if its quorum LSN stalls while WAL is waiting for acks (docs/development/protocol.md#failure-detection)",
    script: "progress_cut_from_followers.txt",
  },
  {
    name: "stalled-leader-votes-during-replay",
    file: "src/core/view/leadership.ts",
    find: " || yieldsToElection(ctx);",
    replace: ";",
    why: "A leader that stepped down for a stall does not vote while the others can elect a successor (docs/development/protocol.md#failure-detection)",
    script: "stalled_leader_yields_to_replay.txt",
  },
  {
    name: "stalled-leader-coordinates-during-replay",
    file: "src/core/coordinator/coordinator.ts",
    find: " || yieldsToElection(ctx))",
    replace: ")",
    why: "A leader that stepped down for a stall does not outbid the election of its successor (docs/development/protocol.md#failure-detection)",
    script: "stalled_leader_yields_to_replay.txt",
  },
  {
    name: "unresponsive-postgres-undetected",
    file: "src/core/leader/progress.ts",
    find: "  ctx.set({ progress: { ...progress, unresponsiveSinceMs: nowMs - ms } });\n",
    replace: "",
    why: "A leader whose PostgreSQL is unresponsive steps down, even if no waiting WAL was observed (docs/development/protocol.md#failure-detection)",
    script: "progress_postgres_hangs.txt",
  },
];
