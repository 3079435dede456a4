import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { CallsAtRest } from "../../src/core/state/calls_at_rest.js";
import type { State } from "../../src/core/state/state.js";
import { stepWith } from "../../src/core/step.js";
import type { Recorder } from "../../src/runtime/record.js";
import { byDepth } from "../depth.js";
import { runSeed } from "./running/run_seed.js";

const SEEDS = byDepth(8, 316);

test("a step that skips the calls at rest has the same result as one that makes all calls", () => {
  const seen = { steps: 0, quiet: 0, differing: [] as string[] };
  /** Repeats each step of a loop without anything that is cached from earlier steps. */
  const recorderOf = (initial: State): Recorder => {
    const { config } = initial;
    let before = initial;
    return {
      stepped(event, stamp, output, state) {
        // A copy of the configuration, because it is the key of the core's caches.
        const cold = stepWith(new CallsAtRest(), { ...before, config: { ...config } }, event, stamp);
        before = state;
        seen.steps++;
        if (output.after.length === 0 && output.persist === null) seen.quiet++;
        if (!isDeepStrictEqual({ state, output }, { ...cold, state: { ...cold.state, config } }))
          seen.differing.push(`${event.kind} at ${stamp.nowMs}`);
      },
      // The simulator reports a failed step as a violation.
      dropped() {},
      broke() {},
      persisted() {},
    };
  };
  for (let seed = 1; seed <= SEEDS; seed++) expect(runSeed(seed, { recorderOf }).violation).toBeNull();
  expect(seen.differing).toEqual([]);
  expect(seen.steps).toBeGreaterThan(500 * SEEDS);
  expect(seen.quiet).toBeGreaterThan(seen.steps / 2);
}, 1_200_000);
