import { describe, expect, it } from "vitest";
import { byDepth, sampled } from "../../depth.js";
import { BOUNDED, SCENARIOS } from "./scenarios.js";
import { search } from "./search.js";

const DEADLINE_MS = 300_000;
const SMALLEST = BOUNDED.filter(({ name }) => ["majority", "all", "grow"].includes(name));
const COMPLETE = byDepth(SMALLEST, BOUNDED);

describe("exhaustive search of a small cluster finds no invariant violation", () => {
  for (const scenario of COMPLETE)
    it(
      `${scenario.name}: ${scenario.description}`,
      () => {
        const now = () => performance.now();
        const result = search(scenario, { statesMax: 1_000_000, until: now() + DEADLINE_MS, now, progress: () => {} });
        process.stdout.write(
          `exhaustive: ${scenario.name}: ${result.states} states, ${result.transitions} transitions\n`,
        );
        expect(result.violation).toBeNull();
        expect(result.complete).toBe(true);
        // A search that reached no leader and no commit would prove nothing.
        expect(result.reached).toEqual(["acknowledged 3", "established 3", "promoted 3"]);
      },
      DEADLINE_MS + 10_000,
    );
});

const LARGER = SCENARIOS.filter((scenario) => !COMPLETE.includes(scenario));
/** `npm run evidence` searches these scenarios further. */
const LARGE_STATES = byDepth(1_000, 500_000);

describe(`the first ${LARGE_STATES} states of the larger scenarios`, () => {
  for (const scenario of sampled(LARGER, 3))
    it(`${scenario.name}: ${scenario.description}`, () => {
      const bounds = { statesMax: LARGE_STATES, until: Number.POSITIVE_INFINITY, now: () => 0, progress: () => {} };
      const result = search(scenario, bounds);
      expect(result.violation).toBeNull();
      expect(result.states).toBeGreaterThanOrEqual(1_000);
    }, 900_000);
});
