import { spawn } from "node:child_process";
import { mkdir, realpath, symlink } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import {
  directoryKeyAt,
  resolveInRoot,
  tablespacesOfOtherServers,
} from "../../../../src/postgres/data_directory/other_postgres.js";
import { tempDir } from "../../../support/temp_dir.js";

it("resolves a path within another root, following absolute and relative symlinks", async () => {
  const root = await realpath(await tempDir());
  await mkdir(join(root, "disks/a/ts"), { recursive: true });
  await mkdir(join(root, "mnt"));
  await symlink("/disks", join(root, "mnt/absolute"));
  await symlink("../disks/a", join(root, "mnt/relative"));
  await symlink("/mnt/circle", join(root, "mnt/circle"));
  for (const path of ["/disks/a/ts", "/mnt/absolute/a/ts", "/mnt/relative/ts", "/mnt/relative/../../disks/./a/ts/"])
    expect(await resolveInRoot(root, path), path).toBe("/disks/a/ts");
  await expect(resolveInRoot(root, "/mnt/missing")).rejects.toMatchObject({ code: "ENOENT" });
  await expect(resolveInRoot(root, "/mnt/circle")).rejects.toMatchObject({ code: "too_many_links" });
});

// The systemd units of some distributions start it as `postmaster`.
it.each(["postgres", "postmaster"])("finds the tablespaces of another server that runs as %s", async (name) => {
  const root = await realpath(await tempDir());
  const disk = join(root, "disk");
  for (const dir of [disk, join(root, "pgdata/pg_tblspc")]) await mkdir(dir, { recursive: true });
  await symlink(disk, join(root, "pgdata/pg_tblspc/16384"));
  await symlink("/bin/sleep", join(root, name));
  const child = spawn(join(root, name), ["60"], { cwd: join(root, "pgdata"), stdio: "ignore" });
  onTestFinished(() => void child.kill("SIGKILL"));
  await expect
    .poll(async () => (await tablespacesOfOtherServers(null)).has((await directoryKeyAt(disk)) ?? ""))
    .toBe(true);
  expect((await tablespacesOfOtherServers(join(root, "pgdata"))).has((await directoryKeyAt(disk)) ?? "")).toBe(false);
});
