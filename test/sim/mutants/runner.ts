/** Bundled with the mutated source, and run in a worker. */
import { BROKEN, replayBlocks } from "../../datadriven/replay.js";
import { runSeed } from "../running/run_seed.js";

/**
 * `invariant`: a checker or an assertion in the core failed. `trace`: events or fields differ from the script's. Only
 * these two results kill a mutant.
 */
export type Result = "invariant" | "trace" | "survived" | "crashed" | "hung";

/** Matches an exception other than an assertion in the core, or a run that does not terminate. */
const CRASH = /\b(step_failed|mailbox_full|bounds): /;

/** Differences after a crash are ignored. */
export function scriptResult(text: string): Result {
  let differs = false;
  try {
    for (const { expected, actual } of replayBlocks(text)) {
      const broken = actual.split("\n").find((line) => BROKEN.test(line));
      if (broken !== undefined && !CRASH.test(broken)) return "invariant";
      if (broken !== undefined) return differs ? "trace" : "crashed";
      differs ||= actual !== expected;
    }
  } catch {
    // The simulation did not reach a stable state, or a command had no target.
    return differs ? "trace" : "crashed";
  }
  return differs ? "trace" : "survived";
}

export interface SeedTally {
  readonly ran: number;
  /** The seeds that violated an invariant. */
  readonly killing: readonly number[];
}

/** Runs `count` simulator seeds, starting at 1, for at most `forMs`. */
export function seedTally(count: number, forMs: number): SeedTally {
  const until = performance.now() + forMs;
  const killing: number[] = [];
  let ran = 0;
  while (ran < count && performance.now() < until) if (breaksInvariant(++ran)) killing.push(ran);
  return { ran, killing };
}

function breaksInvariant(seed: number): boolean {
  try {
    const { violation } = runSeed(seed);
    return violation !== null && !CRASH.test(`${violation.invariant}: ${violation.what}`);
  } catch {
    // A crash does not count as a kill.
    return false;
  }
}
