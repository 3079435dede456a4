import { afterEach, expect, test, vi } from "vitest";
import { reportStartupProgress } from "../../../../src/local_cluster/testing/progress.js";

afterEach(() => vi.useRealTimers());

test("startup prints nothing for two seconds, then reports progress until it completes", () => {
  vi.useFakeTimers();
  const messages: string[] = [];
  const { end } = reportStartupProgress(3, "/tmp/home", (sentence) => messages.push(sentence));
  vi.advanceTimersByTime(1_900);
  expect(messages).toEqual([]);
  vi.advanceTimersByTime(10_200);
  expect(messages).toEqual([
    expect.stringMatching(/\b2 s\b.*\/tmp\/home/),
    expect.stringMatching(/\b12 s\b.*\/tmp\/home/),
  ]);
  end();
  vi.advanceTimersByTime(60_000);
  expect(messages).toHaveLength(2);
});
