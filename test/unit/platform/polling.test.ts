import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { abortAfter, deadlineAfter, poll, pollUntil, withTimeout } from "../../../src/platform/polling.js";

const HOUR_MS = 3_600_000;

describe("poll", () => {
  it("returns the first value that is not undefined", async () => {
    const results = [undefined, undefined, null, 1];
    expect(await poll(deadlineAfter(HOUR_MS), 1, () => results.shift())).toBeNull();
    expect(results).toEqual([1]);
  });

  it("checks once even if the deadline has passed", async () => {
    expect(await pollUntil(deadlineAfter(0), HOUR_MS, () => true)).toBe(true);
    expect(await pollUntil(deadlineAfter(0), HOUR_MS, () => false)).toBe(false);
  });

  it("rejects when the signal aborts", async () => {
    const waiting = pollUntil(deadlineAfter(HOUR_MS), HOUR_MS, () => false, AbortSignal.abort());
    await expect(waiting).rejects.toMatchObject({ code: "ABORT_ERR" });
  });
});

describe("withTimeout", () => {
  const never = new Promise<never>(() => undefined);
  const failure = new Error("failed");

  it("settles like the work if that ends first", async () => {
    expect(await withTimeout(Promise.resolve(1), HOUR_MS, () => 2)).toBe(1);
    await expect(withTimeout(Promise.reject(failure), HOUR_MS, () => 2)).rejects.toBe(failure);
  });

  it("settles like the callback after the timeout", async () => {
    expect(await withTimeout(never, 1, () => 2)).toBe(2);
    const fail = () => {
      throw failure;
    };
    await expect(withTimeout(never, 1, fail)).rejects.toBe(failure);
  });
});

describe("abortAfter", () => {
  it("passes on the reason of another signal", () => {
    const other = new AbortController();
    const signal = abortAfter(HOUR_MS, other.signal);
    other.abort("stopping");
    expect(signal.reason).toBe("stopping");
  });

  it("fires after a garbage collection", { timeout: 60_000 }, async () => {
    const script = `
      const signal = (() => {
        const timeout = (${abortAfter})(200);
        const combined = AbortSignal.any([timeout, new AbortController().signal]);
        timeout.addEventListener("abort", console.log);
        timeout.removeEventListener("abort", console.log);
        return combined;
      })();
      setImmediate(gc);
      setTimeout(() => console.log(signal.reason?.name), 300);`;
    const { stdout } = await promisify(execFile)(process.execPath, ["--expose-gc", "-e", script]);
    expect(stdout.trim()).toBe("TimeoutError");
  });
});
