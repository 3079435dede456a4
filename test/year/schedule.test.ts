import { describe, expect, test } from "vitest";
import { CALENDAR, QUICK } from "./calendar.js";
import { readOptions } from "./options.js";
import { planYear } from "./schedule.js";

const told = (seed: number, acts = CALENDAR) =>
  planYear(acts, seed).map(({ act, blow, rng }) => `${act.name}, ${blow}, ${rng.next()}`);

describe("the plan of a year", () => {
  test("contains every scenario once, in an order determined by the seed", () => {
    expect(planYear(CALENDAR, 1).map(({ act }) => act.name)).toHaveLength(
      new Set(CALENDAR.map(({ name }) => name)).size,
    );
    expect(told(1)).toEqual(told(1));
    expect(told(1)).not.toEqual(told(2));
  });

  test("keeps the order, faults and random values of the remaining scenarios when some are omitted", () => {
    const some = CALENDAR.filter((_, index) => index % 2 === 0);
    const names = new Set(some.map(({ name }) => name));
    expect(told(7, some)).toEqual(told(7).filter((line) => names.has(line.split(",")[0] ?? "")));
  });
});

describe("the options of a year", () => {
  test("select scenarios by name, and reject invalid values", () => {
    const chosen = (...args: string[]) => readOptions(args, CALENDAR, QUICK).acts.map(({ name }) => name);
    expect(chosen()).toHaveLength(CALENDAR.length);
    expect(new Set(chosen("--quick"))).toEqual(QUICK);
    expect(chosen("--only", "upgrade")).toEqual(["upgrade"]);
    expect(() => chosen("--only", "upgrade,nothing")).toThrow("unknown scenario nothing; --list prints all scenarios");
    expect(() => chosen("--seed", "x")).toThrow("--seed x is not a non-negative integer");
  });
});
