import { afterAll, beforeAll, expect, test } from "vitest";
import { CALENDAR } from "./calendar.js";
import { planYear } from "./schedule.js";
import { Year } from "./year.js";

/** `npm run test:year -- --seed 1` repeats this order, and prints the write downtime of each operation. */
const SEED = 1;
const year = new Year();

beforeAll(() => year.begin());
afterAll(async () => expect(await year.end()).toEqual([]));

for (const planned of planYear(CALENDAR, SEED))
  test(`${planned.act.name}, then ${planned.blow}`, async ({ skip }) => {
    const { skipped, faults } = await year.live(planned);
    skip(skipped !== null, skipped ?? "");
    expect(faults).toEqual([]);
  });
