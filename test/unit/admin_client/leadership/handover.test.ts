import { expect, test } from "vitest";
import { describeUnsettled } from "../../../../src/admin_client/leadership/handover.js";
import { statusOf } from "../../cli/statuses.js";

test("a switchover completes when the ruleset is decided and all previously healthy nodes are back", () => {
  const changed = { before: statusOf(), leader: "n2", term: 4 };
  const newLeader = { leader: "n2", term: 4 };
  const undecided = { number: [4, 0] as [number, number], decided: false, policy: "majority" as const, cohort: ["n1"] };
  expect(describeUnsettled(changed, statusOf())).toContain("n2");
  expect(describeUnsettled(changed, statusOf({ ...newLeader, ruleset: undecided }))).not.toBeNull();
  expect(describeUnsettled(changed, statusOf(newLeader, { n1: { streaming: false } }))).toContain("n1");
  expect(describeUnsettled(changed, statusOf(newLeader))).toBeNull();
  expect(describeUnsettled(changed, statusOf({ leader: "n3", term: 5 }))).toMatch(/term 5, leader n3/);
  const withoutN3 = { ...changed, before: statusOf({}, { n3: { reachable: false } }) };
  expect(describeUnsettled(withoutN3, statusOf(newLeader, { n3: { reachable: false } }))).toBeNull();
});
