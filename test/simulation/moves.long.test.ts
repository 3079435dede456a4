/** Runs the simulator with nodes that are moved while their servers keep running. */
import { expect, test } from "vitest";
import { byDepth } from "../support/depth.js";
import { withRunner } from "./mutants/evaluate.js";
import { callInWorker } from "./mutants/in_worker.js";
import { COPY_VOTES_IF_NEEDED } from "./mutants/safety_holes.js";
import { runSeed } from "./running/run_seed.js";
import { drawCopies, drawMove } from "./schedule/moves.js";

const SEEDS = Number(process.env.QUORATE_MOVE_SEEDS ?? byDepth(60, 3_000));
const MUTANT_SEEDS = 100;
const DEADLINE_MS = 14_400_000;
const MOVES = ["moved standby", "moved primary", "follower_put_out"];

test.each([
  { name: "a move", draw: drawMove, required: ["moved standby without data", "moved primary without data"] },
  { name: "copies and failed starts", draw: drawCopies, required: ["moved another node", "start_failed"] },
])(
  `no invariant is violated by $name with seeds up to ${SEEDS}`,
  ({ draw, required }) => {
    const reached = new Set<string>();
    const violations = [];
    for (let seed = 1; seed <= SEEDS; seed++) {
      const scenario = draw(seed);
      if (scenario === null) continue;
      const { violation, marks } = runSeed(seed, scenario);
      if (violation !== null) violations.push({ seed, ...violation });
      for (const mark of marks.keys()) reached.add(mark);
    }
    expect(violations).toEqual([]);
    expect([...MOVES, ...required].filter((mark) => !reached.has(mark))).toEqual([]);
  },
  DEADLINE_MS,
);

test("the copy of a leader that needs no lease does not replace its running primary", () => {
  expect(runSeed(123, drawMove(123) ?? {}).violation).toBeNull();
});

test(
  "copies and failed starts lose a commit if a copy votes whenever the others need it",
  async () => {
    const outcome = await withRunner(COPY_VOTES_IF_NEEDED, (url) =>
      callInWorker(url, "violatedByCopies", [MUTANT_SEEDS], DEADLINE_MS),
    );
    expect(outcome).toEqual({ kind: "returned", value: "I1" });
  },
  DEADLINE_MS,
);
