import { expect, test, vi } from "vitest";
import type { Event } from "../../../../src/core/messages/events.js";
import { hasSuccessor } from "../../../../src/core/view/electability.js";
import { SystemClock } from "../../../../src/sidecar/event_loop/clock.js";
import type { Loop } from "../../../../src/sidecar/event_loop/loop.js";
import { switchOverBeforeShutdown } from "../../../../src/sidecar/node/shutdown.js";

vi.mock("../../../../src/core/view/electability.js");

/** Runs a handover that completes at poll `completesAt`. The process stalls for 400 ms after each poll. */
async function stalledHandover(successorAt: (poll: number) => boolean, completesAt: number): Promise<boolean> {
  const volatile = { leading: { stage: "established" }, leaderTransfer: { stage: "draining" } as object | null };
  const state = { config: { self: "n1", timings: { establishMs: 1_000_000 } }, volatile };
  let polls = 0;
  vi.mocked(hasSuccessor).mockImplementation(() => {
    if (++polls === completesAt) volatile.leaderTransfer = null;
    return successorAt(polls);
  });
  const loop = { settled: true, state, deliver: () => undefined };
  await switchOverBeforeShutdown({ loop: loop as unknown as Loop, clock: { nowMs: () => polls * 400 } as SystemClock });
  return volatile.leaderTransfer === null;
}

test("a stall does not abandon the handover, even if heartbeats are overdue right after it", async () => {
  expect(await stalledHandover(() => true, 5)).toBe(true);
  expect(await stalledHandover((poll) => poll !== 2 && poll !== 3, 5)).toBe(true);
});

test("a leader without a possible successor stops waiting", async () => {
  expect(await stalledHandover(() => false, 200)).toBe(false);
});

test("a leader that is shutting down cancels a switchover that is still waiting", async () => {
  const delivered: Event[] = [];
  const volatile = { leading: { stage: "established" }, leaderTransfer: { stage: "waiting", cause: "a new disk" } };
  const loop = {
    settled: true,
    state: { config: { self: "n1", timings: { establishMs: 1 } }, volatile },
    deliver: (event: Event) => {
      delivered.push(event);
      Object.assign(volatile, { leaderTransfer: null });
    },
  };
  await switchOverBeforeShutdown({ loop: loop as unknown as Loop, clock: new SystemClock() });
  expect(delivered).toMatchObject([
    { kind: "cancel_request", request: { cause: "a new disk" } },
    { kind: "switchover", request: { to: null, force: true } },
  ]);
});

test.for([
  ["accepted", ["pg-2"]],
  ["refused", ["pg-2", null]],
] as const)("the core chooses the successor only if the preferred one is refused: %s", async ([outcome, targets]) => {
  const requested: (string | null)[] = [];
  const postgres = { process: "running", op: null };
  const volatile = { leading: { stage: "established", term: 2n }, leaderTransfer: null, postgres };
  const loop = {
    settled: true,
    state: { config: { self: "pg-1", timings: { establishMs: 1 } }, volatile },
    deliver: (event: Event) => {
      if (event.kind === "switchover") requested.push(event.request.to);
      if (outcome === "accepted") Object.assign(volatile, { leading: null });
    },
  };
  const kubernetes = { preferredSuccessor: () => Promise.resolve("pg-2") };
  await switchOverBeforeShutdown({ loop: loop as unknown as Loop, clock: new SystemClock(), kubernetes });
  expect(requested).toEqual(targets);
});
