import { test } from "vitest";
import { expectScriptPasses } from "../../support/runner/script.js";

const SCRIPT = "test/cluster/configuration_fuzzing/main.ts";
/** `npm run test:world` reduces a failing configuration to its cause. That takes too long here. */
const NO_SHRINKING = ["--tries", "0"];

test("an adopted server with unusual settings survives failovers", async () => {
  await expectScriptPasses(SCRIPT, "--change", ...NO_SHRINKING);
});

test.for([1, 2, 3])("the configuration of seed %i survives failovers", async (seed) => {
  await expectScriptPasses(SCRIPT, "--seed", String(seed), ...NO_SHRINKING);
});
