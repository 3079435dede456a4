import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decide } from "../../../../src/core/proposal/decide.js";
import { enforcementFor } from "../../../../src/core/quorum/enforcement.js";
import { effectiveRulesetsOf } from "../../../../src/core/ruleset/effective_rulesets.js";
import type { InitialRuleset, Ruleset, RulesetRecord } from "../../../../src/core/ruleset/ruleset.js";
import { initialRulesetText } from "../../../../src/core/ruleset/ruleset.js";
import type { NodeReply } from "../../../../src/core/state/election.js";
import { comparePositions, isEmptyPosition, POSITION_EMPTY } from "../../../../src/core/wal/position.js";
import { anyRuleset, everySubset, ids, satisfiesRuleset } from "../rulesets.js";

const INITIAL: InitialRuleset = {
  policy: "majority",
  nodes: ["n0", "n1", "n2"].map((id) => ({ id, labels: {} })),
};
const byName = (a: string, b: string) => (a < b ? -1 : 1);

/** The WAL at each point of a small timeline tree. All nodes at one point have the same WAL. */
const timelineTree = fc
  .tuple(
    anyRuleset,
    fc.array(fc.tuple(anyRuleset, fc.boolean(), fc.boolean(), fc.nat(6)), { minLength: 1, maxLength: 3 }),
  )
  .map(([first, steps]) => {
    const record = (
      term: bigint,
      state: RulesetRecord["state"],
      ruleset: Ruleset | null,
      writer = 0,
    ): RulesetRecord => ({ number: { term, subterm: 0 }, state, ruleset, writtenBy: `n${writer}` });
    const trunk = [record(2n, "proposed", first)];
    const points = [{ position: { timeline: 2n, lsn: 10n }, rulesets: trunk }];
    steps.forEach(([ruleset, decided, onTop, writer], i) => {
      const base = onTop ? (points.at(-1)?.rulesets ?? trunk) : trunk;
      const term = BigInt(i + 3);
      const rulesets = [
        ...base,
        record(term, "proposed", ruleset, writer),
        ...(decided ? [record(term, "decided", null)] : []),
      ];
      points.push({ position: { timeline: term, lsn: 20n }, rulesets });
    });
    return points;
  });

const answersOver = timelineTree.chain((points) =>
  fc
    .uniqueArray(
      fc.record({
        n: fc.nat(6),
        // 0 stands for an empty node.
        at: fc.nat(points.length),
        wiped: fc.integer({ min: 0, max: 9 }).map((x) => x === 0),
        voter: fc.integer({ min: 0, max: 9 }).map((x) => x > 0),
      }),
      { selector: (a) => a.n, minLength: 1, maxLength: 7 },
    )
    .map((nodes): NodeReply[] =>
      nodes.map(({ n, at, wiped, voter }) => {
        const point = points[at - 1];
        return {
          id: `n${n}`,
          incarnation: wiped ? `n${n}-b` : `n${n}-a`,
          position: point?.position ?? POSITION_EMPTY,
          rulesets: point?.rulesets ?? [],
          voter,
          systemIdentifier: point === undefined ? null : "s",
          initial: initialRulesetText(INITIAL),
          unknownNode: false,
        };
      }),
    ),
);

/**
 * The nodes that a set of responses allows to be promoted at its highest position, directly or after a catch-up. A
 * literal implementation of design/elections.md#sufficient-recruitments.
 */
function candidatesOf(set: readonly NodeReply[], voidChange: boolean): string[] {
  const newest = [...set].sort((a, b) => comparePositions(b.position, a.position))[0];
  const matches =
    newest === undefined || isEmptyPosition(newest.position) ? undefined : effectiveRulesetsOf(newest.rulesets);
  if (newest === undefined || matches === undefined) return [];
  if (voidChange && !provenVoid(newest.rulesets, set)) return [];
  const rules = voidChange ? { newest: matches.decided, effectiveRulesets: [matches.decided] } : matches;
  return set
    .filter((a) => !isEmptyPosition(a.position))
    .filter((a) => rules.newest.members.some((m) => m.id === a.id && m.incarnation === a.incarnation && m.eligible))
    .filter((a) => enforcementFor(rules.effectiveRulesets, a.id).ok)
    .map((a) => a.id)
    .filter((candidate) =>
      rules.effectiveRulesets.every((ruleset) => {
        const known = set
          .filter((a) => ruleset.members.some((m) => m.id === a.id && m.incarnation === a.incarnation))
          .map((a) => a.id);
        const left = ids(ruleset).filter((id) => !known.includes(id));
        const rogue = ruleset.members.some(
          (m) => m.eligible && left.includes(m.id) && satisfiesRuleset(ruleset, m.id, left),
        );
        const member = ids(ruleset).includes(candidate);
        return (
          !rogue &&
          (!member || known.includes(candidate)) &&
          satisfiesRuleset(ruleset, candidate, [...known, candidate])
        );
      }),
    );
}

