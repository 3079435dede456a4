/** Bundled with the mutated source, and run in a worker. */
import { BROKEN, replayBlocks } from "../../datadriven/replay.js";
import { runSeed } from "../running/run_seed.js";

/**
 * `invariant`: a checker or an assertion of the core failed. `trace`: other events or fields than the script expects.
 * Only these two kill a mutant.
 */
export type Result = "invariant" | "trace" | "survived" | "crashed" | "hung";

/** An exception that is no assertion of the core, or a run that does not end. */
const CRASH = /\b(step_failed|mailbox_full|bounds): /;

/** What happens after a crash does not count. */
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
    // The world never came to rest, or a command had nothing to act on.
    return differs ? "trace" : "crashed";
  }
  return differs ? "trace" : "survived";
}

export interface SeedTally {
  readonly ran: number;
  /** The seeds that broke an invariant. */
  readonly killing: readonly number[];
}

/** Runs `count` seeds of the simulator from 1 on, for `forMs` at most. */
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
    // A crash kills no mutant.
    return false;
  }
}
