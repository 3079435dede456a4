import { afterAll, beforeAll, expect, test } from "vitest";
import { ALL_SCENARIOS } from "./all_scenarios.js";
import { planYear } from "./schedule.js";
import { Year } from "./year.js";

/** `npm run test:year -- --seed 1` repeats this order, and prints the write downtime of each operation. */
const SEED = 1;
const year = new Year();

beforeAll(() => year.begin());
afterAll(async () => expect(await year.end()).toEqual([]));

for (const planned of planYear(ALL_SCENARIOS, SEED))
  test(`${planned.scenario.name}, then ${planned.fault}`, async ({ skip }) => {
    const { skipped, failures } = await year.runScenario(planned);
    skip(skipped !== null, skipped ?? "");
    expect(failures).toEqual([]);
  });
