import { expect, it } from "vitest";
import { byDepth } from "../../depth.js";
import { checkRandomPolicies } from "./random_policies.js";

const COUNT = byDepth(600, 6000);

it(`${COUNT} random policies over up to six nodes in up to three zones match the oracle`, () => {
  const seen = checkRandomPolicies({ from: 1001, count: COUNT, nodesMax: 6 });
  process.stdout.write(`random policies: ${JSON.stringify(seen)}\n`);
  expect(Math.min(seen.exact, seen.stricter, seen.sufficient, seen.refused)).toBeGreaterThan(COUNT / 12);
}, 300_000);
