import { expect, test } from "vitest";
import { refusedByEarlier } from "../../../src/admin/ruleset/change.js";

test("a leader of an earlier version refuses the name, and not the order", () => {
  expect(refusedByEarlier({ ok: false, reason: 'malformed ChangeCohort: join[0] is no node id: "DB4"' })).toMatchObject(
    {
      code: "invalid_ruleset",
      reason: expect.stringContaining("DB4"),
      missing: [],
    },
  );
  expect(refusedByEarlier({ ok: false, reason: "no answer within the deadline" })).toBeNull();
});

test("a leader that does not implement the RPC is recognized whatever the message is", () => {
  expect(refusedByEarlier({ ok: false, reason: "any text", unimplemented: true })?.code).toBe("earlier_version");
});
