import { DatabaseError } from "pg";
import { expect, test } from "vitest";
import { NO_CLIENT_PATHS } from "../../../../src/core/messages/probes.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { Duties } from "../../../../src/platform/duties.js";
import { ClientPathMonitor, type PathResult } from "../../../../src/postgres/monitoring/client_path_monitor.js";
import { classifyLoginError, loginProbe } from "../../../../src/postgres/monitoring/login_probe.js";

function monitored() {
  const state = { nowMs: 0, kind: "passed" as PathResult["kind"], failing: null as string | null };
  let everySecond: string | undefined;
  let paths = NO_CLIENT_PATHS;
  const monitor = new ClientPathMonitor({
    targets: () => ({ nodes: ["n1"], failing: state.failing, everySecond }),
    probe: async () => ({ kind: state.kind, error: "refused", failsLogin: false }),
    duty: new Duties(() => undefined).add("client_path"),
    stallMs: 3_500,
    nowMs: () => state.nowMs,
    report: (reported) => {
      paths = reported;
    },
  });
  return async (kind: PathResult["kind"], forMs: number, failing: string | null = null, decisive?: string) => {
    everySecond = decisive;
    Object.assign(state, { kind, failing });
    for (const untilMs = state.nowMs + forMs; state.nowMs < untilMs; state.nowMs += 500) await monitor.check();
    return paths;
  };
}

test("reports a failure that outlasts a stall, until a probe passes", async () => {
  const run = monitored();
  expect(await run("failed", 3_000)).toEqual(NO_CLIENT_PATHS);
  expect(await run("passed", 5_000)).toEqual(NO_CLIENT_PATHS);
  expect(await run("failed", 4_000)).toMatchObject({ failed: [{ node: "n1" }] });
  expect(await run("unknown", 10_000)).toMatchObject({ failed: [{ node: "n1" }] });
  expect(await run("passed", 10_000)).toEqual(NO_CLIENT_PATHS);
});

test("ignores the handovers of a port in a loop of sidecar restarts", async () => {
  const run = monitored();
  for (let restarts = 0; restarts < 5; restarts++) {
    expect(await run("failed", 3_000)).toEqual(NO_CLIENT_PATHS);
    expect(await run("passed", 1_000)).toEqual(NO_CLIENT_PATHS);
  }
});

test("a node whose result becomes decisive is probed without waiting for the usual interval", async () => {
  const run = monitored();
  await run("passed", 1_000);
  expect(await run("failed", 4_000, null, "n1")).toMatchObject({ failed: [{ node: "n1" }] });
  expect(await run("passed", 1_000, null, "n1")).toEqual(NO_CLIENT_PATHS);
});

test("a node does better only if it passes after another has failed", async () => {
  const run = monitored();
  await run("passed", 500);
  expect(await run("failed", 500, "n2")).toEqual(NO_CLIENT_PATHS);
  expect(await run("passed", 500, "n2")).toEqual({ failed: [], passed: ["n1"] });
});

test.each([
  [{ code: "58P01" }, "failed"],
  [{ code: "XX000" }, "failed"],
  [{ code: "XX000", where: "PL/pgSQL function on_login()" }, "unknown"],
  [{ code: "53300" }, "unknown"],
  [{ code: "57P03" }, "unknown"],
  [{ code: "28P01" }, "unknown"],
  [{ code: "42501" }, "passed"],
])("classifies the login error %o as %s", (fields, kind) => {
  expect(classifyLoginError(Object.assign(new DatabaseError("", 0, "error"), fields))).toMatchObject({ kind });
});

test("a refused connection fails, and stops no driver", async () => {
  const [port = 0] = await freePorts(1);
  const result = await loginProbe({ host: "127.0.0.1", port }, "user", "password", { kind: "supervised" });
  expect(result).toMatchObject({ kind: "failed", failsLogin: false });
});
