import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { HAS_PROC } from "../../../src/platform/proc_table.js";
import { notedProgress, noteProgress, ProgressDeadline, processProgress } from "../../../src/platform/progress.js";
import { runProgram } from "../../../src/platform/run_program.js";

beforeEach(() => void vi.useFakeTimers({ toFake: ["performance"] }));
afterEach(() => void vi.useRealTimers());

function eachSecond(seconds: number, check: (second: number) => boolean): boolean[] {
  return Array.from({ length: seconds }, (_, second) => {
    vi.advanceTimersByTime(1_000);
    return check(second);
  });
}

test("the deadline passes only once the position has stopped growing", () => {
  const deadline = new ProgressDeadline(3_000);
  const passed = eachSecond(200, (second) => {
    deadline.reached(BigInt(Math.min(second, 100)));
    return deadline.hasPassed();
  });
  expect(passed.indexOf(true)).toBe(103);
});

test("noted progress restarts the deadline once", () => {
  const deadline = new ProgressDeadline(2_000, notedProgress());
  noteProgress();
  expect(eachSecond(3, deadline.hasPassed)).toEqual([false, false, true]);
});

test("a pause of the whole host is no hang", () => {
  const deadline = new ProgressDeadline(6_000);
  vi.advanceTimersByTime(600_000);
  expect(deadline.hasPassed()).toBe(false);
});

test.for([
  { what: "a computing process", states: "SSSSS", cpuMs: 300, expected: "-++++" },
  { what: "a process that waits for WAL", states: "SRSDS", cpuMs: 3, expected: "-----" },
  { what: "a process that gets no CPU", states: "RRRRR", cpuMs: 0, expected: "-++++" },
  { what: "a slow disk", states: "DDDDD", cpuMs: 0.01, expected: "-++++" },
  { what: "one endless disk request", states: "DDDDD", cpuMs: 0, expected: "-++--" },
  { what: "a throttled process", states: "TTTTT", cpuMs: 1, expected: "--+++" },
  { what: "a stopped process", states: "TTTTT", cpuMs: 0, expected: "-----" },
  { what: "a polling backend", states: "RRRRR", cpuMs: 300, polls: true, expected: "-----" },
  { what: "a backend on a slow disk", states: "DDDDD", cpuMs: 1, polls: true, expected: "-++++" },
])("progress of $what: $expected", ({ states, cpuMs, polls, expected }) => {
  let sample = 0;
  const read = () => ({ state: states.charAt(sample), cpuMs: cpuMs * sample++ });
  const probe = processProgress(() => (polls ? { workers: [], pollers: [1] } : { workers: [1] }), 3_000, read);
  expect(eachSecond(states.length, probe)).toEqual([...expected].map((sign) => sign === "+"));
});

test("a program is ended if it sleeps, but not while its child computes", async (context) => {
  context.skip(!HAS_PROC, "requires /proc");
  vi.useRealTimers();
  const results = await Promise.all([
    runProgram("sleep", ["600"], { stallMs: 1_000 }),
    runProgram("timeout", ["4", "sh", "-c", "while :; do :; done"], { stallMs: 3_000 }),
  ]);
  expect(results).toMatchObject([{ timedOut: true }, { timedOut: false }]);
});
