import { expect, it, test } from "vitest";
import { describeUnsettled, warnOfUnloggedTables } from "../../../src/admin/leadership/handover.js";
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

it("warns about unlogged tables on the old leader only if they contain rows", { tags: ["wording"] }, () => {
  const messages: string[] = [];
  const context = { stderr: { write: (text: string) => messages.push(text) } } as never;
  const status = (tables: number | null) => ({ leader: "n1", nodes: [{ id: "n1", unlogged_tables: tables }] }) as never;
  for (const tables of [null, 0, 1, 7]) warnOfUnloggedTables(context, status(tables));
  expect(messages).toEqual([
    "n1 has 1 unlogged table with rows that will be lost: unlogged tables are not replicated\n",
    "n1 has 7 unlogged tables with rows that will be lost: unlogged tables are not replicated\n",
  ]);
});
