import { expect, test } from "vitest";
import { type HeardNode, type LastLeaderFacts, whyNotLastLeader } from "../../../src/core/proposal/last_leader.js";
import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";

const ids = ["n1", "n2", "n3"];
const cohort = ids.map((id) => ({ id, incarnation: id, labels: {}, eligible: true }));

function record(policy: "majority" | "all", term = 4n): RulesetRecord {
  return { number: { term, subterm: 0 }, state: "proposed", ruleset: { policy, cohort }, writtenBy: "n1" };
}

const heard = (id: string, change: Partial<HeardNode> = {}): HeardNode => ({
  id,
  member: true,
  paused: true,
  promise: 4n,
  position: { timeline: 4n, lsn: 90n },
  ...change,
});

const FACTS: LastLeaderFacts = {
  self: "n1",
  promise: 4n,
  promotionStarted: 4n,
  position: { timeline: 4n, lsn: 100n },
  records: [record("majority")],
  heard: [heard("n2"), heard("n3")],
};

test.each<[string, string | null, Partial<LastLeaderFacts>]>([
  ["it led last, and the others have less", null, {}],
  ["one of three is silent", null, { heard: [heard("n3")] }],
  ["two of three are silent, and could have gone on", "silent", { heard: [] }],
  ["each commit needed all of them", null, { heard: [], records: [record("all")] }],
  ["the rules of before bind as well", "silent", { heard: [], records: [record("majority"), record("all", 5n)] }],
  ["a node that lost its data proves nothing", "silent", { heard: [heard("n2", { member: false })] }],
  ["another one has more", "has_more", { heard: [heard("n2", { position: { timeline: 4n, lsn: 101n } })] }],
  ["another one led later", "not_last_leader", { heard: [heard("n2", { promise: 5n })] }],
  ["it promised a later term itself", "not_last_leader", { promise: 5n }],
  ["it was a follower", "not_last_leader", { promotionStarted: 2n }],
  ["the others would elect", "not_paused", { heard: [heard("n2", { paused: false })] }],
  ["it knows no members", "no_rules", { records: [] }],
])("%s: %s", (_, code, change) => {
  expect(whyNotLastLeader({ ...FACTS, ...change })?.code ?? null).toBe(code);
});

test("a follower names the leader", () => {
  expect(whyNotLastLeader({ ...FACTS, self: "n2", promotionStarted: 2n })?.reason).toContain("n1");
});
