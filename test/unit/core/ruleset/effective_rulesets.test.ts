import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { compact, effectiveRulesetsOf } from "../../../../src/core/ruleset/effective_rulesets.js";
import type { Ruleset, RulesetRecord } from "../../../../src/core/ruleset/ruleset.js";
import { compareNumbers, initialRulesetText, sameRuleset } from "../../../../src/core/ruleset/ruleset.js";
import { anyRuleset, member } from "../rulesets.js";

const ruleset = (...ids: string[]): Ruleset => ({ policy: "majority", members: ids.map((id) => member(id)) });
const A = ruleset("n1", "n2", "n3");
const B = ruleset("n2", "n3", "n4");
const C = ruleset("n3", "n4", "n5");

const by = { writtenBy: "n1" };
const proposed = (term: bigint, subterm: number, r: Ruleset): RulesetRecord => ({
  number: { term, subterm },
  state: "proposed",
  ruleset: r,
  ...by,
});
const decided = (term: bigint, subterm: number): RulesetRecord => ({
  number: { term, subterm },
  state: "decided",
  ruleset: null,
  ...by,
});
const voided = (term: bigint, subterm: number): RulesetRecord => ({
  number: { term, subterm },
  state: "void",
  ruleset: null,
  ...by,
});

describe("the effective rulesets", () => {
  it("are undefined if no ruleset was proposed", () => {
    expect(effectiveRulesetsOf([])).toBeUndefined();
    expect(effectiveRulesetsOf([decided(2n, 0), voided(2n, 1)])).toBeUndefined();
  });

  it("treat the first ruleset as decided", () => {
    expect(effectiveRulesetsOf([proposed(2n, 0, A)])).toMatchObject({
      decided: A,
      newest: A,
      newestDecided: true,
      effectiveRulesets: [A],
    });
  });

  it("treat a force-removal ruleset as decided, superseding all earlier ones", () => {
    const forceRemoved = [{ id: "n1", incarnation: "n1-a" }];
    const records = [proposed(2n, 0, A), decided(2n, 0), proposed(2n, 1, B), { ...proposed(3n, 0, C), forceRemoved }];
    expect(effectiveRulesetsOf(records)).toMatchObject({
      decided: C,
      newestDecided: true,
      effectiveRulesets: [C],
      pending: [],
    });
    const later = [...records, proposed(4n, 0, C), decided(4n, 0)];
    expect(effectiveRulesetsOf(later)).toMatchObject({
      decidedNumber: { term: 4n },
      forceRemovedBy: { forceRemoved, number: { term: 3n } },
    });
    // When rewritten after a newer ruleset, it supersedes nothing.
    const again = [proposed(4n, 0, B), { ...proposed(3n, 0, C), forceRemoved }, proposed(4n, 0, B), decided(4n, 0)];
    expect(effectiveRulesetsOf(again)).toMatchObject({
      decided: B,
      effectiveRulesets: [B],
      forceRemovedBy: { forceRemoved },
    });
  });

  it("include an undecided ruleset, which a new leader proposes again", () => {
    const rules = effectiveRulesetsOf([proposed(2n, 0, A), decided(2n, 0), proposed(2n, 1, B)]);
    expect(rules).toMatchObject({ decided: A, newest: B, newestDecided: false, effectiveRulesets: [A, B] });
    expect(rules?.newestNumber).toEqual({ term: 2n, subterm: 1 });
  });

  it("include intermediate undecided rulesets (H2)", () => {
    const rules = effectiveRulesetsOf([proposed(2n, 0, A), proposed(2n, 1, B), proposed(5n, 0, C)]);
    expect(rules).toMatchObject({ decided: A, newest: C, effectiveRulesets: [A, B, C] });
  });

  it("drop the rulesets before a decided one and keep those after it", () => {
    const log = [proposed(2n, 0, A), proposed(2n, 1, B), proposed(3n, 0, B), proposed(3n, 1, C), decided(3n, 0)];
    expect(effectiveRulesetsOf(log)).toMatchObject({ decided: B, newest: C, effectiveRulesets: [B, C] });
    expect(effectiveRulesetsOf([...log, decided(3n, 1)])).toMatchObject({
      decided: C,
      newest: C,
      effectiveRulesets: [C],
    });
  });

  it("drop a voided proposal and those before it, but keep a later leader's proposal", () => {
    const log = [proposed(2n, 0, A), decided(2n, 0), proposed(2n, 1, B), proposed(3n, 0, A), voided(2n, 1)];
    expect(effectiveRulesetsOf(log)).toMatchObject({ newestNumber: { term: 3n, subterm: 0 }, effectiveRulesets: [A] });
    expect(effectiveRulesetsOf([...log, decided(3n, 0)])).toMatchObject({
      decidedNumber: { term: 3n, subterm: 0 },
      effectiveRulesets: [A],
    });
    expect(effectiveRulesetsOf([...log, voided(3n, 0)])).toMatchObject({
      newestNumber: { term: 2n, subterm: 0 },
      effectiveRulesets: [A],
    });
    expect(compact(log)).toEqual([proposed(2n, 0, A), proposed(3n, 0, A)]);
  });

  it("revert to the last decided ruleset after a void", () => {
    const log = [proposed(2n, 0, A), decided(2n, 0), proposed(2n, 1, B), voided(2n, 1)];
    expect(effectiveRulesetsOf(log)).toMatchObject({
      decided: A,
      newest: A,
      newestDecided: true,
      effectiveRulesets: [A],
    });
    expect(effectiveRulesetsOf([...log, proposed(2n, 2, C)])).toMatchObject({
      decided: A,
      newest: C,
      effectiveRulesets: [A, C],
    });
  });

  it("ignore a duplicate marker and a marker without a proposal", () => {
    const log = [proposed(2n, 0, A), proposed(2n, 1, B)];
    expect(effectiveRulesetsOf([...log, decided(9n, 9)])).toEqual(effectiveRulesetsOf(log));
    expect(effectiveRulesetsOf([...log, decided(2n, 1), decided(2n, 1)])).toEqual(
      effectiveRulesetsOf([...log, decided(2n, 1)]),
    );
    expect(effectiveRulesetsOf([...log, decided(2n, 1), decided(2n, 0)])).toEqual(
      effectiveRulesetsOf([...log, decided(2n, 1)]),
    );
  });

  it("count a duplicate record once, before and after its marker", () => {
    const log = [proposed(2n, 0, A), decided(2n, 0), proposed(3n, 0, A)];
    expect(effectiveRulesetsOf([...log, proposed(3n, 0, A)])).toEqual(effectiveRulesetsOf(log));
    const marked = [...log, decided(3n, 0)];
    expect(effectiveRulesetsOf([...marked, proposed(3n, 0, A)])).toEqual(effectiveRulesetsOf(marked));
  });

  it("count a ruleset once if several leaders propose it again", () => {
    const rules = effectiveRulesetsOf([proposed(2n, 0, A), decided(2n, 0), proposed(3n, 0, A), proposed(4n, 0, A)]);
    expect(rules?.effectiveRulesets).toEqual([A]);
    expect(rules).toMatchObject({ newestNumber: { term: 4n, subterm: 0 }, newestDecided: false });
  });

  it("always start with the decided ruleset, include the newest and have no duplicates", async () => {
    const record = fc.tuple(
      fc.constantFrom("proposed", "decided", "void"),
      fc.nat(2),
      fc.nat(1),
      fc.constantFrom(A, B, C),
    );
    await fc.assert(
      fc.property(fc.array(record, { maxLength: 12 }), (steps) => {
        let term = 2n;
        const log = steps.map(([state, jump, subterm, r]) => {
          term += BigInt(jump);
          if (state === "proposed") return proposed(term, subterm, r);
          return state === "decided" ? decided(term, subterm) : voided(term, subterm);
        });
        const rules = effectiveRulesetsOf(log);
        expect(rules === undefined).toBe(!log.some((l) => l.state === "proposed"));
        if (rules === undefined) return;
        expect(sameRuleset(rules.effectiveRulesets[0] ?? A, rules.decided)).toBe(true);
        expect(rules.effectiveRulesets.some((r) => sameRuleset(r, rules.newest))).toBe(true);
        expect(rules.newestDecided).toBe(compareNumbers(rules.newestNumber, rules.decidedNumber) === 0);
        for (const [i, a] of rules.effectiveRulesets.entries())
          for (const b of rules.effectiveRulesets.slice(i + 1)) expect(sameRuleset(a, b)).toBe(false);
        // Appending a proposal never removes an effective ruleset.
        const more = effectiveRulesetsOf([...log, proposed(term + 1n, 0, C)]);
        for (const r of rules.effectiveRulesets)
          expect(more?.effectiveRulesets.some((m) => sameRuleset(m, r))).toBe(true);
      }),
      { numRuns: 1000 },
    );
  });
});

