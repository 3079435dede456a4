import { describe, expect, it } from "vitest";
import { byDepth } from "../../support/depth.js";
import { outcomeOf } from "./report.js";
import { SCENARIOS } from "./scenarios.js";
import { search } from "./search.js";

const DEADLINE_MS = 300_000;
const SMALLEST = SCENARIOS.filter(({ name }) => ["majority", "all", "grow"].includes(name));

describe("exhaustive search of a small cluster finds no invariant violation", () => {
  for (const scenario of byDepth(SMALLEST, SCENARIOS))
    it(
      `${scenario.name}: ${scenario.description}`,
      () => {
        const result = search(scenario);
        process.stdout.write(
          `exhaustive: ${scenario.name}: ${result.states} states, ${result.transitions} transitions\n`,
        );
        expect(result.violation).toBeNull();
        expect(outcomeOf(result)).toBe("complete");
        // A search that reached no leader and no commit would prove nothing.
        expect(result.reached).toEqual(["acknowledged 3", "established 3", "promoted 3"]);
      },
      DEADLINE_MS,
    );
});

// Only these scenarios leave operations pending, so only they reach the effects that interrupt one.
it.each(SCENARIOS.filter(({ crashes }) => crashes > 0))("the first states of $name have no violation", (scenario) => {
  expect(search(scenario, 5_000).violation).toBeNull();
});

it.each(SMALLEST.slice(0, 1))("a search fails if it is incomplete or reaches no commit", (scenario) => {
  expect(outcomeOf(search(scenario, 10))).toBe("INCOMPLETE");
  expect(outcomeOf(search({ ...scenario, attempts: 0 }))).toBe("VACUOUS");
});
