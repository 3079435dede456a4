/** Output to a pipe, whose reader can be arbitrarily slow. Node.js queues the unread text in memory. */
import type { Writable } from "node:stream";
import type { Output } from "../../admin_client/context.js";

/** Resolves once the queue is empty, or the reader has closed the pipe. Errors go to the stream's listeners. */
export async function flushed(stream: Writable): Promise<void> {
  if (stream.writableLength > 0) await new Promise((resolve) => stream.write("", resolve));
}

export function streamOutput(stream: Writable): Output {
  return { write: (text) => stream.write(text), flushed: () => flushed(stream) };
}

/** Takes the next item only once the output has been flushed, so that a long list does not accumulate in memory. */
export async function* withBackpressure<Item>(output: Output, items: AsyncIterable<Item>): AsyncIterable<Item> {
  for await (const item of items) {
    yield item;
    await output.flushed?.();
  }
}
