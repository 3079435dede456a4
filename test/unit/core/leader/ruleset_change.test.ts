import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { buildTargetRuleset } from "../../../../src/core/leader/change/target_ruleset.js";
import { enforcementFor } from "../../../../src/core/quorum/enforcement.js";
import { quorumLsn } from "../../../../src/core/quorum/policy.js";
import type { LiveIncarnations } from "../../../../src/core/ruleset/members.js";
import { followersOf, withLiveIncarnations } from "../../../../src/core/ruleset/members.js";
import { allowsLeader, type Policy } from "../../../../src/core/ruleset/policy.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { sameRuleset } from "../../../../src/core/ruleset/ruleset.js";
import type { RequestedRuleset } from "../../../../src/core/state/change.js";
import { LSN_ZERO } from "../../../../src/core/wal/lsn.js";
import { satisfiesPolicy } from "../policy_oracle.js";
import { anyRuleset, everySubset, member } from "../rulesets.js";

/** Rulesets in which some members have another incarnation: the same name, but a different node. */
const wipedSome = fc.tuple(anyRuleset, fc.nat(63)).map(
  ([ruleset, wiped]): Ruleset => ({
    ...ruleset,
    members: ruleset.members.map((m) =>
      (wiped >> Number(m.id.slice(1))) & 1 ? { ...m, incarnation: `${m.id}-b` } : m,
    ),
  }),
);
const several = fc.array(wipedSome, { minLength: 1, maxLength: 3 });
const anyIncarnations = fc
  .nat(127)
  .map(
    (mask): LiveIncarnations =>
      Object.fromEntries(Array.from({ length: 7 }, (_, i) => [`n${i}`, `n${i}-${(mask >> i) & 1 ? "b" : "a"}`])),
  );

/** Oracle: whether these nodes satisfy the ruleset for this leader. A node is identified by name and incarnation. */
function holds(ruleset: Ruleset, leader: string, nodes: readonly string[]): boolean {
  const node = (m: { id: string; incarnation: string }) => `${m.id} ${m.incarnation}`;
  const leads = ruleset.members.some((m) => m.eligible && node(m) === leader);
  const counting = ruleset.members.filter((m) => nodes.includes(node(m)) && (leads || node(m) !== leader));
  const may = ruleset.members.filter((m) => m.eligible && counting.includes(m) && (!leads || node(m) === leader));
  return may.some((m) => satisfiesPolicy(ruleset.policy, m, counting, ruleset.members));
}

describe("rulesets that contain two incarnations of a node", () => {
  it("never count an ack for the other incarnation: a released commit satisfies every ruleset", async () => {
    let some = 0;
    await fc.assert(
      fc.property(several, fc.nat(6), anyIncarnations, (rulesets, n, liveIncarnations) => {
        const leader = `n${n}`;
        const compiled = enforcementFor(rulesets, leader, liveIncarnations);
        if (!compiled.ok) return;
        some++;
        const { followers, need } = compiled.rule;
        expect(followers.every((id) => /^n\d(\/own)?$/.test(id))).toBe(true);
        for (const set of everySubset(followers).filter((s) => s.length === need)) {
          const nodes = [leader, ...set].map((id) => `${id} ${liveIncarnations[id]}`);
          for (const ruleset of rulesets)
            expect(holds(ruleset, `${leader} ${liveIncarnations[leader]}`, nodes)).toBe(true);
        }
      }),
      { numRuns: 500 },
    );
    expect(some).toBeGreaterThan(50);
  });

  it("have a setting if all live incarnations together satisfy them and the leader alone does not", async () => {
    await fc.assert(
      fc.property(several, fc.nat(6), anyIncarnations, (rulesets, n, liveIncarnations) => {
        const leader = `n${n}`;
        const all = [leader, ...followersOf(rulesets, leader)].map((id) => `${id} ${liveIncarnations[id]}`);
        const satisfied = rulesets.every((r) => holds(r, `${leader} ${liveIncarnations[leader]}`, all));
        const alone = rulesets.every((r) =>
          holds(r, `${leader} ${liveIncarnations[leader]}`, [`${leader} ${liveIncarnations[leader]}`]),
        );
        if (!alone) expect(enforcementFor(rulesets, leader, liveIncarnations).ok).toBe(satisfied);
      }),
      { numRuns: 300 },
    );
  });

  it("the quorum LSN is the highest that a satisfying set has flushed", async () => {
    const lsns = fc.array(fc.bigInt(1n, 9n), { minLength: 7, maxLength: 7 });
    await fc.assert(
      fc.property(several, fc.nat(6), anyIncarnations, lsns, (rulesets, n, liveIncarnations, flushed) => {
        const leader = `n${n}`;
        const at = new Map(flushed.map((lsn, i) => [`n${i}`, lsn]));
        const durable = [...new Set(flushed)].filter((lsn) => {
          const nodes = [...at].filter(([, l]) => l >= lsn).map(([id]) => `${id} ${liveIncarnations[id]}`);
          return rulesets.every((r) => holds(r, `${leader} ${liveIncarnations[leader]}`, nodes));
        });
        const expected = durable.reduce((a, b) => (a > b ? a : b), LSN_ZERO);
        expect(quorumLsn(rulesets, leader, at, liveIncarnations)).toBe(expected);
      }),
      { numRuns: 500 },
    );
  });

  it("are resolved idempotently, and are unchanged if each name has one incarnation", async () => {
    await fc.assert(
      fc.property(several, anyIncarnations, (rulesets, liveIncarnations) => {
        const once = withLiveIncarnations(rulesets, liveIncarnations);
        expect(withLiveIncarnations(once, liveIncarnations)).toEqual(once);
        const plain = rulesets.map((r) => ({ ...r, members: r.members.map((m) => member(m.id, m.eligible)) }));
        expect(withLiveIncarnations(plain)).toEqual(plain);
      }),
    );
  });
});

