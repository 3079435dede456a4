import { appendFile, open, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { Duties } from "../../../../src/platform/duties.js";
import {
  LOG_FILES,
  LogRotator,
  readLogErrorsSince,
  rotateIfNeeded,
} from "../../../../src/postgres/server/log_files.js";
import { tempDir } from "../../../support/temp_dir.js";

const lines = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, i) => `line ${String(from + i).padStart(6, "0")}\n`).join("");

describe("PostgreSQL log rotation", () => {
  test("rotates while PostgreSQL keeps writing to the same open file", async () => {
    const log = join(await tempDir(), "postgres.log");
    const postgres = await open(log, "a");
    onTestFinished(() => postgres.close());
    expect(await rotateIfNeeded(log, 1200)).toBeNull();
    for (let round = 0; round < LOG_FILES + 2; round++) {
      await postgres.appendFile(lines(round * 110, (round + 1) * 110));
      expect(await rotateIfNeeded(log, 1200)).toBeGreaterThan(0);
      expect(await readFile(log, "utf8")).toBe("");
    }
    await postgres.appendFile("the next line\n");
    expect(await readFile(log, "utf8")).toBe("the next line\n");
    const names = ["postgres.log", "postgres.log.1", "postgres.log.2", "postgres.log.3"];
    expect((await readdir(join(log, ".."))).sort()).toEqual(names);
    expect(await readFile(`${log}.1`, "utf8")).toBe(lines(550, 660).slice(-1200));
    expect(await readFile(`${log}.3`, "utf8")).toBe(lines(330, 440).slice(-1200));
  });

  test("keeps the tail of a log that grew while no sidecar was running", async () => {
    const log = join(await tempDir(), "postgres.log");
    await writeFile(log, lines(0, 10_000));
    await rotateIfNeeded(log, 1200);
    expect(await readFile(`${log}.1`, "utf8")).toBe(lines(9_900, 10_000));
  });

  test("stays within the size limit if a rotated file grew while it was copied", async () => {
    const log = join(await tempDir(), "postgres.log");
    await writeFile(`${log}.1`, lines(110, 300));
    await writeFile(`${log}.2`, lines(0, 110));
    await writeFile(log, lines(300, 410));
    await rotateIfNeeded(log, 1200);
    expect((await readdir(join(log, ".."))).sort()).toEqual(["postgres.log", "postgres.log.1", "postgres.log.2"]);
    expect(await readFile(`${log}.2`, "utf8")).toBe(lines(110, 300));
  });

  test("runs for the lifetime of the sidecar", async () => {
    const log = join(await tempDir(), "postgres.log");
    const shutdown = new AbortController();
    onTestFinished(() => shutdown.abort());
    new LogRotator({
      logFile: log,
      logKeepBytes: 4800,
      duties: new Duties(() => undefined),
      shutdownSignal: shutdown.signal,
    });
    await writeFile(log, lines(0, 110));
    await expect.poll(async () => (await stat(log)).size, { timeout: 10_000 }).toBe(0);
  });

  test("finds the cause of a failed startup, even if the log was truncated in the meantime", async () => {
    const log = join(await tempDir(), "postgres.log");
    await writeFile(log, "FATAL:  of an earlier start\n");
    const { size } = await stat(log);
    await appendFile(log, "LOG:  starting\nFATAL:  no such library\n");
    expect(await readLogErrorsSince(log, size)).toBe(`FATAL:  no such library (${log})`);
    await writeFile(log, "FATAL:  other\n");
    expect(await readLogErrorsSince(log, size)).toBe(`FATAL:  other (${log})`);
  });
});
