import { describe, expect, test } from "vitest";
import { integerFlag, integerListFlag, millisecondsFlag, readFlags } from "../../../bench/options.js";
import { longestPause, pairedRatio, quantile } from "../../../bench/statistics.js";

describe("statistics", () => {
  test("interpolates quantiles", () => {
    expect(quantile([], 0.5)).toBeNull();
    expect(quantile([7], 0.9)).toBe(7);
    expect(quantile([4, 1, 3, 2], 0.5)).toBe(2.5);
    expect(quantile([10, 20, 30], 1)).toBe(30);
  });

  test("equal pairs have ratio 1 and an interval of zero width", () => {
    const pairs = [100, 200, 50].map((tps) => ({ baseline: tps, value: tps }));
    expect(pairedRatio(pairs)).toEqual({ ratio: 1, ci95: [1, 1] });
  });

  test("noise widens the confidence interval, but a machine that slows down does not", () => {
    const noisy = pairedRatio([0.9, 1.1, 0.95, 1.05].map((ratio) => ({ baseline: 100, value: 100 * ratio })));
    expect(noisy.ci95[0]).toBeLessThan(noisy.ratio);
    expect(noisy.ci95[1]).toBeGreaterThan(noisy.ratio);
    const slower = pairedRatio([1000, 500, 250].map((tps) => ({ baseline: tps, value: tps * 0.5 })));
    expect(slower.ratio).toBeCloseTo(0.5);
    expect(slower.ci95[1] - slower.ci95[0]).toBeLessThan(1e-9);
  });
});

describe("flags", () => {
  const defaults = { trials: "20", clients: "1,8" };

  test("parses values and the output format, and applies defaults", () => {
    expect(readFlags(["--trials", "3", "-o", "json"], defaults)).toEqual({
      trials: "3",
      clients: "1,8",
      output: "json",
    });
    expect(integerListFlag(defaults, "clients")).toEqual([1, 8]);
    expect(millisecondsFlag({ delay: "1ms" }, "delay")).toBe(1);
  });

  test("rejects invalid options and lists the valid ones", () => {
    expect(() => readFlags(["--trial", "3"], defaults)).toThrow(/--trials 20/);
    expect(() => readFlags(["-o", "xml"], defaults)).toThrow(/-o xml/);
    expect(() => integerFlag({ trials: "0" }, "trials", 1)).toThrow(/--trials 0/);
    expect(() => integerListFlag({ clients: "1,x" }, "clients")).toThrow(/--clients 1,x/);
  });
});

test("the longest pause includes the gaps in progress at the start and end, but no others", () => {
  const times = [1_000, 1_900, 2_400, 2_500, 3_500];
  expect(longestPause(times, 2_000, 2_500)).toBe(500);
  expect(longestPause(times, 2_400, 2_500)).toBe(100);
  expect(longestPause(times, 2_000, 2_600)).toBe(1_000);
});
