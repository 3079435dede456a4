import { mkdir, open, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createLog } from "../../../../src/platform/telemetry/log.js";
import { forwardPostgresLog } from "../../../../src/sidecar/node/postgres_log.js";
import { tempDir } from "../../../support/temp_dir.js";

async function setUp() {
  const dir = await tempDir();
  await mkdir(join(dir, "postgres"));
  const handle = await open(join(dir, "output"), "w");
  onTestFinished(() => handle.close());
  const onLine = vi.fn();
  const log = createLog({ level: "error", base: { node: "n1" }, fd: handle.fd, onLine });
  const start = (setting?: string) =>
    forwardPostgresLog({ stateDir: dir, dataDir: dir }, log, { QUORATE_FORWARD_POSTGRES_LOG: setting });
  return { dir, log, onLine, start };
}

test("forwarding is off by default, and an unknown value is refused", async () => {
  const { start } = await setUp();
  for (const setting of [undefined, "", "off"]) expect(await start(setting)).toBeNull();
  await expect(start("yes")).rejects.toMatchObject({ code: "start_refused" });
});

test("lines are logged as JSON at any log level, without passwords, and are not kept for support bundles", async () => {
  const { dir, onLine, start } = await setUp();
  // As after a failed reload. The output must still be a single line.
  const abandoned = await start("on");
  const forwarder = await start("on");
  await writeFile(join(dir, "postgres", "postgres.log"), `\t"a" 100%s password 'hunter2'\n`);
  await forwarder?.close();
  await abandoned?.close();
  await expect
    .poll(async () => JSON.parse(await readFile(join(dir, "output"), "utf8")))
    .toMatchObject({ mark: "postgres_log", node: "n1", level: "info", msg: `\t"a" 100%s password [hidden]` });
  expect(onLine).not.toHaveBeenCalled();
});

test("the log is backed up until its buffer has been written", async () => {
  const { log } = await setUp();
  expect(log.isBackedUp()).toBe(false);
  for (let line = 0; line < 100; line++) log.logger.error("x".repeat(1000));
  expect(log.isBackedUp()).toBe(true);
  await expect.poll(log.isBackedUp).toBe(false);
});
