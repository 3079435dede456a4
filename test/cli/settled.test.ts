import { expect, test } from "vitest";
import { underWay } from "../../src/cli/settled.js";
import { statusOf } from "./statuses.js";

test("a switchover is over once the rules are decided, and every node serves that served before", () => {
  const changed = { before: statusOf(), leader: "n2", term: 4 };
  const led = { leader: "n2", term: 4 };
  const undecided = { number: [4, 0] as [number, number], decided: false, policy: "majority" as const, cohort: ["n1"] };
  expect(underWay(changed, statusOf())).toContain("n2");
  expect(underWay(changed, statusOf({ ...led, ruleset: undecided }))).not.toBeNull();
  expect(underWay(changed, statusOf(led, { n1: { streaming: false } }))).toContain("n1");
  expect(underWay(changed, statusOf(led))).toBeNull();
  expect(underWay(changed, statusOf({ leader: "n3", term: 5 }))).toMatch(/n3.*5/);
  const alone = { ...changed, before: statusOf({}, { n3: { reachable: false } }) };
  expect(underWay(alone, statusOf(led, { n3: { reachable: false } }))).toBeNull();
});
