import { expect, test } from "vitest";
import { byDepth } from "../support/depth.js";
import { modelForTests } from "./refinement/test_model.js";
import { runJudged } from "./refinement/verdict.js";
import { parseScenario } from "./schedule/scenario_text.js";

const model = await modelForTests();

const SEEDS = byDepth(30, 500);
const CLUSTER = `
  nodes 3
  founders 3
  zones a b c
  policy majority
  detectMs 1000
  leases yes
  progress yes
  founded yes
  witnesses 4
  hasBackups yes
  dataBytes 16777216
  chaosUs 14000000
  latencyUs 200..5000
  duplicateWithinUs 1000
  persistUs 100..3000
  flushUs 100..5000
  replayUs 50..500
  ending core`;

test("a diverged node and a witness elect a leader with all commits, from a backup", () => {
  let restores = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { config } = parseScenario([...CLUSTER.trim().split("\n"), `seed ${seed}`]);
    // n1 diverges and returns at 4 s, about when n2 crashes. The crash of a survivor is spread over the restore.
    const { violation, marks } = runJudged(model, seed, {
      config,
      schedule: [
        { at: 1_000_000, kind: "cut", what: "all", from: 1, to: 6, forUs: 3_000_000 },
        { at: 1_000_000, kind: "cut", what: "all", from: 6, to: 1, forUs: 3_000_000 },
        ...[1_100_000, 1_200_000, 3_500_000, 3_600_000].map((at) => ({ at, kind: "write", client: 0 }) as const),
        {
          at: 3_800_000 + (seed % 5) * 100_000,
          kind: "machine_dies",
          node: 1,
          forUs: seed % 3 ? 10_000_000 : 2_000_000,
        },
        { at: 5_000_000 + (seed % 29) * 100_000, kind: "machine_dies", node: 2 * (seed % 2), forUs: 500_000 },
      ],
    });
    expect(violation, `seed ${seed}`).toBeNull();
    if (marks.has("restored_up_to_a_witness")) restores++;
  }
  expect(restores).toBeGreaterThan(0);
}, 3_600_000);
