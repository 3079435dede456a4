import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { oldManager } from "../../../src/postgres/adoption/old_manager.js";
import { tempDir } from "../../temp_dir.js";

test("reports Debian's tools as a manager only if start.conf is set to auto", async () => {
  const folder = await tempDir();
  const managerWith = async (text: string) => {
    await writeFile(join(folder, "start.conf"), text);
    return oldManager(process.pid, join(folder, "postgresql.conf"));
  };
  const comments = "# Automatic startup configuration\n#   auto: automatically start the cluster\n\n";
  expect((await managerWith(`${comments}auto\n`))?.end).toBe(`echo disabled > ${join(folder, "start.conf")}`);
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
  const folder = await tempDir();
  await mkdir(join(folder, "42"));
  await writeFile(join(folder, "42/cgroup"), `0::/system.slice/${unit}.service\n`);
  await writeFile(join(folder, "properties"), properties);
  await writeFile(join(folder, "systemctl"), `#!/bin/sh\ncat ${folder}/properties\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${folder}:${process.env.PATH}`);
  const manager = await oldManager(42, join(folder, "postgresql.conf"), folder);
  vi.unstubAllEnvs();
  if (end === null) expect(manager).toBeNull();
  else expect(manager).toMatchObject({ name: `systemd (${unit}.service)`, end: expect.stringMatching(end) });
});
