import { expect, it, test } from "vitest";
import { tellOfUnlogged, underWay } from "../../../src/admin/leadership/handover.js";
import { statusOf } from "../../cli/statuses.js";

test("a switchover completes when the ruleset is decided and all previously healthy nodes are back", () => {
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

/** @module-tag wording */

it("warns about unlogged tables on the old leader only if they contain rows", () => {
  const said: string[] = [];
  const context = { stderr: { write: (text: string) => said.push(text) } } as never;
  const status = (tables: number | null) => ({ leader: "n1", nodes: [{ id: "n1", unlogged_tables: tables }] }) as never;
  for (const tables of [null, 0, 1, 7]) tellOfUnlogged(context, status(tables));
  expect(said).toEqual([
    "n1 has 1 unlogged table with rows, which will be gone: no other node has them\n",
    "n1 has 7 unlogged tables with rows, which will be gone: no other node has them\n",
  ]);
});
