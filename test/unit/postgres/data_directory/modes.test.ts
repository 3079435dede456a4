import { execFileSync } from "node:child_process";
import { chmod, chown, mkdir, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { repairDataDirMode, repairStateDirMode } from "../../../../src/postgres/data_directory/modes.js";
import { tempDir } from "../../../support/temp_dir.js";

/** A directory with the modes that Kubernetes' `fsGroup` leaves. */
async function widened(): Promise<string> {
  const dir = await tempDir();
  await mkdir(join(dir, "sub"));
  for (const name of ["key", "sub/key"]) await writeFile(join(dir, name), "");
  execFileSync("chmod", ["-R", "u=rwX,g=rwX,o=", dir]);
  for (const name of [".", "sub"]) await chmod(join(dir, name), 0o2770);
  return dir;
}

const modeOf = async (path: string) => ((await stat(path)).mode & 0o7777).toString(8);
const modesIn = (dir: string) => Promise.all([".", "key", "sub", "sub/key"].map((name) => modeOf(join(dir, name))));

test("a data directory and its top level become private, and the repair is reported once", async () => {
  const dir = await widened();
  const warn = vi.fn();
  await repairDataDirMode(dir, warn);
  await repairDataDirMode(dir, warn);
  expect(await modesIn(dir)).toEqual(["700", "600", "700", "660"]);
  expect(warn).toHaveBeenCalledOnce();
});

test("everything in a state directory becomes private", async () => {
  const dir = await widened();
  await repairStateDirMode(dir);
  expect(await modesIn(dir)).toEqual(["711", "600", "700", "600"]);
});

test("group read access, which PostgreSQL allows for backups, is kept", async () => {
  const dir = await widened();
  await chmod(dir, 0o750);
  await repairDataDirMode(dir);
  await repairStateDirMode(dir);
  expect(await modesIn(dir)).toEqual(["750", "660", "2770", "660"]);
});

test("the target of a symbolic link is unchanged", async () => {
  const [dir, outside] = [await widened(), await widened()];
  await symlink(outside, join(dir, "link"));
  await repairStateDirMode(dir);
  expect(await modesIn(outside)).toEqual(["2770", "660", "2770", "660"]);
});

test("another user's files are unchanged", async ({ skip }) => {
  skip(process.geteuid?.() !== 0, "only root can create files for another user");
  const [foreign, own] = [await widened(), await widened()];
  for (const path of [foreign, join(own, "sub")]) await chown(path, 65_534, 0);
  for (const dir of [foreign, own]) await repairStateDirMode(dir);
  expect(await modesIn(foreign)).toEqual(["2770", "660", "2770", "660"]);
  expect(await modesIn(own)).toEqual(["711", "600", "2770", "660"]);
});

test("a node without a data directory needs no repair", async () => {
  await expect(repairDataDirMode(join(await tempDir(), "pgdata"))).resolves.toBeUndefined();
});
