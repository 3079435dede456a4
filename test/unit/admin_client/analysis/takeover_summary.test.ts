import { expect, test } from "vitest";
import { describeSuccessors } from "../../../../src/admin_client/analysis/takeover_summary.js";
import { statusOf } from "../../cli/statuses.js";

test("an unreachable node is no successor, even while the leader still lists it as streaming", () => {
  const successors = (reachable: boolean) =>
    describeSuccessors(
      statusOf({}, { n2: { member: true, takeover: { state: "ready", risks: [] } }, n3: { member: true, reachable } }),
    );
  expect(successors(true)).toContain("n3");
  expect(successors(false)).toBe("n2");
});
