import { describe, expect, test } from "vitest";
import { ALL_SCENARIOS, QUICK } from "./all_scenarios.js";
import { readOptions } from "./options.js";
import { planYear } from "./schedule.js";

const describePlan = (seed: number, scenarios = ALL_SCENARIOS) =>
  planYear(scenarios, seed).map(({ scenario, fault, rng }) => `${scenario.name}, ${fault}, ${rng.next()}`);

describe("the plan of a year", () => {
  test("contains every scenario once, in an order determined by the seed", () => {
    expect(planYear(ALL_SCENARIOS, 1).map(({ scenario }) => scenario.name)).toHaveLength(
      new Set(ALL_SCENARIOS.map(({ name }) => name)).size,
    );
    expect(describePlan(1)).toEqual(describePlan(1));
    expect(describePlan(1)).not.toEqual(describePlan(2));
  });

  test("keeps the order, faults and random values of the remaining scenarios when some are omitted", () => {
    const some = ALL_SCENARIOS.filter((_, index) => index % 2 === 0);
    const names = new Set(some.map(({ name }) => name));
    expect(describePlan(7, some)).toEqual(describePlan(7).filter((line) => names.has(line.split(",")[0] ?? "")));
  });
});

describe("the options of a year", () => {
  test("select scenarios by name, and reject invalid values", () => {
    const chosen = (...args: string[]) => readOptions(args, ALL_SCENARIOS, QUICK).scenarios.map(({ name }) => name);
    expect(chosen()).toHaveLength(ALL_SCENARIOS.length);
    expect(new Set(chosen("--quick"))).toEqual(QUICK);
    expect(chosen("--only", "upgrade")).toEqual(["upgrade"]);
    expect(() => chosen("--only", "upgrade,nothing")).toThrow("unknown scenario nothing; --list prints all scenarios");
    expect(() => chosen("--seed", "x")).toThrow("--seed x is not a non-negative integer");
  });
});
