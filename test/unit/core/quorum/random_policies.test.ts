import { expect, it } from "vitest";
import { checkRandomPolicies } from "../exhaustive/random_policies.js";

it("quorums, settings, recruitments and validation of random policies match the oracle", () => {
  const coverage = checkRandomPolicies({ from: 1, count: 200, nodesMax: 5 });
  expect(Math.min(coverage.exact, coverage.stricter, coverage.sufficient, coverage.refused)).toBeGreaterThan(20);
});
