/** Bundled with the mutated source, and run in a worker. */
import { BROKEN } from "../../traces/invariants.js";
import { replayBlocks } from "../../traces/replay.js";
import { runSeed } from "../running/run_seed.js";
import { drawCopies } from "../schedule/moves.js";
import type { Result } from "./expected_kills.js";

export interface ScriptResult {
  readonly result: Result;
  /** The cluster-wide check that failed first, such as `I1`. */
  readonly violated?: string;
  /** The number of writes that the trace shows as acknowledged before that. */
  readonly acknowledged?: number;
}

/** The simulator reports the core's assertions as violations of `core`. */
const CLUSTER_WIDE = /VIOLATION (?:in draw \d+: )?(?!core:)([\w-]+): /;
const ACKNOWLEDGEMENT = /^\w+ acknowledges /;
/** Matches an exception other than an assertion in the core, or a run that does not terminate. */
const CRASH = /\b(step_failed|mailbox_full|bounds): /;

/** Differences after a crash are ignored. */
export function scriptResult(text: string): ScriptResult {
  let differs = false;
  let acknowledged = 0;
  try {
    for (const { expected, actual } of replayBlocks(text)) {
      for (const line of actual.split("\n")) {
        if (ACKNOWLEDGEMENT.test(line)) acknowledged++;
        if (!BROKEN.test(line)) continue;
        if (CRASH.test(line)) return { result: differs ? "trace" : "crashed" };
        const violated = CLUSTER_WIDE.exec(line)?.[1];
        return violated === undefined ? { result: "assertion" } : { result: "invariant", violated, acknowledged };
      }
      differs ||= actual !== expected;
    }
  } catch {
    // The simulation did not reach a stable state, or a command had no target.
    return { result: differs ? "trace" : "crashed" };
  }
  return { result: differs ? "trace" : "survived" };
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

/** The invariant that the first failing run with copied nodes violates, among `count` seeds; null if none fails. */
export function violatedByCopies(count: number): string | null {
  for (let seed = 1; seed <= count; seed++) {
    const { violation } = runSeed(seed, drawCopies(seed));
    if (violation !== null) return violation.invariant;
  }
  return null;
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
