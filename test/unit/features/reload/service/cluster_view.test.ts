import { expect, test } from "vitest";
import { isHealthyForRestart } from "../../../../../src/features/reload/service/cluster_view.js";
import { statusOf } from "../../../cli/statuses.js";

test.for([
  [[], true],
  [["commit_guard_inactive"], true],
  [["commit_guard_inactive", "commit_guard_missing"], true],
  // The running server has the guard, and a restart would end that protection.
  [["commit_guard_missing"], false],
  [["commit_guard_inactive", "cannot_flush"], false],
] as const)("an automatic restart with the problems %j is allowed: %s", ([codes, isAllowed]) => {
  const status = statusOf();
  const nodes = status.nodes.map((node) => ({ ...node, troubles: codes.map((code) => ({ code })) }));
  expect(isHealthyForRestart({ ...status, nodes })).toBe(isAllowed);
});
