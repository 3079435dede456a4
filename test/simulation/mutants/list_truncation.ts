import type { Mutant } from "./mutant.js";

const TRUNCATION = "src/core/standby/truncation.ts";
const DEFERRAL = "src/core/standby/deferred_recovery.ts";
const RULE = "src/core/retention/rule.ts";
const CITATION = "(design/rejoining.md#wal-truncation)";
const DEFERRAL_CITATION = "(design/rejoining.md#deferred-recovery)";

/** One for each condition of a truncation. */
export const TRUNCATION_MUTANTS: readonly Mutant[] = [
  {
    name: "truncates-despite-obstacle",
    file: TRUNCATION,
    find: "if (obstacle !== null) return",
    replace: "if (obstacle !== null && Boolean(0)) return",
    why: `WAL that has reached a data file is not truncated ${CITATION}`,
    script: "truncation_page_written.txt",
  },
  {
    name: "truncates-at-unchecked-branch",
    file: TRUNCATION,
    find: "comparePositions(checked, branch) === 0",
    replace: "checked.timeline === branch.timeline",
    why: `A check is valid only for its branch point ${CITATION}`,
    script: "truncation_other_branch_point.txt",
  },
  {
    name: "truncates-ruleset-record",
    file: TRUNCATION,
    find: "if (mayHaveRecord)",
    replace: "if (false)",
    why: `A ruleset record is never truncated ${CITATION}`,
    script: "truncation_ruleset_in_tail.txt",
  },
  {
    name: "truncates-voided-ruleset",
    file: TRUNCATION,
    find: "writesRulesets || ",
    replace: "",
    why: `A proposal and its void record are not truncated either ${CITATION}`,
    script: "sim_i20_993143378055.txt",
  },
  {
    name: "truncates-below-committed",
    file: RULE,
    find: "tail.committed === null || ",
    replace: "tail.committed === null || Boolean(1) || ",
    why: `WAL that is known to be committed is never truncated ${CITATION}`,
    script: "truncation_below_committed.txt",
  },
  {
    name: "truncates-previous-data",
    file: RULE,
    find: "if (tail.isPreviousData)",
    replace: "if (Boolean(0))",
    why: `WAL that a restore has replaced is never truncated ${CITATION}`,
    script: "truncation_after_restore.txt",
  },
  {
    name: "truncates-after-lost-wal",
    file: DEFERRAL,
    find: "!hasVote(state) || ctx.durable.lostWal !== undefined",
    replace: "!hasVote(state) && Boolean(0)",
    why: `A node that has lost WAL cannot check its data files ${CITATION}`,
    script: "truncation_lost_wal.txt",
  },
  {
    name: "truncates-for-unproven-timeline",
    file: DEFERRAL,
    find: "rulesetTerm > timeline",
    replace: "rulesetTerm >= timeline",
    why: `A member's history counts only with a ruleset of a later term ${CITATION}`,
    script: "truncation_after_forced_removal.txt",
  },
  {
    name: "truncation-counts-as-lost-wal",
    file: TRUNCATION,
    find: "ctx.persist({ truncatedAt: branch })",
    replace: "ctx.persist({})",
    why: `A node keeps its vote if power fails during its truncation ${CITATION}`,
    script: "truncation_interrupted.txt",
  },
  {
    name: "reads-before-truncation-point",
    file: "src/core/standby/standby_manager.ts",
    find: "|| isBeforeTruncation(ctx)",
    replace: "|| (isBeforeTruncation(ctx) && Boolean(0))",
    why: `Clients are rejected until replay has reached the branch point ${CITATION}`,
    script: "truncation_rejoins.txt",
  },
  {
    name: "recovers-while-cut-off",
    file: "src/core/proposal/recovery_need.ts",
    find: "!isElectable && ",
    replace: "Boolean(0) && ",
    why: `A former primary that may have a successor does not start ${DEFERRAL_CITATION}`,
    script: "truncation_cut_off.txt",
  },
  {
    name: "recovers-before-witness-history",
    file: "src/core/proposal/recovery_need.ts",
    find: "awaited.length > 0 && ",
    replace: "Boolean(0) && ",
    why: `A former primary awaits the history of a witness that every election needs ${DEFERRAL_CITATION}`,
    script: "truncation_slow_witness.txt",
  },
  {
    name: "defers-despite-forced-removal",
    file: "src/core/proposal/recovery_need.ts",
    find: "!pending.acceptsUnreplayed;",
    replace: "Boolean(0);",
    why: `An election that needs the replay ends the deferral ${DEFERRAL_CITATION}`,
    script: "truncation_sole_survivor.txt",
  },
];
