import { expect, test } from "vitest";
import { refusedByEarlier } from "../../../src/admin/ruleset/change.js";

test("a leader of an earlier version refuses the name, and not the order", () => {
  expect(refusedByEarlier('malformed ChangeCohort: join[0] is no node id: "DB4"')).toMatchObject({
    code: "invalid_ruleset",
    reason: expect.stringContaining("DB4"),
    missing: [],
  });
  expect(refusedByEarlier("no answer within the deadline")).toBeNull();
});
