import { execFileSync } from "node:child_process";
import { constants, openSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LogWriter, QUEUE_MAX_BYTES } from "../../../../src/platform/telemetry/log_writer.js";
import { tempDir } from "../../../support/temp_dir.js";

test("a blocked log keeps a limited number of lines, and later writes them in order and counts the rest", async () => {
  const path = join(await tempDir(), "pipe");
  execFileSync("mkfifo", [path]);
  const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const writer = new LogWriter(fd);
  const dropped = new Promise((resolve) => {
    writer.onDropped = resolve;
  });
  // Each is longer than the pipe's buffer, so it is written in parts.
  const lines = Array.from({ length: 67 }, (_, i) => `${i}\n`.padStart(QUEUE_MAX_BYTES / 64));
  for (const line of lines) writer.write(line);
  expect([await writer.flush(), writer.isBackedUp]).toEqual([false, true]);

  let text = "";
  const reader = new Socket({ fd }).on("data", (chunk) => {
    text += chunk;
  });
  onTestFinished(() => void reader.destroy());
  expect(await dropped).toBe(3);
  await expect.poll(() => text.length).toBe(QUEUE_MAX_BYTES);
  expect(text.trim().split(/\s+/)).toEqual(lines.slice(0, 64).map((line) => line.trim()));
  expect(await writer.flush()).toBe(true);
}, 30_000);