const policies: fc.Arbitrary<Policy | null> = fc.oneof(
  fc.constant(null),
  fc.constant("majority" as const),
  fc.integer({ min: -1, max: 6 }).map((copies) => ({ at_least: copies }) as const),
);
const anyRequestedMember = fc.record({
  id: fc.nat(6).map((n) => `n${n}`),
  readmit: fc.boolean(),
  labels: fc.constantFrom(null, { zone: "a" }),
  eligible: fc.constantFrom(null, true, false),
  priority: fc.constant(null),
});
const UNCHANGED = { readmit: false, labels: null, eligible: null, priority: null };
const request = fc.record({
  policy: policies,
  targetMembers: fc.option(fc.array(anyRequestedMember, { maxLength: 11 })),
});
/** n5 and n6 are unreachable; n1 was wiped. */
const reportedIncarnation = (id: string) => (id === "n5" || id === "n6" ? undefined : id === "n1" ? "n1-b" : `${id}-a`);

describe("the ruleset that an operator requests", () => {
  it("lets each eligible member lead, or is rejected with a reason and a hint", async () => {
    const outcomes = new Set<string>();
    await fc.assert(
      fc.property(anyRuleset, request, (current, change) => {
        const wanted = buildTargetRuleset(current, change, reportedIncarnation);
        if (!wanted.ok) {
          outcomes.add(wanted.refusal.code);
          expect(wanted.refusal.reason).not.toBe("");
          expect(wanted.refusal.nextStep).not.toBe("");
          return;
        }
        outcomes.add("ok");
        const { ruleset } = wanted;
        if (sameRuleset(ruleset, current)) return;
        const { targetMembers: members } = change;
        const leaders = ruleset.members.filter((m) => m.eligible && allowsLeader(ruleset.policy, m.id));
        for (const m of leaders) expect(enforcementFor([ruleset], m.id).ok).toBe(true);
        expect(leaders).not.toEqual([]);
        const ids = ruleset.members.map((m) => m.id);
        expect(ids).toEqual([...new Set(ids)].sort());
        for (const m of ruleset.members) {
          const old = current.members.find((o) => o.id === m.id);
          const requestedMember = members?.find(({ id }) => id === m.id);
          expect(m.incarnation).toBe(
            requestedMember?.readmit === true
              ? reportedIncarnation(m.id)
              : (old?.incarnation ?? reportedIncarnation(m.id)),
          );
        }
      }),
      { numRuns: 3000 },
    );
    expect([...outcomes].sort()).toEqual(["invalid_ruleset", "member_unknown", "not_enforceable", "ok"]);
  });

  it("keeps the policy, labels, eligibility and incarnations that the request omits", async () => {
    await fc.assert(
      fc.property(anyRuleset, (current) => {
        const nothing: Pick<RequestedRuleset, "policy" | "targetMembers"> = { policy: null, targetMembers: null };
        expect(buildTargetRuleset(current, nothing, reportedIncarnation)).toEqual({ ok: true, ruleset: current });
        const same = current.members.map(({ id }) => ({ ...UNCHANGED, id }));
        expect(buildTargetRuleset(current, { policy: null, targetMembers: same.reverse() }, () => undefined)).toEqual({
          ok: true,
          ruleset: current,
        });
      }),
    );
  });

  it("is retried only for transient blockers", () => {
    const current: Ruleset = { policy: "majority", members: [member("n1"), member("n2"), member("n3")] };
    const members = (...ids: string[]) => ids.map((id) => ({ ...UNCHANGED, id }));
    const requestChange = (change: Partial<Pick<RequestedRuleset, "policy" | "targetMembers">>) =>
      buildTargetRuleset(current, { policy: null, targetMembers: null, ...change }, reportedIncarnation);
    expect(requestChange({ targetMembers: members("n1", "n2", "n6") })).toMatchObject({
      ok: false,
      isTransient: true,
      refusal: { code: "member_unknown", missing: ["n6"] },
    });
    for (const [change, code] of [
      [{ targetMembers: members("n1", "n1") }, "invalid_ruleset"],
      [{ targetMembers: [] }, "invalid_ruleset"],
      [{ policy: { at_least: 4 } }, "invalid_ruleset"],
      [{ policy: { at_least: 1 } }, "not_enforceable"],
      [{ targetMembers: members("n2") }, "not_enforceable"],
    ] as const)
      expect(requestChange(change)).toMatchObject({ ok: false, isTransient: false, refusal: { code } });
  });
});
