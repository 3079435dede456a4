import { expect, test } from "vitest";
import type { RunningPostgres } from "../../../../src/core/messages/postgres.js";
import { CoreAccess } from "../../../../src/sidecar/node/core_access.js";

function startedWith(kind: "primary" | "standby" | null) {
  const clock = { ms: 0, nowMs: () => clock.ms };
  const core = new CoreAccess(clock);
  const loop = { start: () => undefined, deliver: () => undefined };
  core.start(loop as never, {} as never, kind && ({ as: { kind } } as RunningPostgres));
  clock.ms = 10_000;
  return { core, clock };
}

test("a primary counts as responding while it is inspected, but not once its first poll is late", () => {
  const { core, clock } = startedWith("primary");
  expect(core.observedMs).toBe(10_000);
  core.report({ kind: "unanswered", ms: 1_000 });
  clock.ms = 20_000;
  core.report({ kind: "unanswered", ms: 1_000 });
  expect(core.observedMs).toBe(10_000);
});

test("a standby responded at the start, and a server that was not running never", () => {
  expect(startedWith("standby").core.observedMs).toBe(0);
  expect(startedWith(null).core.observedMs).toBe(Number.NEGATIVE_INFINITY);
});
