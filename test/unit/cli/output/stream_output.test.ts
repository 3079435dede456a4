import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { streamOutput, withBackpressure } from "../../../../src/cli/output/stream_output.js";
import { printableOutput } from "../../../../src/cli/output/terminal.js";

test("a list is produced no faster than it is read", async () => {
  const pipe = new PassThrough({ highWaterMark: 1 });
  const output = printableOutput(streamOutput(pipe));
  let produced = 0;
  async function* digits() {
    while (produced < 10) yield String(produced++);
  }
  const printing = (async () => {
    for await (const digit of withBackpressure(output, digits())) output.write(digit);
    pipe.end();
  })();
  await setImmediate();
  expect(produced).toBe(1);
  expect(await text(pipe)).toBe("0123456789");
  await printing;
});
