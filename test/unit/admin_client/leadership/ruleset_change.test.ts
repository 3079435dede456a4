import { expect, test } from "vitest";
import { changeProgress } from "../../../../src/admin_client/leadership/ruleset_change.js";
import { type NodeJson, statusOf } from "../../cli/statuses.js";

const WAITING = { stage: "waiting", number: null, cause: "", cohort: ["n1", "n2", "n3"], waits_for: "REASON" };

function progressOf(n3: Partial<NodeJson>, n2: Partial<NodeJson> = {}, joining: string | null = "n3") {
  const { ruleset } = statusOf();
  const change = { change: WAITING, ruleset: ruleset && { ...ruleset, cohort: ["n1", "n2"] } };
  return changeProgress(statusOf(change, { n2, n3 }), joining);
}

function cloning(more: object = {}): Partial<NodeJson> {
  const amounts = { bytes: 10 * 2 ** 20, total_bytes: 30 * 2 ** 20, bytes_per_s: null, left_ms: null };
  const work = { source: "n1", attempt: 1, reason: "no data", phase: "copying", ...amounts, ...more };
  return { streaming: false, rejoin: { term: 3, method: "clone", ms: 0, percent: 33, work } };
}

test("a join shows the progress of its node instead of the leader's reason", { tags: ["wording"] }, () => {
  const nodes = [
    { reachable: false },
    cloning({ phase: "waiting_for_checkpoint", attempt: 2 }),
    cloning(),
    { streaming: false, why_not: "WHY" },
    { lag_bytes: 20 * 2 ** 20 },
  ];
  expect(nodes.map((node) => progressOf(node).line)).toEqual([
    "waiting for the sidecar of n3 to respond",
    "cloning n3: waiting for checkpoint, attempt 2",
    "cloning n3: 10 MB of 30 MB",
    "waiting for n3 to start streaming: WHY",
    "n3 is catching up: 20 MB behind",
  ]);
});

test("the leader's reason is shown if the joining node does not explain the wait", () => {
  const waits = [progressOf({}), progressOf(cloning(), { reachable: false }), progressOf(cloning(), {}, null)];
  for (const { line } of waits) expect(line).toContain("REASON");
});

test("a clone prints one line per percent", () => {
  const { step } = progressOf(cloning());
  expect([step, progressOf(cloning({ left_ms: 5000 })).step]).toEqual([expect.any(String), step]);
});
