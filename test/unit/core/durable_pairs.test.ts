import { expect, test } from "vitest";
import { durableStandbyReads } from "../../../src/core/quorum/durable_pairs.js";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";

function ruleset(policy: Ruleset["policy"], regions: readonly string[]): Ruleset {
  const cohort = regions.map((region, i) => ({ id: `n${i}`, incarnation: "a", eligible: true, labels: { region } }));
  return { policy, members: cohort };
}

test.each([
  ["all", ruleset("majority", ["a", "a", "a"])],
  ["none", ruleset("majority", ["a", "a", "a", "a", "a"])],
  ["none", ruleset("majority", ["a"])],
  ["some", ruleset({ at_least: 2, of: { same: "region" } }, ["a", "a", "b", "b"])],
])("%s of the standbys have durable reads (case %#)", (expected, given) => {
  expect(durableStandbyReads(given)).toBe(expected);
});
