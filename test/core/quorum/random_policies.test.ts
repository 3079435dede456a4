import { expect, it } from "vitest";
import { checkRandomPolicies } from "../exhaustive/random_policies.js";

it("quorums, settings, recruitments and validation of random policies match the oracle", () => {
  const seen = checkRandomPolicies({ from: 1, count: 200, nodesMax: 5 });
  expect(Math.min(seen.exact, seen.stricter, seen.sufficient, seen.refused)).toBeGreaterThan(20);
});
