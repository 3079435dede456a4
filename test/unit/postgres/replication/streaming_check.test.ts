import { expect, test } from "vitest";
import { StreamingCheck } from "../../../../src/postgres/replication/streaming_check.js";

const silent = (pid: number) => ({ pid, status: "streaming", hasReceived: false });

test("a walreceiver that keeps reconnecting never streams", () => {
  const check = new StreamingCheck();
  expect([1, 2, 3].map((pid) => check.isStreaming(silent(pid), pid * 5000))).toEqual([false, false, false]);
});

test("a walreceiver streams once it has received a message, or has kept its connection", () => {
  const check = new StreamingCheck();
  expect(check.isStreaming({ ...silent(1), hasReceived: true }, 0)).toBe(true);
  expect([0, 5000].map((nowMs) => check.isStreaming(silent(2), nowMs))).toEqual([false, true]);
  expect(check.isStreaming(null, 6000)).toBe(false);
});
