import { describe, expect, test } from "vitest";
import type { ClockPort } from "../../../../src/core/ports.js";
import { RequestScheduler } from "../../../../src/sidecar/http/scheduling.js";
import { observedMaxMs } from "../../../../src/sidecar/http/view.js";
import { StandbyLag } from "../../../../src/sidecar/node/standby_lag.js";
import { LoopSource } from "../../../../src/sidecar/node/status_source.js";
import { ScriptedPorts } from "../event_loop/scripted_ports.js";

/** The scripted clock does not advance by itself. Here, waiting advances it. */
function sourceOf(scripted: ScriptedPorts, observedMs = () => scripted.nowMs): LoopSource {
  const clock: Pick<ClockPort, "nowMs" | "after"> = {
    nowMs: () => scripted.nowMs,
    after: (ms, callback) => {
      scripted.nowMs += ms;
      queueMicrotask(callback);
      return () => undefined;
    },
  };
  return new LoopSource({
    loop: scripted.loop,
    clock,
    turns: new RequestScheduler(),
    lag: new StandbyLag(),
    observedMs,
    snapshot: () => {
      throw new Error("unexpected call of snapshot");
    },
  });
}

const RECRUIT = {
  kind: "recruit",
  call: "c1",
  from: { node: "n2", incarnation: "n2-a", systemIdentifier: null },
  request: { term: 5n, attempt: { node: "n2", nonce: "x" }, seen: null, acceptsUnreplayed: false },
} as const;

describe("status from the main loop", () => {
  test("runs a step, so that the status is current", async () => {
    const scripted = new ScriptedPorts();
    scripted.autoPersist = true;
    scripted.loop.start();
    scripted.nowMs = 10_000;
    const result = await sourceOf(scripted).readView();
    expect(result.kind).toBe("current");
    expect(scripted.loop.state.volatile.nowMs).toBe(10_000);
  });

  test("shares one step among concurrent requests", async () => {
    const scripted = new ScriptedPorts();
    scripted.autoPersist = true;
    scripted.loop.start();
    scripted.nowMs = 10_000;
    const source = sourceOf(scripted);
    await source.readView();
    scripted.nowMs += 20;
    await Promise.all(Array.from({ length: 50 }, () => source.readView()));
    expect(scripted.loop.state.volatile.nowMs).toBe(10_000);
  });

  test("is stuck on a hung disk but not on a slow one", async () => {
    const scripted = new ScriptedPorts();
    scripted.loop.start();
    scripted.loop.deliver(RECRUIT);
    expect(scripted.writes).toHaveLength(1);
    const source = sourceOf(scripted);
    expect((await source.readView()).kind).toBe("stuck");
    const waiting = source.readView();
    scripted.writes[0]?.finish(null);
    expect((await waiting).kind).toBe("current");
  });

  test("is stuck permanently after the loop has ended", async () => {
    const scripted = new ScriptedPorts();
    scripted.loop.start();
    scripted.loop.end();
    expect((await sourceOf(scripted).readView()).kind).toBe("stuck");
  });

  test("does not report PostgreSQL as alive if the last observation is too old", async () => {
    const scripted = new ScriptedPorts();
    scripted.loop.start();
    const { state } = scripted.loop;
    const running = { ...state.volatile.postgres, process: "running" } as const;
    const loop = {
      settled: true,
      state: { ...state, volatile: { ...state.volatile, postgres: running } },
      deliver: () => undefined,
    };
    const aliveAfter = async (ms: number) => {
      const clock = { nowMs: () => 0, after: () => () => undefined };
      const snapshot = () => {
        throw new Error("unexpected call of snapshot");
      };
      const result = await new LoopSource({
        loop,
        clock,
        turns: new RequestScheduler(),
        snapshot,
        lag: new StandbyLag(),
        observedMs: () => -ms,
      }).readView();
      return result.kind === "current" && result.view.local.alive;
    };
    const maxMs = observedMaxMs(state);
    expect([await aliveAfter(maxMs), await aliveAfter(maxMs + 1), await aliveAfter(Number.POSITIVE_INFINITY)]).toEqual([
      ...[true, false, false],
    ]);
  });
});
