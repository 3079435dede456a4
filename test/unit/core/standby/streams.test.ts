import { expect, test } from "vitest";
import { trackStreaming } from "../../../../src/core/standby/reports.js";
import type { StepContext } from "../../../../src/core/state/step_context.js";
import { nodeAt } from "../term/lease_nodes.js";

/** A follower that connected at time 0. */
function follower(): StepContext {
  const ctx = nodeAt("n2", 0);
  ctx.setPostgres({
    receiver: { leader: "n1", term: 2n, connectStartedMs: 0, streamsSinceMs: null },
    streaming: false,
  });
  return ctx;
}

function observeStream(ctx: StepContext, nowMs: number, streaming: boolean): number | undefined {
  ctx.set({ nowMs });
  trackStreaming(ctx, streaming);
  ctx.setPostgres({ streaming });
  return ctx.postgres.receiver?.connectStartedMs;
}

test("restarts the connection timeout when an established stream ends", () => {
  const ctx = follower();
  observeStream(ctx, 100, true);
  observeStream(ctx, 50_000, true);
  expect(observeStream(ctx, 60_000, false)).toBe(60_000);
});

test("does not count connections that end immediately as streaming, as when the WAL was removed", () => {
  const ctx = follower();
  for (let nowMs = 1000; nowMs < 30_000; nowMs += 5000) {
    observeStream(ctx, nowMs, true);
    expect(observeStream(ctx, nowMs + 300, false)).toBe(0);
  }
});
