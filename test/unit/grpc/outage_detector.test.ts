import { expect, onTestFinished, test, vi } from "vitest";
import { OutageDetector } from "../../../src/grpc/outage_detector.js";
import type { TcpProbeResult } from "../../../src/platform/tcp_probe.js";

function detect(initial: TcpProbeResult) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const probe = vi.fn(async () => initial);
  const onEnded = vi.fn();
  const detector = new OutageDetector({ silenceMs: 1_500, probe, onEnded });
  detector.restart();
  return { detector, probe, onEnded };
}

test("a peer that sends heartbeats is never probed", async () => {
  const { detector, probe } = detect("accepted");
  for (let i = 0; i < 10; i++) {
    await vi.advanceTimersByTimeAsync(500);
    detector.restart();
  }
  expect(probe).not.toHaveBeenCalled();
});

test.for(["accepted", "refused"] as const)("a silent peer whose host has %s keeps its connection", async (result) => {
  const { probe, onEnded } = detect(result);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(probe).toHaveBeenCalled();
  expect(onEnded).not.toHaveBeenCalled();
});

test("the end of an outage is reported once", async () => {
  const { probe, onEnded } = detect("unanswered");
  await vi.advanceTimersByTimeAsync(5_000);
  expect(onEnded).not.toHaveBeenCalled();
  probe.mockResolvedValue("accepted");
  await vi.advanceTimersByTimeAsync(100);
  expect(onEnded).toHaveBeenCalledOnce();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(onEnded).toHaveBeenCalledOnce();
});

test("a host that stays down is probed less and less often", async () => {
  const { probe } = detect("unanswered");
  await vi.advanceTimersByTimeAsync(600_000);
  probe.mockClear();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(probe.mock.calls.length).toBeLessThanOrEqual(12);
});
