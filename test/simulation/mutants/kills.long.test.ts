import { describe, expect, it } from "vitest";
import { sampled } from "../../support/depth.js";
import { DEADLINE_MS, evaluate } from "./evaluate.js";
import { isKill, readExpectedKills } from "./expected_kills.js";
import { MUTANTS } from "./list.js";
import type { Mutant } from "./mutant.js";
import { HOLE_MUTANTS } from "./safety_holes.js";
import { typeErrors } from "./type_errors.js";

const TIMEOUT_MS = 2 * DEADLINE_MS;

/** A mutant that inserts a statement at the start of `stepDown`, which its script reaches. */
function inserting(name: string, statement: string): Mutant {
  const find = "replyToChangeOnStepDown(ctx, leading, reason);";
  const replace = `${statement} ${find}`;
  return { name, file: "src/core/term/leadership.ts", find, replace, why: "", script: "leader_postgres_dies.txt" };
}

it(
  "every mutant type-checks, and a stale one does not",
  () => {
    const errors = typeErrors([...MUTANTS, inserting("stale", "renamedMeanwhile();")]);
    expect(errors).toEqual([expect.stringMatching(/^stale: .*renamedMeanwhile/)]);
  },
  TIMEOUT_MS,
);

it.each([
  ["changed message text", 'reason = "other words";', "survived", false],
  ["an exception", 'JSON.parse("{");', "crashed", false],
  ["a changed field", 'code = "other";', "trace", true],
  ["a failed assertion", "ctx.persist({ promise: { term: 0n, attempt: null } });", "assertion", true],
])(
  "%s: %s gives the result %s",
  async (name, statement, result, killed) => {
    const evaluation = await evaluate(inserting(name, statement));
    expect([evaluation.result, isKill(evaluation.result)]).toEqual([result, killed]);
  },
  TIMEOUT_MS,
);

describe("removing the rule of a safety hole harms a cluster that has acknowledged writes", () => {
  it("covers H1 to H16", () => {
    expect([...new Set(HOLE_MUTANTS.map(({ hole }) => hole))]).toEqual(Array.from({ length: 16 }, (_, i) => i + 1));
  });

  for (const mutant of HOLE_MUTANTS)
    it(
      `${mutant.name} violates ${mutant.violates}`,
      async () => {
        const { result, violated, acknowledged } = await evaluate(mutant);
        expect([result, violated]).toEqual(["invariant", mutant.violates]);
        expect(acknowledged).toBeGreaterThan(0);
      },
      TIMEOUT_MS,
    );
});

describe("each other mutant is killed as recorded", () => {
  const expected = readExpectedKills();
  const others = MUTANTS.filter((mutant) => !HOLE_MUTANTS.some((hole) => hole === mutant));
  for (const mutant of sampled(others, 50))
    it(
      `${mutant.script} kills ${mutant.name}`,
      async () => expect((await evaluate(mutant)).result).toBe(expected[mutant.name]),
      TIMEOUT_MS,
    );
});
