import { describe, expect, it } from "vitest";
import { sampled } from "../../depth.js";
import { DEADLINE_MS, evaluate, isKilled } from "./evaluate.js";
import { MUTANTS } from "./list.js";
import type { Mutant } from "./mutant.js";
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
  ["an invariant violation", "ctx.persist({ promise: { term: 0n, attempt: null } });", "invariant", true],
])(
  "%s: %s gives the result %s",
  async (name, statement, result, killed) => {
    const evaluation = await evaluate(inserting(name, statement));
    expect([evaluation.result, isKilled(evaluation)]).toEqual([result, killed]);
  },
  TIMEOUT_MS,
);

describe("each mutant is killed by its script", () => {
  for (const mutant of sampled(MUTANTS, 50))
    it(
      `${mutant.script} kills ${mutant.name}`,
      async () => expect((await evaluate(mutant)).result).toBeOneOf(["invariant", "trace"]),
      TIMEOUT_MS,
    );
});
