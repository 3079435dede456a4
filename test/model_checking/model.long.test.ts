import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { sampled } from "../support/depth.js";
import { skipUnless } from "../support/runner/skip.js";
import { describeBounds, programOf } from "./model.js";
import { MODEL_MUTANTS, mutatedProgram } from "./mutants.js";
import { countWithRumur } from "./rumur.js";
import { COMPARED, SMALL } from "./scenarios.js";
import { Spin } from "./spin.js";
import { createDirectory, missingPrograms, removeDirectory } from "./tools.js";

const BUILD_DEADLINE_MS = 300_000;

describe("the model", skipUnless(missingPrograms().length === 0, "needs rumur, spin and gcc"), () => {
  let directory: string;
  let spin: Spin;
  beforeAll(async () => {
    directory = createDirectory();
    spin = await Spin.build(directory);
  }, BUILD_DEADLINE_MS);
  afterAll(() => removeDirectory(directory));

  for (const scenario of SMALL)
    test(`is safe: ${scenario.policy}, ${scenario.search}, ${describeBounds(scenario)}`, async () => {
      const { states, counterexample } = await spin.search(programOf(scenario));
      expect(counterexample).toBeNull();
      expect(states).toBeGreaterThan(10_000);
    });

  test.each(sampled(MODEL_MUTANTS, 4))("violates $violates without $name", async (mutant) => {
    const { counterexample } = await spin.search(mutatedProgram(mutant));
    expect(counterexample?.violated).toEqual([mutant.violates]);
  });

  test.each(sampled(COMPARED, COMPARED.length))("has the same states in Spin and Rumur: $policy", async (scenario) => {
    const program = programOf(scenario);
    const states = await countWithRumur(directory, program);
    expect(await spin.search(program)).toEqual({ states, counterexample: null });
  });
});
