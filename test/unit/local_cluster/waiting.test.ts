import { expect, it } from "vitest";
import { until } from "../../../src/local_cluster/waiting.js";

it("a wait continues while its probe returns null or undefined", async () => {
  const results = [null, undefined, 0];
  const wait = { what: "a probe result", deadlineMs: 10_000, everyMs: 1, signal: new AbortController().signal };
  expect(await until(() => results.shift(), wait)).toBe(0);
  expect(results).toEqual([]);
});
