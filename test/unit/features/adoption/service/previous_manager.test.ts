import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { findPreviousManager } from "../../../../../src/features/adoption/service/previous_manager.js";
import { tempDir } from "../../../../support/temp_dir.js";

test("reports Debian's tools as a manager only if start.conf is set to auto", async () => {
  const dir = await tempDir();
  const managerWith = async (text: string) => {
    await writeFile(join(dir, "start.conf"), text);
    return findPreviousManager(process.pid, join(dir, "postgresql.conf"));
  };
  const comments = "# Automatic startup configuration\n#   auto: automatically start the cluster\n\n";
  expect((await managerWith(`${comments}auto\n`))?.disableHint).toBe(`echo disabled > ${join(dir, "start.conf")}`);
  expect(await managerWith(`${comments}manual\n`)).toBeNull();
  expect(await managerWith(`${comments}disabled\n`)).toBeNull();
});

test.each([
  [
    "enabled, with any name",
    "db",
    "MainPID=42\nRestart=on-failure\nUnitFileState=enabled",
    /^systemctl disable 'db.service'$/,
  ],
  ["restarts after a clean stop", "db", "MainPID=42\nRestart=always\nUnitFileState=disabled", /Restart=no/],
  [
    "runs a cluster manager",
    "patroni",
    "MainPID=7\nRestart=no\nUnitFileState=enabled",
    /^systemctl disable 'patroni.service'$/,
  ],
  ["only provides a login session", "ssh", "MainPID=7\nRestart=always\nUnitFileState=enabled", null],
  ["disabled", "db", "MainPID=42\nRestart=on-failure\nUnitFileState=disabled", null],
  ["systemd is not available", "db", "", null],
])("PostgreSQL in a systemd service: %s", async (_, unit, properties, end) => {
  const dir = await tempDir();
  await mkdir(join(dir, "42"));
  await writeFile(join(dir, "42/cgroup"), `0::/system.slice/${unit}.service\n`);
  await writeFile(join(dir, "properties"), properties);
  await writeFile(join(dir, "systemctl"), `#!/bin/sh\ncat ${dir}/properties\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${dir}:${process.env.PATH}`);
  const manager = await findPreviousManager(42, join(dir, "postgresql.conf"), dir);
  vi.unstubAllEnvs();
  if (end === null) expect(manager).toBeNull();
  else expect(manager).toMatchObject({ name: `systemd (${unit}.service)`, disableHint: expect.stringMatching(end) });
});
