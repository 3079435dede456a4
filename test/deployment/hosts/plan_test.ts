import { test } from "vitest";
import { TEST_TIMINGS } from "../../cluster/harness/timings.js";
import { expectScriptPasses } from "../../support/runner/script.js";
import { dockerSkipReason } from "../containers/docker.js";
import { PLANS } from "./plans.js";

const TIMEOUT_MS = 90 * 60_000;

/** Defines the test of the plan with this first part. Each has its own file, because together they take too long for a CI run. */
export function testPlan(firstPart: string): void {
  const plan = PLANS.find(({ parts }) => Object.keys(parts)[0] === firstPart);
  if (plan === undefined) throw new Error(`no plan starts with the part ${firstPart}`);
  test(`${plan.name}: no acknowledged row is lost`, { timeout: TIMEOUT_MS }, async ({ skip }) => {
    const noDocker = await dockerSkipReason();
    skip(noDocker !== null, noDocker ?? "");
    skip(process.geteuid?.() !== 0, "needs root");
    const parts = Object.keys(plan.parts);
    await expectScriptPasses("test/deployment/hosts/run.ts", "--detect", TEST_TIMINGS.detect, "--only", ...parts);
  });
}
