import { EventEmitter } from "node:events";
import { queryObjects } from "node:v8";
import type { Client } from "pg";
import { expect, onTestFinished, test } from "vitest";
import { ChangeStream } from "../../../../../src/features/feed/service/change_stream.js";
import { Decoder } from "../../../../../src/features/feed/service/pgoutput.js";

/** Returns the error that ends a stream after a warning from the server function `routine` and a closed connection. */
async function failureAfterWarning(routine: string): Promise<unknown> {
  const stream = { destroy: () => undefined, resume: () => undefined };
  const connection = Object.assign(new EventEmitter(), { stream, query: () => undefined });
  const client = Object.assign(new EventEmitter(), {
    connection,
    query: (submitted: ChangeStream) => submitted.submit(connection as unknown as Client["connection"]),
  });
  const options = { slot: "orders", publications: "'orders'", from: 0n };
  const changes = new ChangeStream(client as unknown as Client, options, { onBegin: () => undefined });
  client.emit("notice", { code: "55000", message: "a warning", routine });
  connection.emit("end");
  return Promise.resolve(changes.next()).catch((error: unknown) => error);
}

test("a skipped publication ends the stream with place_lost", async () => {
  expect(await failureAfterWarning("LoadPublications")).toMatchObject({ code: "place_lost" });
});

test("a wait for a disconnected standby does not lose the position", async () => {
  const failure = await failureAfterWarning("StandbySlotsHaveCaughtup");
  expect(failure).toBeInstanceOf(Error);
  expect(failure).not.toHaveProperty("code");
});

test("consumed messages are released while the consumer stays behind", () => {
  class Insert {
    readonly kind = "insert";
    readonly table = { schema: "", name: "", columns: [] };
    constructor(readonly row: { id: string }) {}
  }
  // A spy would keep each result.
  const { decode } = Decoder.prototype;
  let sent = 0;
  Decoder.prototype.decode = () => new Insert({ id: String(sent++) });
  let isPaused = false;
  const stream = { pause: () => (isPaused = true), resume: () => (isPaused = false) };
  const client = Object.assign(new EventEmitter(), { connection: { stream }, query: () => undefined });
  const options = { slot: "orders", publications: "'orders'", from: 0n };
  const changes = new ChangeStream(client as unknown as Client, options, { onBegin: () => undefined });
  onTestFinished(() => {
    Decoder.prototype.decode = decode;
    changes.stop();
  });
  const chunk = Buffer.alloc(1024, "w");
  for (let id = 0; id < 20_000; id++) {
    while (!isPaused) changes.handleCopyData({ chunk });
    expect((changes.next() as Insert).row.id).toBe(String(id));
  }
  expect(queryObjects(Insert, { format: "count" })).toBeLessThan(2500);
});
