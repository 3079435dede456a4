import { describe, expect, it } from "vitest";
import { quorumLsn, satisfied } from "../../../../src/core/quorum/policy.js";
import { meetsCandidacy, missingFor, revokes, suffices } from "../../../../src/core/quorum/sufficiency.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import type { Lsn } from "../../../../src/core/wal/lsn.js";
import { byDepth } from "../../../support/depth.js";
import {
  bitsOf,
  everyMembership,
  everyPerLeader,
  everyPolicy,
  idsOf,
  memberNamed,
  ZONE_POLICIES,
} from "./memberships.js";
import { has, Oracle, subsets } from "./oracle.js";

const NODES_MAX = byDepth(5, 6);
const counting: Ruleset[] = everyMembership(NODES_MAX).flatMap((members) =>
  [...everyPolicy(members.length), ...ZONE_POLICIES].map((policy) => ({ policy, members })),
);
/** These policies ignore zones and name order. Either all members are eligible, or all but the last. */
const perLeader: Ruleset[] = Array.from({ length: NODES_MAX }, (_, i) => i + 1).flatMap((size) =>
  everyPerLeader(size).flatMap((policy) =>
    [size, size - 1].map((eligible) => ({
      policy,
      members: Array.from({ length: size }, (_, n) => memberNamed(`n${n}`, "a", n < eligible)),
    })),
  ),
);
const rulesets = [...counting, ...perLeader];

/** All members plus one other node, because the leader may not be a member. */
const nodesOf = (ruleset: Ruleset) => 2 ** (ruleset.members.length + 1) - 1;
const SETS = Array.from({ length: 2 ** (NODES_MAX + 1) }, (_, bits) => new Set(idsOf(bits)));
const setOf = (bits: number) => SETS[bits] ?? new Set<string>();

/** Defines a test that checks every ruleset, counts the comparisons and reports the first mismatch with the oracle. */
function itForEveryRuleset(what: string, check: (ruleset: Ruleset, oracle: Oracle) => number): void {
  it(what, () => {
    let compared = 0;
    for (const ruleset of rulesets) compared += check(ruleset, new Oracle(ruleset));
    expect(compared).toBeGreaterThan(rulesets.length);
    process.stdout.write(`exhaustive: ${rulesets.length} rulesets, ${compared} comparisons: ${what}\n`);
  }, 900_000);
}

function throwMismatch(ruleset: Ruleset, ...rest: unknown[]): never {
  throw new Error(
    `differs from the oracle: ${JSON.stringify(ruleset)} ${rest.map((r) => JSON.stringify(r)).join(" ")}`,
  );
}

