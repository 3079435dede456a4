import { expect, test } from "vitest";
import { createLog } from "../../../../src/platform/telemetry/log.js";
import { RecentLines, readLine } from "../../../../src/platform/telemetry/recent_lines.js";

const HOUR_MS = 3_600_000;

test("keeps the lines of the last hour, and reports whether any were dropped", () => {
  let nowMs = 0;
  const lines = new RecentLines(() => nowMs);
  lines.add('{"level":"info","time":"t","msg":"old"}');
  nowMs = HOUR_MS + 1;
  lines.add('<4>{"level":"warn","time":"t","mark":"m","msg":"new"}');
  expect(lines.read()).toEqual({ whole: true, lines: [{ at: "t", level: "warn", mark: "m", text: "new" }] });
  for (let i = 0; i < 1000; i++) lines.add(JSON.stringify({ msg: "x".repeat(10_000) }));
  const { whole, lines: kept } = lines.read();
  expect(whole).toBe(false);
  expect(kept.length).toBeLessThan(1000);
  expect(kept.at(-1)?.text.length).toBeLessThan(2000);
});

test("receives the lines that the logger writes", () => {
  const lines = new RecentLines();
  const { logger } = createLog({ level: "info", base: {}, fd: 1, onLine: lines.add, prefixed: true });
  logger.debug("not written");
  logger.warn({ mark: "m" }, "a test writes this line");
  expect(lines.read().lines).toMatchObject([{ level: "warn", mark: "m", text: "a test writes this line" }]);
});

test("a line keeps the error message, but not the error detail or the output of a callback", () => {
  const err = { message: "duplicate key", detail: "Key (mail)=(ada@example.org) already exists." };
  expect(readLine(JSON.stringify({ msg: "it failed", err })).text).toBe("it failed: duplicate key");
  const failed = "callbacks.on_start failed for leader: exit code 1: a secret; run it by hand: x";
  expect(readLine(JSON.stringify({ msg: failed })).text).toMatch(/^(?!.*secret).*callbacks\.on_start/);
  expect(readLine("Error: not JSON").text).toBe("Error: not JSON");
});

test.each([1, 1000])("a failed callback is recognized by its event name, with %i words of output", (words) => {
  const lines = new RecentLines();
  const fields = { mark: "callback_failed", event: "on_stop", role: "replica", msg: "secret ".repeat(words) };
  lines.add(`<4>${JSON.stringify(fields)}\n`);
  expect(lines.read().lines[0]?.text).toMatch(/^(?!.*secret).*on_stop.*replica/);
});