/**
 * Whether each writer of an undecided ruleset has responded and has no marker in its own WAL
 * (design/membership.md#voiding-a-change).
 */
function provenVoid(log: readonly RulesetRecord[], set: readonly NodeReply[]): boolean {
  const text = (r: Ruleset | null) => JSON.stringify(r);
  const marked = (records: readonly RulesetRecord[]) => {
    const last = records.findLastIndex((r) => r.state === "decided");
    const term = records[last]?.number.term;
    return Math.max(
      0,
      records.findIndex((r) => r.state === "proposed" && r.number.term === term),
    );
  };
  const at = marked(log);
  const decided = log[at]?.ruleset ?? null;
  const open = log.slice(at + 1).filter((r) => r.state === "proposed" && text(r.ruleset) !== text(decided));
  const named = [decided, ...open.map((r) => r.ruleset)].flatMap((r) => r?.members ?? []);
  return (
    open.length > 0 &&
    open.every((p) =>
      set.some(
        (a) =>
          a.id === p.writtenBy &&
          named.some((m) => m.id === a.id && m.incarnation === a.incarnation) &&
          a.rulesets
            .slice(marked(a.rulesets) + 1)
            .some((r) => r.state === "proposed" && r.number.term === p.number.term),
      ),
    )
  );
}

describe("decide", () => {
  it("finds a leader if and only if some subset of the responses allows one, and proposes accordingly", async () => {
    let matches = 0;
    let none = 0;
    let caughtUp = 0;
    let voided = 0;
    await fc.assert(
      fc.property(answersOver, (answers) => {
        const voters = answers.filter((a) => a.voter);
        if (voters.every((a) => isEmptyPosition(a.position))) return;
        const sets = everySubset(voters).filter((set) => [false, true].some((v) => candidatesOf(set, v).length > 0));
        const decision = decide(answers, INITIAL, byName);
        expect(decision.ok).toBe(sets.length > 0);
        if (!decision.ok) {
          none++;
          expect(decision.blocked.reason).not.toBe("");
          expect(decision.blocked.nextStep).not.toBe("");
          return;
        }
        matches++;
        const {
          candidate,
          position,
          catchUpFrom,
          recruited,
          rulesInForce: effectiveRulesets,
          ruleset,
          bootstrapping,
          voids,
        } = decision.proposal;
        const set = voters.filter((a) => recruited.includes(a.id));
        const candidates = candidatesOf(set, voids !== null);
        expect(bootstrapping).toBe(false);
        expect(candidates).toContain(candidate);
        if (voids !== null) voided++;
        // A change is voided only if it cannot be completed.
        if (voids !== null) expect(candidatesOf(set, false)).toEqual([]);
        const holders = set.filter((a) => comparePositions(a.position, position) === 0).map((a) => a.id);
        expect(set.every((a) => comparePositions(a.position, position) <= 0)).toBe(true);
        // A node at the highest position is promoted directly. Another node catches up only if none of those is
        // eligible.
        const able = candidates.filter((id) => holders.includes(id));
        if (able.length > 0) expect([able.includes(candidate), catchUpFrom]).toEqual([true, null]);
        else expect(holders).toContain(catchUpFrom);
        if (catchUpFrom !== null) caughtUp++;
        const rules = effectiveRulesetsOf(set.find((a) => a.id === (catchUpFrom ?? candidate))?.rulesets ?? []);
        const expected =
          voids === null ? [rules?.effectiveRulesets, rules?.newest] : [[rules?.decided], rules?.decided];
        expect([effectiveRulesets, ruleset]).toEqual(expected);
        if (voids !== null) expect(voids).toEqual(rules?.newestNumber);
        // The position is the highest of any sufficient subset, so no WAL is discarded unnecessarily.
        for (const other of sets) {
          const top = other.map((a) => a.position).sort((a, b) => comparePositions(b, a))[0] ?? POSITION_EMPTY;
          expect(comparePositions(position, top)).toBeGreaterThanOrEqual(0);
        }
      }),
      { numRuns: 3000 },
    );
    expect(Math.min(matches, none, caughtUp)).toBeGreaterThan(100);
    expect(voided).toBeGreaterThan(5);
  });

  it("ignores non-voters", async () => {
    await fc.assert(
      fc.property(answersOver, (answers) => {
        const voters = answers.filter((a) => a.voter);
        const [all, without] = [answers, voters].map((set) => decide(set, INITIAL, byName));
        expect(all).toEqual(without);
      }),
    );
  });

  it("does not depend on the order of the responses, and breaks ties by the given preference", async () => {
    await fc.assert(
      fc.property(answersOver, (answers) => {
        const forward = decide(answers, INITIAL, byName);
        const backward = decide([...answers].reverse(), INITIAL, byName);
        expect(backward.ok).toBe(forward.ok);
        if (forward.ok && backward.ok) expect(backward.proposal).toEqual(forward.proposal);
      }),
    );
  });
});
