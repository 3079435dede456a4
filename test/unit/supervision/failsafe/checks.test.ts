import { expect, test } from "vitest";
import type { StandbyView, WalreceiverRow } from "../../../../src/postgres/replication/observe.js";
import type { Request } from "../../../../src/sidecar/http/connection.js";
import {
  certainlyFails,
  passingResponse,
  type Situation,
} from "../../../../src/supervision/failsafe/process/checks.js";

const LAG = "/replica?lag=1MB";
const STREAMING = "/replica?replication_state=streaming";
const ALL = ["/replica", LAG, STREAMING, "/readiness", "/readiness?mode=write", "/sync", "/async", "/health?lag=1"];
const END = 10_000_000n;

const request = (url: string) => ({ method: "GET", url }) as Request;

function standby(changes: { receiver?: Partial<WalreceiverRow>; replayLsn?: bigint; isDelayed?: boolean }): Situation {
  const { receiver, replayLsn = END, isDelayed = false } = changes;
  const walreceiver = { status: "streaming", flushedLsn: END, latestEndLsn: END, ...receiver };
  return {
    checks: {
      isPrimary: false,
      isDelayed,
      passing: [...ALL, "/replica?durable"],
      member: { quorate: {} },
      https: null,
    },
    server: "serving",
    standby: { walreceiver, replayLsn } as StandbyView,
    isRestarting: false,
  };
}

const failing = (situation: Situation) => ALL.filter((url) => passingResponse(request(url), situation) === null);

test.each<[string, Situation, string[]]>([
  ["is caught up", standby({}), []],
  ["has not been observed", { ...standby({}), standby: null }, []],
  ["replays slowly", standby({ replayLsn: 0n }), [LAG, "/readiness"]],
  ["is delayed on purpose", standby({ replayLsn: 0n, isDelayed: true }), [LAG]],
  [
    "receives slowly",
    standby({ replayLsn: 0n, receiver: { flushedLsn: 0n } }),
    [LAG, "/readiness", "/readiness?mode=write"],
  ],
  [
    "does not stream",
    standby({ receiver: { status: "waiting" } }),
    [LAG, STREAMING, "/readiness", "/readiness?mode=write", "/sync"],
  ],
  ["has stopped", { ...standby({}), server: "stopped" }, ALL],
])("the checks of a standby that %s follow the sidecar's rules", (_, situation, expected) => {
  expect(failing(situation)).toEqual(expected);
});

test("a check passes only if it has passed in the sidecar", () => {
  expect(passingResponse(request("/read-only"), standby({}))).toBeNull();
});

test("durable reads are promised only during a planned restart", () => {
  const status = (isRestarting: boolean) =>
    passingResponse(request("/replica?durable"), { ...standby({}), isRestarting })?.status;
  expect([status(true), status(false)]).toEqual([200, undefined]);
});

test("only the path makes a check one for the primary", () => {
  const fails = (url: string) => certainlyFails(request(url), standby({}));
  expect(["/primary", "/leader?x=1", "/replica?tag_site=primary"].map(fails)).toEqual([true, true, false]);
});
