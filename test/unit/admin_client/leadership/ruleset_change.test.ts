import { expect, test } from "vitest";
import { olderLeaderRefusal } from "../../../../src/admin_client/leadership/ruleset_change.js";

test("an invalid node name reported by a 0.1.0 leader becomes invalid_ruleset", () => {
  expect(
    olderLeaderRefusal({ ok: false, reason: 'malformed ChangeCohort: join[0] is no node id: "DB4"' }),
  ).toMatchObject({
    code: "invalid_ruleset",
    reason: expect.stringContaining("DB4"),
    missing: [],
  });
  expect(olderLeaderRefusal({ ok: false, reason: "no answer within the deadline" })).toBeNull();
});

test("a leader that does not implement the RPC is detected regardless of the message", () => {
  expect(olderLeaderRefusal({ ok: false, reason: "any text", unimplemented: true })?.code).toBe("earlier_version");
});
