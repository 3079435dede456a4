import { expect, test } from "vitest";
import { byDepth } from "../depth.js";
import { LISTED, unhit } from "./checks/sometimes.js";
import { runBatch } from "./running/batch.js";

const SEEDS = byDepth(300, 9_000);
/** How many of the listed states these seeds may miss. */
const MISSED_MAX = byDepth(Math.floor(LISTED.length / 10), 0);

test(`${SEEDS} random runs break no invariant, are deterministic, and reach the listed states`, () => {
  const { violations, marks, twice } = runBatch({ from: 1, count: SEEDS });
  expect(violations, "repeat a run with: npm run -s sim -- --seed N").toEqual([]);
  expect(twice).toBeGreaterThan(0);
  expect(marks.established).toBeGreaterThan(SEEDS / 2);
  expect(marks.write_acknowledged).toBeGreaterThan(SEEDS * 5);
  const missed = unhit(marks);
  process.stdout.write(
    `simulator: ${missed.length} of ${LISTED.length} listed states not reached: ${missed.join(", ")}\n`,
  );
  expect(missed.length).toBeLessThanOrEqual(MISSED_MAX);
}, 3_600_000);
