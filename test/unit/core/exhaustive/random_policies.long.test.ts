import { expect, it } from "vitest";
import { byDepth } from "../../../support/depth.js";
import { checkRandomPolicies } from "./random_policies.js";

const COUNT = byDepth(600, 6000);

it(`${COUNT} random policies over up to six nodes in up to three zones match the oracle`, () => {
  const coverage = checkRandomPolicies({ from: 1001, count: COUNT, nodesMax: 6 });
  process.stdout.write(`random policies: ${JSON.stringify(coverage)}\n`);
  expect(Math.min(coverage.exact, coverage.stricter, coverage.sufficient, coverage.refused)).toBeGreaterThan(
    COUNT / 12,
  );
}, 300_000);
