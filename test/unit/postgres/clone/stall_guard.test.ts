import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { withStallGuard } from "../../../../src/postgres/clone/stall_guard.js";

const HOUR_MS = 3_600_000;
const base = { what: "the step", signal: new AbortController().signal, intervalMs: 1 };
const hang = (signal: AbortSignal) => delay(HOUR_MS, undefined, { signal });

test("ends a step as soon as the limit drops below the time without progress", async () => {
  let checks = 0;
  const guard = { ...base, limitMs: () => (checks < 5 ? HOUR_MS : 0), check: () => void checks++ };
  await expect(withStallGuard(guard, hang)).rejects.toMatchObject({ code: "clone_stalled" });
  expect(checks).toBe(5);
});

test("continues while the measure changes", async () => {
  let calls = 0;
  const guard = { ...base, limitMs: () => 200, measure: async () => Math.min(++calls, 4) };
  await expect(withStallGuard(guard, hang)).rejects.toMatchObject({ code: "clone_stalled" });
  expect(calls).toBeGreaterThan(4);
});

test("rejects with the error of the check, but does not mistake a cancellation for a stall", async () => {
  const full = new Error("full");
  const check = () => {
    throw full;
  };
  await expect(withStallGuard({ ...base, limitMs: () => HOUR_MS, check }, hang)).rejects.toBe(full);
  const cancelled = { ...base, limitMs: () => HOUR_MS, signal: AbortSignal.abort() };
  await expect(withStallGuard(cancelled, hang)).rejects.toMatchObject({ name: "AbortError" });
});