describe(`every policy for every membership of up to ${NODES_MAX} nodes in up to three zones`, () => {
  itForEveryRuleset(
    "a set satisfies a leader's policy if and only if it contains a quorum, and so does every superset",
    (ruleset, oracle) => {
      let compared = 0;
      for (let leader = 0; leader <= ruleset.members.length; leader++) {
        const holds = subsets(nodesOf(ruleset)).map((set) => oracle.holds(leader, set));
        for (const set of subsets(nodesOf(ruleset))) {
          if (satisfied(ruleset, `n${leader}`, setOf(set)) !== holds[set]) throwMismatch(ruleset, leader, idsOf(set));
          for (let more = 0; more <= ruleset.members.length; more++)
            if (holds[set] && !holds[set | (1 << more)]) throwMismatch(ruleset, leader, idsOf(set), "and", more);
          compared++;
        }
      }
      return compared;
    },
  );

  itForEveryRuleset(
    "revocation and candidacy match the oracle for member and non-member candidates",
    (ruleset, oracle) => {
      let compared = 0;
      for (const recruited of subsets(nodesOf(ruleset))) {
        const revoked = oracle.revokes(recruited);
        if (revokes(ruleset, setOf(recruited)) !== revoked) throwMismatch(ruleset, "revokes", idsOf(recruited));
        for (let candidate = 0; candidate <= ruleset.members.length; candidate++) {
          const carried = oracle.carries(recruited, candidate);
          const answer = [
            meetsCandidacy(ruleset, setOf(recruited), `n${candidate}`),
            suffices([ruleset], setOf(recruited), `n${candidate}`),
          ];
          if (answer[0] !== carried || answer[1] !== (carried && revoked))
            throwMismatch(ruleset, idsOf(recruited), candidate);
          compared++;
        }
      }
      return compared;
    },
  );

  itForEveryRuleset(
    "any two sufficient recruitments intersect, and a revoking recruitment intersects every quorum",
    (ruleset) => {
      const members = subsets(2 ** ruleset.members.length - 1);
      const candidates = ruleset.members.filter((m) => m.eligible).map((m) => m.id);
      const sufficient = members.filter((set) => candidates.some((c) => suffices([ruleset], setOf(set), c)));
      const revoking = members.filter((set) => revokes(ruleset, setOf(set)));
      // Include the quorums of a non-member, because the leader may have been removed.
      const leaders = [...ruleset.members.map((m) => m.id), `n${ruleset.members.length}`];
      const quorums = members.filter((set) => leaders.some((l) => satisfied(ruleset, l, setOf(set))));
      for (const one of sufficient)
        for (const other of sufficient) if ((one & other) === 0) throwMismatch(ruleset, idsOf(one), idsOf(other));
      for (const set of revoking)
        for (const quorum of quorums)
          if ((set & quorum) === 0) throwMismatch(ruleset, idsOf(set), "misses", idsOf(quorum));
      return sufficient.length ** 2 + revoking.length * quorums.length;
    },
  );

  itForEveryRuleset("the missing sets are exactly the smallest additions that allow a promotion", (ruleset, oracle) => {
    let compared = 0;
    for (const recruited of subsets(oracle.members)) {
      const additions = subsets(oracle.members & ~recruited).filter((extra) =>
        idsOf(oracle.members).some((_, c) => oracle.suffices(recruited | extra, c)),
      );
      const smallest = Math.min(...additions.map((extra) => idsOf(extra).length));
      const expected = additions.filter((extra) => idsOf(extra).length === smallest);
      const missing = missingFor([ruleset], setOf(recruited)).map(bitsOf);
      if ([...missing].sort().join() !== [...expected].sort().join())
        throwMismatch(ruleset, idsOf(recruited), missing, expected);
      compared += 1 + expected.length;
    }
    return compared;
  });

  itForEveryRuleset("the quorum LSN is the highest LSN that a quorum has flushed", (ruleset, oracle) => {
    // Zones are covered above, so one zone is enough here.
    if (ruleset.members.some((m) => m.labels.zone !== "a")) return 0;
    const size = ruleset.members.length;
    const levels = size < NODES_MAX ? 4 : 3;
    let compared = 0;
    for (let leader = 0; leader <= size; leader++) {
      const nodeCount = leader === size ? size + 1 : size;
      for (let code = 0; code < levels ** nodeCount; code++) {
        const flushed = new Map<string, Lsn>();
        for (let i = 0; i < nodeCount; i++) {
          const level = Math.floor(code / levels ** i) % levels;
          if (level > 0) flushed.set(`n${i}`, BigInt(level));
        }
        let highest = 0n;
        for (const lsn of flushed.values()) {
          const having = bitsOf([...flushed].filter(([, at]) => at >= lsn).map(([id]) => id));
          if (lsn > highest && oracle.holds(leader, having)) highest = lsn;
        }
        if (quorumLsn([ruleset], `n${leader}`, flushed) !== highest)
          throwMismatch(ruleset, leader, [...flushed.keys()], code);
        compared++;
      }
    }
    return compared;
  });
});

it("the generated memberships cover all sizes, one to three zones, and ineligible members", () => {
  const memberships = everyMembership(NODES_MAX);
  const shapes = new Set(memberships.map((c) => `${c.length}/${new Set(c.map((m) => m.labels.zone)).size}`));
  expect(shapes).toEqual(
    new Set(
      Array.from({ length: NODES_MAX }, (_, i) => i + 1).flatMap((n) =>
        [1, 2, 3].filter((z) => z <= n).map((z) => `${n}/${z}`),
      ),
    ),
  );
  expect(memberships.some((c) => c.every((m) => !m.eligible))).toBe(true);
  expect(has(bitsOf(["n2"]), 2)).toBe(true);
});
