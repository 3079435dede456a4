import { EventEmitter } from "node:events";
import { describe, expect, test } from "vitest";
import { parseWallTime, registerSwitchover, untilWallTime } from "../../../src/commands/switchover.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { statusOf } from "../cli/statuses.js";
import { createPeer } from "../grpc/test_peers.js";

const NOON = new Date(2026, 0, 31, 12, 0).getTime();

test.each<[string, number | undefined]>([
  ["12:30", new Date(2026, 0, 31, 12, 30).getTime()],
  ["12:00", new Date(2026, 1, 1, 12, 0).getTime()],
  ["3:05", new Date(2026, 1, 1, 3, 5).getTime()],
  ["2026-03-01 03:00", new Date(2026, 2, 1, 3, 0).getTime()],
  ["2026-03-01T03:00Z", Date.UTC(2026, 2, 1, 3, 0)],
  ["24:00", undefined],
  ["2026-13-01T03:00", undefined],
  ["3", undefined],
  ["tomorrow", undefined],
])("%s", (text, atMs) => {
  expect(parseWallTime(text, NOON)).toBe(atMs);
});

describe("switchover --at", () => {
  test("rejects an invalid time and a time in the past", async () => {
    const { file } = await servedCluster();
    const at = (time: string) => cli(["switchover", "-c", file, "--at", time], [registerSwitchover]);
    const [invalid, past] = [await at("soon"), await at("2020-01-01T00:00")];
    expect([invalid.code, errorCode(invalid)]).toEqual([64, "invalid_argument"]);
    expect([past.code, errorCode(past)]).toEqual([64, "time_in_past"]);
  });

  test("sends no request before the scheduled time or after Ctrl-C", async () => {
    const { file, portOf } = await servedCluster();
    const received: string[] = [];
    const snapshot = () => JSON.stringify(statusOf());
    await createPeer({
      id: "n1",
      port: portOf("n1"),
      peers: [],
      snapshot,
      deliver: ({ kind }) => void received.push(kind),
    }).transport.start();
    const signals = new EventEmitter();
    const run = cli(
      ["switchover", "-c", file, "--at", "2099-01-01T00:00"],
      [registerSwitchover],
      {},
      { interrupts: signals },
    );
    while (signals.listenerCount("SIGINT") === 0) await new Promise((resolve) => setTimeout(resolve, 10));
    signals.emit("SIGINT");
    expect([(await run).code, received]).toEqual([130, []]);
  });

  test("proceeds at the scheduled time", async () => {
    const beganMs = Date.now();
    expect(await untilWallTime(beganMs + 200, new EventEmitter())).toBe(true);
    expect(Date.now() - beganMs).toBeGreaterThanOrEqual(200);
  });
});
