import { appendFile, rm, symlink, truncate, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { rotateIfNeeded } from "../../../../src/postgres/server/log_files.js";
import { LINE_BYTES, LogForwarder } from "../../../../src/postgres/server/log_forwarder.js";
import { tempDir } from "../../../support/temp_dir.js";

async function forwarding(before: string | null) {
  const logFile = join(await tempDir(), "postgres.log");
  if (before !== null) await writeFile(logFile, before);
  const lines: string[] = [];
  const warn = vi.fn();
  const isBackedUp = vi.fn(() => false);
  const write = (line: string, truncated: boolean) => lines.push(truncated ? `${line}...` : line);
  const forwarder = await LogForwarder.start({ logFile, dataDir: dirname(logFile), write, isBackedUp, warn });
  onTestFinished(() => forwarder.close());
  return {
    logFile,
    lines,
    warn,
    isBackedUp,
    forwarder,
    append: (text: string | Buffer) => appendFile(logFile, text),
    rotate: (bytes: number) => forwarder.followRotation(() => rotateIfNeeded(logFile, bytes)),
    expectLines: (expected: readonly string[]) => expect.poll(() => lines).toEqual(expected),
  };
}

test("forwards only new lines, and joins a line that is written in parts", async () => {
  const { append, expectLines } = await forwarding("old\n");
  const bytes = Buffer.from("one\nzwölf\n");
  await append(bytes.subarray(0, 7));
  await expectLines(["one"]);
  await append(bytes.subarray(7));
  await expectLines(["one", "zwölf"]);
});

test("follows a log that is created, truncated and removed", async () => {
  const { logFile, append, expectLines, warn } = await forwarding(null);
  await append("the first\n");
  await expectLines(["the first"]);
  await truncate(logFile);
  await append("second\n");
  await expectLines(["the first", "second"]);
  await rm(logFile);
  await append("3\n");
  await expectLines(["the first", "second", "3"]);
  expect(warn).not.toHaveBeenCalled();
});

test("pauses while the output is backed up, and neither loses nor repeats a line at a rotation", async () => {
  const { append, rotate, expectLines, lines, isBackedUp, warn } = await forwarding("old\n".repeat(10));
  isBackedUp.mockReturnValue(true);
  await append("one\ntw");
  await rotate(20);
  await append(`o\n${"x".repeat(100)}\n`);
  await expect.poll(() => isBackedUp.mock.calls.length).toBeGreaterThan(1);
  expect(lines).toEqual([]);
  isBackedUp.mockReturnValue(false);
  await expectLines(["one", "two", "x".repeat(100)]);
  expect(warn).not.toHaveBeenCalled();
});

test("reports that it skips lines if the log is rotated twice during a pause", async () => {
  const { append, rotate, expectLines, isBackedUp, warn } = await forwarding("old\n");
  isBackedUp.mockReturnValue(true);
  await append("one\n");
  await rotate(4);
  await append("two\nsix\n");
  await rotate(4);
  isBackedUp.mockReturnValue(false);
  await expectLines(["six"]);
  expect(warn).toHaveBeenCalledOnce();
});

test("cuts off a long line", async () => {
  const { append, expectLines } = await forwarding("");
  const longest = "x".repeat(LINE_BYTES);
  await append(`${longest}\n${longest.repeat(20)}\nnext\n`);
  await expectLines([longest, `${longest}...`, "next"]);
});

test("close forwards the last lines in order, but not an unlimited backlog", async () => {
  const { append, lines, forwarder } = await forwarding("");
  const all = Array.from({ length: 100_000 }, (_, index) => String(index));
  await append(`${all.join("\n")}\n`);
  await forwarder.close();
  expect(lines.length).toBeGreaterThan(1000);
  expect(lines.length).toBeLessThan(all.length);
  expect(lines).toEqual(all.slice(0, lines.length));
});

test("reports a persistent error once, and recovers", async () => {
  const { logFile, append, expectLines, isBackedUp, warn } = await forwarding(null);
  await symlink(logFile, logFile);
  await expect.poll(() => isBackedUp.mock.calls.length).toBeGreaterThan(2);
  await rm(logFile);
  await append("one\n");
  await expectLines(["one"]);
  expect(warn).toHaveBeenCalledOnce();
});
