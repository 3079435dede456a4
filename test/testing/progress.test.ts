import { afterEach, expect, test, vi } from "vitest";
import { tellWhileItStarts } from "../../src/testing/index.js";

afterEach(() => vi.useRealTimers());

test("startup prints nothing for two seconds, then reports progress until it completes", () => {
  vi.useFakeTimers();
  const told: string[] = [];
  const { end } = tellWhileItStarts(3, "/tmp/home", (sentence) => told.push(sentence));
  vi.advanceTimersByTime(1_900);
  expect(told).toEqual([]);
  vi.advanceTimersByTime(10_200);
  expect(told).toEqual([expect.stringMatching(/\b2 s\b.*\/tmp\/home/), expect.stringMatching(/\b12 s\b.*\/tmp\/home/)]);
  end();
  vi.advanceTimersByTime(60_000);
  expect(told).toHaveLength(2);
});
