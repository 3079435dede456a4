import { expect, it } from "vitest";
import { until } from "../../src/local_cluster/waiting.js";

it("a wait goes on while its probe finds nothing, be that null or undefined", async () => {
  const answers = [null, undefined, 0];
  const wait = { what: "an answer", deadlineMs: 10_000, everyMs: 1, signal: new AbortController().signal };
  expect(await until(() => answers.shift(), wait)).toBe(0);
  expect(answers).toEqual([]);
});
