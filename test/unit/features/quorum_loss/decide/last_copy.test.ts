import { describe, expect, test } from "vitest";
import type { RulesetRecord } from "../../../../../src/core/ruleset/ruleset.js";
import {
  archiveIntervalMs,
  bestCopy,
  relationOf,
  removalRecords,
} from "../../../../../src/features/quorum_loss/decide/last_copy.js";
import type { NodeReport } from "../../../../../src/features/quorum_loss/schema/last_copy.js";

/** Timeline 1, and each later one, ends at the next LSN of the list. */
function extent(...ends: bigint[]) {
  const timeline = BigInt(ends.length);
  const ancestors = ends.slice(0, -1).map((end, index) => ({ timeline: BigInt(index + 1), end }));
  return { history: { timeline, ancestors }, end: { timeline, lsn: ends.at(-1) ?? 0n } };
}

test.for([
  { other: [10n, 60n], relation: "ahead" },
  { other: [10n, 50n, 70n], relation: "ahead" },
  { other: [10n, 50n], relation: "covered" },
  { other: [9n], relation: "covered" },
  { other: [10n, 49n, 70n], relation: "diverged" },
  { other: [11n], relation: "diverged" },
  { other: [12n, 60n], relation: "diverged" },
])("a source whose timelines end at $other is $relation", ({ other, relation }) => {
  expect(relationOf(extent(10n, 50n), extent(...other))).toBe(relation);
});

test.for([
  [undefined, 135],
  ["3s", 102],
  ["10", 105],
  ["1min", 135],
  ["1h", 150],
  ["0", 150],
] as const)("with archive_timeout %s, a silent archive is watched for up to %i s", ([timeout, seconds]) => {
  expect(archiveIntervalMs(timeout === undefined ? {} : { archive_timeout: timeout })).toBe(seconds * 1000);
});

describe("the best copy", () => {
  const report = (node: string, timeline: number, day: number | null, more: Partial<NodeReport> = {}): NodeReport => ({
    kind: "report",
    node,
    is_witness: false,
    is_voter: false,
    is_removed: false,
    system_identifier: "1",
    is_intact: true,
    highest_term: timeline,
    members: [],
    obstacle: null,
    wal: {
      ancestors: [],
      end: { timeline, lsn: "0/10" },
      last_commit: day === null ? null : `2027-01-0${day}T00:00:00Z`,
    },
    ...more,
  });

  test.for([
    ["has later commits than a standby that was promoted by hand", report("other", 4, 1)],
    ["has the newer WAL if a commit time is unknown", report("other", 2, null)],
    ["is intact", report("other", 4, 3, { is_intact: false })],
    ["is not a witness", report("other", 4, 3, { is_witness: true })],
  ] as const)("%s", ([, other]) => {
    const best = report("best", 3, 2);
    expect([bestCopy([best, other]), bestCopy([other, best])]).toEqual([best, best]);
  });
});

describe("the record of the removal", () => {
  const member = (id: string, incarnation = "old") => ({ id, incarnation, labels: {}, eligible: true });
  const found: RulesetRecord[] = [
    {
      number: { term: 2n, subterm: 0 },
      state: "proposed",
      ruleset: { policy: "majority", members: [member("n1"), member("n2")] },
      writtenBy: "n1",
    },
  ];
  const survivor = { member: member("n2", "new"), knownMembers: [member("n3")], configured: ["n1", "n2"] };
  const { history } = extent(10n, 20n, 30n, 40n);

  test("lists all known members and the survivor's former incarnation, from the first timeline of its own", () => {
    expect(removalRecords(found, survivor, history)).toMatchObject([
      {
        number: { term: 3n },
        ruleset: { members: [survivor.member] },
        forceRemoved: ["n1", "n2", "n3"].map((id) => ({ id, incarnation: "old" })),
      },
    ]);
  });

  test("is written once", () => {
    expect(removalRecords([...found, ...removalRecords(found, survivor, history)], survivor, history)).toEqual([]);
  });
});
