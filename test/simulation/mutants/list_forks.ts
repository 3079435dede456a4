import type { Mutant } from "./mutant.js";

const VIEW = "src/core/view/forks.ts";
const ACCEPTOR = "src/core/acceptor/forks.ts";

/** Guards against the two sides of a forced removal mixing. */
export const FORK_MUTANTS: readonly Mutant[] = [
  {
    name: "fork-judged-by-timeline-number",
    file: VIEW,
    find: 'if (newest.number.term >= term) return "forked";',
    replace: 'if (newest.number.term >= term) return "contained";',
    why: "A ruleset of the removal's term or later that lacks the removal proves a fork (design/regions.md#forks)",
    script: "fork_same_timeline.txt",
  },
  {
    name: "discarded-wal-is-replaced",
    file: VIEW,
    find: "position.lsn > branchPoint.lsn ?",
    replace: "false ?",
    why: "An observer keeps the WAL that a forced promotion discarded (design/regions.md#forks)",
    script: "fork_follow_before_status.txt",
  },
  {
    name: "follow-before-wal-is-read",
    file: ACCEPTOR,
    find: "if (isUnchecked && isUnread) {",
    replace: "if (isUnchecked && isUnread && Boolean(0)) {",
    why: "A node compares its WAL with a forced promotion before it follows (design/regions.md#forks)",
    script: "fork_follow_before_status.txt",
  },
  {
    name: "follow-without-removal",
    file: ACCEPTOR,
    find: "if (mayLeadTerm(ctx.state(), from, request.term))",
    replace: "if (Boolean(0) && mayLeadTerm(ctx.state(), from, request.term))",
    why: "The removal in Follow counts without a status (design/regions.md#forks)",
    script: "fork_follow_before_status.txt",
  },
  {
    name: "serving-leader-is-no-fork",
    file: ACCEPTOR,
    find: 'if (kind !== "forked" && hasLeader)',
    replace: 'if (kind !== "forked" && hasLeader && Boolean(0))',
    why: "A side that still has a leader when it is notified has forked (design/regions.md#forks)",
    script: "fork_leader_kept_serving.txt",
  },
  {
    name: "history-files-not-compared",
    file: ACCEPTOR,
    find: "conflictingTimeline(own, following.ready.history)",
    replace: "conflictingTimeline(own, own)",
    why: "A node whose history file conflicts with its leader's neither streams nor rewinds (design/regions.md#forks)",
    script: "fork_history_files_differ.txt",
  },
  {
    name: "removed-side-is-trusted",
    file: "src/core/view/membership.ts",
    find: "lacksRemoval(reported, local?.forceRemovedBy?.forceRemoved)",
    replace: "lacksRemoval(reported, [])",
    why: "Rulesets that lack a forced removal are obsolete, whatever their number (design/regions.md#forks)",
    script: "fork_higher_term_ignored.txt",
  },
  {
    name: "fork-not-reported",
    file: "src/core/detector/forks.ts",
    find: "const found = isReporting ?",
    replace: "const found = isReporting && Boolean(0) ?",
    why: "The surviving side reports a fork (design/regions.md#forks)",
    script: "fork_same_timeline.txt",
  },
  {
    name: "forced-promotion-skips-no-term",
    file: "src/core/coordinator/recruiting.ts",
    find: "minTerm > next ? minTerm : next",
    replace: "minTerm > next ? next : next",
    why: "A forced promotion skips the terms that a region may use (design/regions.md#forks)",
    script: "fork_term_skipped.txt",
  },
];
