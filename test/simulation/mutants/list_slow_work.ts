import type { Mutant } from "./mutant.js";

/** Guards that tell slow work from hung work. */
export const SLOW_WORK_MUTANTS: readonly Mutant[] = [
  {
    name: "slow-work-abandoned",
    file: "src/core/view/advance.ts",
    find: "Math.max(sinceMs, lastAdvanceMs(state, nodes))",
    replace: "sinceMs",
    why: "A promotion that advances is not replaced (design/detection.md#slow-work)",
    script: "slow_work_hung_promotion.txt",
  },
  {
    name: "slow-work-never-stalls",
    file: "src/core/detector/work.ts",
    find: "return !stalled && (",
    replace: "return (Boolean(1) || !stalled) && (",
    why: "A hung promotion is replaced (design/detection.md#slow-work)",
    script: "slow_work_hung_promotion.txt",
  },
  {
    name: "slow-work-busy-primary-moved",
    file: "src/core/view/advance.ts",
    find: "flushing.length > 0 &&",
    replace: "flushing.length < 0 &&",
    why: "A slow probe does not move a leader that commits (design/detection.md#slow-work)",
    script: "slow_work_busy_primary.txt",
  },
  {
    name: "slow-work-old-commits-count",
    file: "src/core/view/advance.ts",
    find: "Math.max(nowMs - stallMs, ",
    replace: "Math.max(nowMs - 100 * stallMs, ",
    why: "Only recent commits excuse a slow probe (design/detection.md#slow-work)",
    script: "slow_work_busy_primary.txt",
  },
];
