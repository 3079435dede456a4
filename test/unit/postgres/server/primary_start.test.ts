import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { crc32c } from "../../../../src/postgres/data_directory/crc32c.js";
import { safeStart } from "../../../../src/postgres/server/safe_start.js";
import type { SafeStartOptions } from "../../../../src/postgres/server/start_options.js";
import { AcceptedSettings, startAccepted } from "../../../../src/postgres/validation/accepted_settings.js";

/** A cleanly shut down data directory, and a `postgres` that records each run and exits. */
async function stoppedPrimary() {
  const root = await mkdtemp(join(tmpdir(), "quorate-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const [dataDir, stateDir, runs] = [join(root, "data"), join(root, "state"), join(root, "runs")];
  for (const dir of ["global", "pg_wal/archive_status", "pg_tblspc"])
    await mkdir(join(dataDir, dir), { recursive: true, mode: 0o700 });
  await mkdir(stateDir);
  const control = Buffer.alloc(8192);
  // The version, the state "shut down", the timeline, and the sizes of WAL pages and segments.
  for (const [offset, value] of [
    [8, 1300],
    [16, 1],
    [48, 2],
    [224, 8192],
    [228, 2 ** 24],
  ] as const)
    control.writeUInt32LE(value, offset);
  control.writeUInt32LE(crc32c(control.subarray(0, 288)), 288);
  await writeFile(join(dataDir, "global", "pg_control"), control);
  const files = { PG_VERSION: "15\n", "standby.signal": "", "postgresql.conf": "", "postgresql.auto.conf": "" };
  for (const [name, content] of Object.entries(files)) await writeFile(join(dataDir, name), content);
  const script = `#!/bin/sh\n{ [ -e "$2/standby.signal" ] && echo standby || echo primary; } >> "${runs}"\nexit 1\n`;
  await writeFile(join(root, "postgres"), script, { mode: 0o755 });
  const { username: name, uid, gid } = userInfo();
  const start = {
    binaries: { binDir: root, version: "15.0", major: 15 },
    user: { name, uid, gid },
    dataDir,
    stateDir,
    port: 5432,
    listenAddresses: [] as readonly string[],
    hba: { superuser: "postgres", replicationUser: "replicator" },
    asPrimary: true,
  } as SafeStartOptions;
  return { start, runs, standbySignal: join(dataDir, "standby.signal") };
}

test("a failed start as a primary restores standby.signal", async () => {
  const { start, runs, standbySignal } = await stoppedPrimary();
  await expect(safeStart(start)).rejects.toThrow();
  expect(await readFile(runs, "utf8")).toBe("primary\n");
  expect(existsSync(standbySignal)).toBe(true);
});

test("fencing during the preparation prevents a start as a primary, and keeps the new settings", async () => {
  const { start, runs, standbySignal } = await stoppedPrimary();
  const [fencing, reason, ignore] = [new AbortController(), new Error("fenced"), () => undefined];
  const accepted = new AcceptedSettings(start, { reportProblems: ignore, warn: ignore, onLinesChanged: ignore });
  const fallback = vi.spyOn(accepted, "fallback");
  const starting = startAccepted(accepted, { ...start, fenced: fencing.signal }, ignore, new AbortController().signal);
  fencing.abort(reason);
  await expect(starting).rejects.toBe(reason);
  expect(fallback).not.toHaveBeenCalled();
  expect(existsSync(runs)).toBe(false);
  expect(existsSync(standbySignal)).toBe(true);
});
