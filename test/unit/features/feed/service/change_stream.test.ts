import { EventEmitter } from "node:events";
import type { Client } from "pg";
import { expect, test } from "vitest";
import { ChangeStream } from "../../../../../src/features/feed/service/change_stream.js";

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
