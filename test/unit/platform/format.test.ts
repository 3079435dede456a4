import { expect, it } from "vitest";
import { formatBytes, formatDuration, formatMegabytes, formatSeconds, MB } from "../../../src/platform/format.js";

it("formats sizes", () => {
  expect([formatMegabytes(1.4 * MB), formatMegabytes(1.4 * MB, Math.ceil)]).toEqual(["1 MB", "2 MB"]);
  expect([3.5 * MB, 10 * MB].map(formatBytes)).toEqual(["3.5 MB", "10 MB"]);
});

it("formats durations", () => {
  expect([formatSeconds(2540), formatSeconds(2540, 0)]).toEqual(["2.5 s", "3 s"]);
  expect([1, 119_000, 119_001, 7_200_000].map(formatDuration)).toEqual(["1 s", "119 s", "2 min", "2.0 h"]);
});
