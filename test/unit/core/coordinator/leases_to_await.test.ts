import { expect, test } from "vitest";
import { leasesToAwait } from "../../../../src/core/coordinator/leases_to_await.js";
import type { RecruitReply, RemainingLease } from "../../../../src/core/messages/nodes.js";
import type { RulesetRecord } from "../../../../src/core/ruleset/ruleset.js";
import type { Recruiting } from "../../../../src/core/state/election.js";

const RULESET = { policy: "majority", members: [] } as const;
const NOW_MS = 1000;

/** Ruleset records as nodes report them. The first record counts as decided. */
const decidedUnder = (term: bigint, writtenBy: string): RulesetRecord[] => [
  { number: { term, subterm: 0 }, state: "proposed", ruleset: RULESET, writtenBy },
];

const answer = (
  leases: readonly RemainingLease[],
  rulesets: readonly RulesetRecord[],
  more: Partial<RecruitReply> = {},
) => ({ leases, rulesets, fencedUntil: 7n, ...more }) as unknown as RecruitReply;

const awaited = (answers: Readonly<Record<string, RecruitReply>>) =>
  leasesToAwait({ replies: answers, repliedMs: { n2: 900 } } as unknown as Recruiting, NOW_MS);

const leaseWithoutLeader = (term: bigint): RemainingLease => ({ leader: null, term, ms: 500 });

test("attributes a lease with an unknown leader to the last established leader", () => {
  expect(awaited({ n2: answer([leaseWithoutLeader(7n)], decidedUnder(7n, "n1")) })).toEqual([
    { leader: "n1", term: 7n, ms: 400 },
  ]);
  // n1 itself was recruited, so it has stopped replication.
  expect(awaited({ n1: answer([], decidedUnder(7n, "n1")), n2: answer([leaseWithoutLeader(7n)], []) })).toEqual([]);
});

test("ignores the lease once a leader of a later term was established", () => {
  expect(awaited({ n2: answer([leaseWithoutLeader(6n)], []), n3: answer([], decidedUnder(7n, "n1")) })).toEqual([]);
});

test("waits for the whole lease if no marker identifies the leader or the term is unknown", () => {
  expect(awaited({ n2: answer([leaseWithoutLeader(8n)], decidedUnder(7n, "n1")) })).toEqual([
    { leader: null, term: 8n, ms: 400 },
  ]);
  expect(awaited({ n2: answer([leaseWithoutLeader(0n)], decidedUnder(7n, "n1")) })).toEqual([
    { leader: null, term: 0n, ms: 400 },
  ]);
});

test("ignores a force-removal ruleset, which takes effect before its leader is established", () => {
  const rules = decidedUnder(8n, "n2").map((record) => ({
    ...record,
    forceRemoved: [{ id: "n1", incarnation: "n1-a" }],
  }));
  expect(awaited({ n2: answer([leaseWithoutLeader(7n)], rules) })).toEqual([{ leader: null, term: 7n, ms: 400 }]);
});

test("uses the longest lease of a leader, minus the time since the response", () => {
  const rules = decidedUnder(7n, "n1");
  const known = { leader: "n1", term: 7n, ms: 450 };
  expect(awaited({ n2: answer([leaseWithoutLeader(7n)], rules), n3: answer([known], rules) })).toEqual([known]);
});

test.for([
  ["the sidecar that led", {}, false],
  ["a copy or a new incarnation", { fencedUntil: 0n }, true],
  ["a snapshot from before that term", { fencedUntil: 6n }, true],
] as const)("a reply under the leader's name from %s", ([, reply, isAwaited]) => {
  const lease = { leader: "n1", term: 7n, ms: 450 };
  expect(awaited({ n1: answer([], [], reply), n3: answer([lease], []) })).toEqual(isAwaited ? [lease] : []);
});
