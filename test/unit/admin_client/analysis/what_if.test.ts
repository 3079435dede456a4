import { expect, test } from "vitest";
import { type NodeSelector, whatIf } from "../../../../src/admin_client/analysis/what_if.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { type NodeJson, statusOf } from "../../cli/statuses.js";

const IDS = ["n1", "n2", "n3", "n4", "n5"];
const ZONES = ["a", "a", "b", "b", "c"];

/**
 * Five nodes in three zones, led by n1. A commit needs acks from two zones. n3 has priority, and n5 is not eligible to
 * lead.
 */
function zonedStatus(
  change: Partial<StatusJson> = {},
  nodes: Readonly<Record<string, Partial<NodeJson>>> = {},
): StatusJson {
  const [sample] = statusOf().nodes;
  const members = IDS.map((id, i) => ({
    id,
    labels: { zone: ZONES[i] ?? "" },
    lead: id !== "n5",
    priority: id === "n3" ? 5 : 1,
  }));
  const ruleset = { number: [3, 0] as [number, number], decided: true, policy: { zones: 2 }, cohort: IDS, members };
  const all = IDS.map((id) => ({ ...(sample as NodeJson), id, streaming: id !== "n1", ...nodes[id] }));
  return statusOf({ ruleset, nodes: all, ...change });
}

const evaluate = (status: StatusJson, ...lost: NodeSelector[]) => {
  const result = whatIf(status, lost);
  return result.ok ? result.answer : result.reason;
};

test("losing a follower does not stop writes, and the next candidates are listed", () => {
  expect(evaluate(zonedStatus(), { node: "n2" })).toMatchObject({
    without: ["n2"],
    away: [],
    writes: "go_on",
    leader: "n1",
    electable: ["n3", "n4"],
  });
});

test("losing the leader elects the node with the highest priority, if no commit can be lost", () => {
  expect(evaluate(zonedStatus(), { node: "n1" })).toMatchObject({
    writes: "after_failover",
    leader: "n3",
    electable: ["n3", "n2", "n4"],
  });
  expect(evaluate(zonedStatus({ paused: true }), { node: "n1" })).toMatchObject({ writes: "stop", leader: null });
  // A whole zone may be lost: n1 and n2 alone never formed a quorum.
  expect(evaluate(zonedStatus(), { label: "zone", value: "a" })).toMatchObject({ without: ["n1", "n2"], leader: "n3" });
  // n1 may have committed with n3 or n4 alone, so no leader can be elected until one of them returns.
  expect(evaluate(zonedStatus(), { label: "zone", value: "b" }, { node: "n1" })).toMatchObject({
    writes: "stop",
  });
});

test("nodes that are already down count as lost and are listed", () => {
  expect(evaluate(zonedStatus({}, { n3: { reachable: false }, n5: { voter: false } }), { node: "n4" })).toMatchObject({
    away: ["n3", "n5"],
    writes: "stop",
  });
});

test("an unknown node or label is an error that lists the known ones", () => {
  expect(evaluate(zonedStatus(), { node: "n9" })).toMatch(/n9.*n1, n2, n3, n4, n5/);
  expect(evaluate(zonedStatus(), { label: "zone", value: "d" })).toMatch(/zone=d.*a, b, c/);
  expect(evaluate(zonedStatus(), { label: "rack", value: "1" })).toContain("rack=1");
  expect(whatIf(statusOf({ ruleset: null }), [{ node: "n1" }]).ok).toBe(false);
});

test("during a ruleset change, the previous rulesets also apply", () => {
  const status = zonedStatus();
  const { policy, cohort, members = [] } = status.ruleset ?? { policy: "majority", cohort: [] };
  const changing = { number: [3, 1] as [number, number], decided: false, policy: { at_least: 2 }, cohort, members };
  const others = ["n3", "n4", "n5"].map((node) => ({ node }));
  // The new ruleset needs two acks. The previous one needs two zones, and n1 and n2 are in the same zone.
  expect(evaluate(zonedStatus({ ruleset: changing }), ...others)).toMatchObject({ writes: "go_on" });
  expect(
    evaluate(zonedStatus({ ruleset: { ...changing, also: [{ policy, cohort, members }] } }), ...others),
  ).toMatchObject({
    writes: "stop",
  });
});

test("the summary names the lost nodes and the outcome", { tags: ["wording"] }, () => {
  expect([
    evaluate(zonedStatus(), { node: "n2" }),
    evaluate(zonedStatus(), { node: "n1" }),
    evaluate(zonedStatus(), { label: "zone", value: "b" }, { node: "n1" }),
    evaluate(zonedStatus({}, { n3: { reachable: false }, n5: { voter: false } }), { node: "n4" }),
  ]).toMatchObject([
    { says: "without n2: writes continue with n1 as leader; if n1 also fails, n3 is elected" },
    { says: "without n1: n3 is elected and writes resume (other candidates: n2, n4)" },
    { says: "without n1 and n3 and n4: writes are blocked: no leader can be elected until n1 is available again" },
    { says: expect.stringMatching(/^without n4 \(n3 and n5 are already unavailable\): writes are blocked/) },
  ]);
});

test("a node that needs consent is no candidate", () => {
  const held = { takeover: { state: "unfit", risks: [], needs_consent: true as const } };
  expect(evaluate(zonedStatus({}, { n3: held }), { node: "n1" })).toMatchObject({
    leader: "n2",
    electable: ["n2", "n4"],
  });
  expect(evaluate(zonedStatus({}, { n2: held, n3: held, n4: held }), { node: "n1" })).toMatchObject({
    writes: "stop",
    electable: [],
  });
});
