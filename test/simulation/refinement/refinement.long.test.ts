import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createDirectory, missingPrograms, removeDirectory } from "../../model_checking/tools.js";
import { byDepth } from "../../support/depth.js";
import { skipUnless } from "../../support/runner/skip.js";
import { MUTANTS } from "../mutants/list.js";
import { Judge, outcomeOf, type Verdict } from "./judge.js";

const SEEDS = byDepth(25, 1_000);
const MUTANT_SEEDS = 3;
const BUILD_DEADLINE_MS = 300_000;
const SEEDS_DEADLINE_MS = 3_600_000;

describe("the model", skipUnless(missingPrograms().length === 0, "needs rumur, spin and gcc"), () => {
  let directory: string;
  let judge: Judge;
  beforeAll(async () => {
    directory = createDirectory();
    judge = await Judge.build(directory);
  }, BUILD_DEADLINE_MS);
  afterAll(() => removeDirectory(directory));

  async function verdictsOf(...seeds: Parameters<Judge["seeds"]>): Promise<Verdict[]> {
    const verdicts: Verdict[] = [];
    for await (const verdict of judge.seeds(...seeds)) verdicts.push(verdict);
    return verdicts;
  }

  test(`accepts ${SEEDS} simulator runs, most of them to their end`, { timeout: SEEDS_DEADLINE_MS }, async () => {
    const verdicts = await verdictsOf(1, SEEDS);
    expect(verdicts.flatMap(({ seed, rejection }) => (rejection === null ? [] : { seed, rejection }))).toEqual([]);
    expect(verdicts.filter((verdict) => outcomeOf(verdict) === "accepted").length).toBeGreaterThan(SEEDS / 2);
    const actions = new Set(verdicts.flatMap(({ lines }) => lines.map((line) => line.split(" ")[0])));
    expect([...actions]).toEqual(expect.arrayContaining(["Choose", "Commit", "Decide", "LeaveJoint", "Replace"]));
  });

  test.each([
    ["quorum-lsn-of-fastest-node", "Establish"],
    ["setting-one-ack-short", "Commit"],
  ])("rejects the core mutant %s", async (name, action) => {
    const verdicts = await verdictsOf(
      1,
      MUTANT_SEEDS,
      MUTANTS.find((mutant) => mutant.name === name),
    );
    expect(verdicts.map(({ lines, rejection }) => rejection && lines[rejection.line - 1]?.split(" ")[0])).toContain(
      action,
    );
  });

  test("does not skip a step that it has no action for", () => {
    expect(judge.check(["Bootstrap 0", "Write 1"])).toBeNull();
    expect(() => judge.check(["Bootstrap 0", "Write 1 2"])).toThrow();
  });
});
