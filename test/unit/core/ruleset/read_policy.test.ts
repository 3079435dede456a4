import * as fc from "fast-check";
import { expect, it } from "vitest";
import { readPolicy } from "../../../../src/core/ruleset/read_policy.js";
import { drawRuleset } from "../exhaustive/random_policies.js";

it("returns any valid policy unchanged", () => {
  for (let seed = 1; seed <= 500; seed++) {
    const { policy } = drawRuleset(seed, 6);
    expect(readPolicy(JSON.parse(JSON.stringify(policy)))).toEqual({ ok: true, policy });
  }
});

const KEYS = [
  "all",
  "any",
  "at_least",
  "of",
  "copies",
  "spread",
  "label",
  "zones",
  "weight",
  "leaders",
  "same",
  "__proto__",
];
const leaf = fc.oneof(
  fc.constantFrom("majority", "all", "zone", "n1", 1, 2, "3", 0, -1, null, true),
  fc.jsonValue({ maxDepth: 1 }),
);
/** Values that resemble policies. Few of them are valid. */
const likePolicies = fc.letrec((tie) => ({
  node: fc.oneof(
    { maxDepth: 8 },
    leaf,
    fc.array(tie("node"), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom(...KEYS), tie("node"), { maxKeys: 3 }),
  ),
})).node;

it("returns an error message for invalid input and never throws", async () => {
  const counts = { policies: 0, faults: 0 };
  await fc.assert(
    fc.property(fc.oneof(fc.jsonValue(), likePolicies), (value) => {
      const read = readPolicy(value);
      counts[read.ok ? "policies" : "faults"]++;
      // The result is normalized, so parsing it again changes nothing.
      if (read.ok) expect(readPolicy(read.policy)).toEqual(read);
      else expect(read.message).toMatch(/./);
    }),
    { numRuns: 3000 },
  );
  expect(Math.min(counts.policies, counts.faults)).toBeGreaterThan(20);
});
