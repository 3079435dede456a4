import { test } from "vitest";
import { TEST_TIMINGS } from "../../cluster/harness/timings.js";
import { expectScriptPasses } from "../../support/runner/script.js";
import { dockerSkipReason } from "../containers/docker.js";
import { PLANS } from "./plans.js";

const TIMEOUT_MS = 90 * 60_000;

for (const { name, parts } of PLANS)
  test(`${name}: no acknowledged row is lost`, { timeout: TIMEOUT_MS }, async ({ skip }) => {
    const noDocker = await dockerSkipReason();
    skip(noDocker !== null, noDocker ?? "");
    skip(process.geteuid?.() !== 0, "needs root");
    await expectScriptPasses(
      "test/deployment/hosts/run.ts",
      "--detect",
      TEST_TIMINGS.detect,
      "--only",
      ...Object.keys(parts),
    );
  });
