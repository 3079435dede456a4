import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { compact, effectiveRecordsOf, effectiveRulesetsOf } from "../../../../src/core/ruleset/effective_rulesets.js";
import type { Ruleset, RulesetRecord } from "../../../../src/core/ruleset/ruleset.js";

function ruleset(copies: number): Ruleset {
  const members = ["n1", "n2", "n3"].map((id) => ({ id, incarnation: `${id}-1`, labels: {}, eligible: true }));
  return { policy: { at_least: copies }, members };
}

/** Histories as leaders write them: numbers increase, and markers refer to an earlier proposal. */
const histories = fc
  .array(
    fc.record({
      what: fc.constantFrom("propose", "propose", "decide", "decide", "void", "give up"),
      copies: fc.integer({ min: 2, max: 3 }),
      term: fc.boolean(),
    }),
    { maxLength: 12 },
  )
  .map((steps) => {
    const records: RulesetRecord[] = [];
    let number = { term: 2n, subterm: -1 };
    for (const step of steps) {
      if (step.what === "propose") {
        number = step.term
          ? { term: number.term + 1n, subterm: 0 }
          : { term: number.term, subterm: number.subterm + 1 };
        records.push({ number, state: "proposed", ruleset: ruleset(step.copies), writtenBy: "n1" });
      } else if (step.what === "give up") {
        number = { term: number.term + 1n, subterm: 0 };
        const forceRemoved = [{ id: "n9", incarnation: `n9-${number.term}` }];
        records.push({
          number,
          state: "proposed",
          ruleset: ruleset(step.copies),
          writtenBy: "n1",
          forceRemoved,
        });
      } else if (records.length > 0) {
        records.push({ number, state: step.what === "decide" ? "decided" : "void", ruleset: null, writtenBy: "n1" });
      }
    }
    return records;
  });

describe("compacted ruleset records", () => {
  it("are equivalent to the whole history, and compaction is idempotent", async () => {
    await fc.assert(
      fc.property(histories, (records) => {
        const short = compact(records);
        expect(effectiveRulesetsOf(short)).toEqual(effectiveRulesetsOf(records));
        expect(compact(short)).toEqual(short);
      }),
      { numRuns: 2000 },
    );
  });

  it("are restored when rewritten into a table that has lost its oldest rows or all rows", async () => {
    await fc.assert(
      fc.property(histories, fc.nat({ max: 12 }), (records, lost) => {
        const left = records.slice(lost);
        const holdsAll = compact(records).every((s) =>
          left.some((r) => r.state === "proposed" && r.number === s.number),
        );
        if (holdsAll) return;
        expect(compact([...left, ...effectiveRecordsOf(records)])).toEqual(compact(records));
      }),
      { numRuns: 2000 },
    );
  });

  it("do not grow with the number of terms", () => {
    const records: RulesetRecord[] = [];
    for (let term = 2n; term < 100n; term++) {
      const number = { term, subterm: 0 };
      records.push({ number, state: "proposed", ruleset: ruleset(2), writtenBy: "n1" });
      records.push({ number, state: "decided", ruleset: null, writtenBy: "n1" });
    }
    expect(compact(records)).toHaveLength(1);
  });
});