describe("ruleset equality", () => {
  it("is an equivalence relation that detects every relevant difference", async () => {
    await fc.assert(
      fc.property(anyRuleset, anyRuleset, (a, b) => {
        expect(sameRuleset(a, structuredClone(a))).toBe(true);
        expect(sameRuleset(a, b)).toBe(sameRuleset(b, a));
        expect(sameRuleset(a, b)).toBe(JSON.stringify(a) === JSON.stringify(b));
      }),
    );
    const [first = member("n1")] = A.members;
    for (const other of [
      { ...first, incarnation: "n1-b" },
      { ...first, eligible: false },
      { ...first, labels: { zone: "a" } },
    ])
      expect(sameRuleset(A, { ...A, members: [other, ...A.members.slice(1)] })).toBe(false);
    expect(sameRuleset(A, { ...A, policy: { at_least: 2 } })).toBe(false);
  });

  it("the text of an initial ruleset does not depend on the order of nodes and labels", () => {
    const n1 = { id: "n1", labels: { zone: "a", rack: "1" } };
    const n2 = { id: "n2", labels: { rack: "1", zone: "a" } };
    const policy = { at_least: 2 } as const;
    expect(initialRulesetText({ policy, nodes: [n2, n1] })).toBe(
      initialRulesetText({ policy, nodes: [{ id: "n1", labels: { rack: "1", zone: "a" } }, n2] }),
    );
    for (const other of [
      { policy: "majority" as const, nodes: [n1, n2] },
      { policy: { at_least: 3 } as const, nodes: [n1, n2] },
      { policy, nodes: [n1] },
      { policy, nodes: [n1, { id: "n2", labels: { zone: "b", rack: "1" } }] },
      { policy, nodes: [n1, { id: "n2", labels: { zone: 'a",rack="1' } }] },
    ])
      expect(initialRulesetText(other)).not.toBe(initialRulesetText({ policy, nodes: [n1, n2] }));
  });
});
