import { expect, test } from "vitest";
import { PromotionPermits } from "../../../../src/postgres/operations/permits.js";

test("a promotion waits for its own permit", async () => {
  const permits = new PromotionPermits(new AbortController().signal);
  let permitted = false;
  const waiting = permits.expect(7).then(() => {
    permitted = true;
  });
  permits.grant(6);
  await Promise.resolve();
  expect(permitted).toBe(false);
  permits.grant(7);
  await waiting;
  expect(permitted).toBe(true);
});

test("rejects pending and new waits when the sidecar shuts down", async () => {
  const shutdown = new AbortController();
  const permits = new PromotionPermits(shutdown.signal);
  const waiting = permits.expect(1);
  shutdown.abort();
  await expect(waiting).rejects.toMatchObject({ code: "shutting_down" });
  await expect(permits.expect(2)).rejects.toMatchObject({ code: "shutting_down" });
});
