import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Periodic } from "../../../src/platform/periodic.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A pass that records when it starts. */
function lasting(ms: number) {
  const [starts, zero] = [[] as number[], Date.now()];
  const pass = () => {
    starts.push(Date.now() - zero);
    return new Promise((done) => setTimeout(done, ms));
  };
  return { starts, pass };
}

test("a fixed rate skips the passes that would overlap", async () => {
  const { starts, pass } = lasting(25);
  new Periodic(pass, { intervalMs: 10 }).start().start();
  await vi.advanceTimersByTimeAsync(75);
  expect(starts).toEqual([10, 40, 70]);
});

test("a pause counts from the end of a pass, and null suspends the schedule", async () => {
  const { starts, pass } = lasting(25);
  const periodic = new Periodic(pass, { pauseMs: () => (starts.length === 2 ? null : 10) }).start();
  await vi.advanceTimersByTimeAsync(200);
  void periodic.wake();
  await vi.advanceTimersByTimeAsync(40);
  expect(starts).toEqual([10, 45, 200, 235]);
});

test.each([
  ["run", [0]],
  ["wake", [0, 25]],
] as const)("%s during a pass", async (method, expected) => {
  const { starts, pass } = lasting(25);
  const periodic = new Periodic(pass, { intervalMs: 1000 });
  for (let i = 0; i < 3; i++) void periodic[method]();
  await vi.advanceTimersByTimeAsync(100);
  expect(starts).toEqual(expected);
});

test("stop awaits the running pass, and cancels all others", async () => {
  const { starts, pass } = lasting(25);
  const periodic = new Periodic(pass, { pauseMs: () => 10 }).start();
  const stopped = vi.fn();
  void periodic.run();
  void periodic.wake();
  void periodic.stop().then(stopped);
  await vi.advanceTimersByTimeAsync(20);
  expect(stopped).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(100);
  expect([stopped.mock.calls.length, starts, vi.getTimerCount()]).toEqual([1, [0], 0]);
});

test("a schedule can restart after stop, but not after its signal", () => {
  const [pass, abort] = [vi.fn(), new AbortController()];
  const periodic = new Periodic(pass, { intervalMs: 10, signal: abort.signal }).start();
  void periodic.stop();
  periodic.start();
  vi.advanceTimersByTime(30);
  abort.abort();
  periodic.start();
  expect([pass.mock.calls.length, vi.getTimerCount()]).toEqual([3, 0]);
});

test("errors are reported, and the schedule continues", async () => {
  const [error, onError] = [new Error("failed"), vi.fn()];
  const pass = vi.fn<() => unknown>(() => {
    throw error;
  });
  new Periodic(pass.mockRejectedValueOnce(error), { pauseMs: () => 10, onError }).start();
  await vi.advanceTimersByTimeAsync(30);
  expect(onError.mock.calls).toEqual([[error], [error], [error]]);
  await expect(new Periodic(pass, { intervalMs: 10 }).run()).rejects.toBe(error);
});
