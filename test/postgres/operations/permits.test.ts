import { expect, test } from "vitest";
import { Permits } from "../../../src/postgres/operations/permits.js";

test("a promotion waits for its own permit", async () => {
  const permits = new Permits(new AbortController().signal);
  let permitted = false;
  const waiting = permits.expect(7).then(() => {
    permitted = true;
  });
  permits.give(6);
  await Promise.resolve();
  expect(permitted).toBe(false);
  permits.give(7);
  await waiting;
  expect(permitted).toBe(true);
});

test("rejects pending and new waits when the sidecar shuts down", async () => {
  const ending = new AbortController();
  const permits = new Permits(ending.signal);
  const waiting = permits.expect(1);
  ending.abort();
  await expect(waiting).rejects.toMatchObject({ code: "shutting_down" });
  await expect(permits.expect(2)).rejects.toMatchObject({ code: "shutting_down" });
});
