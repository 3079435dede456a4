import { readdir, readFile, stat, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { OWN_USER, writeFileDurably } from "../../../src/platform/durable_files.js";
import { tempDir } from "../../support/temp_dir.js";

const file = { content: "new", user: OWN_USER };
const modeOf = async (path: string) => (await stat(path)).mode & 0o777;

test("a file is private by default, and the umask restricts its mode unless it is ignored", async () => {
  const dir = await tempDir();
  const [path, reference] = [join(dir, "file"), join(dir, "reference")];
  await writeFile(reference, "", { mode: 0o666 });
  await writeFileDurably({ ...file, path });
  expect(await modeOf(path)).toBe(0o600);
  await writeFileDurably({ ...file, path, mode: 0o666 });
  expect(await modeOf(path)).toBe(await modeOf(reference));
  await writeFileDurably({ ...file, path, mode: 0o666, ignoresUmask: true });
  expect(await modeOf(path)).toBe(0o666);
});

test("a file that must be new replaces nothing, and no temporary file remains", async () => {
  const dir = await tempDir();
  const path = join(dir, "file");
  await writeFileDurably({ ...file, path, content: "old", mustBeNew: true });
  await expect(writeFileDurably({ ...file, path, mustBeNew: true })).rejects.toMatchObject({
    message: expect.stringContaining("EEXIST"),
    cause: { code: "EEXIST" },
  });
  expect([await readdir(dir), await readFile(path, "utf8")]).toEqual([["file"], "old"]);
});

test("a symbolic link is replaced and not followed", async () => {
  const dir = await tempDir();
  const [path, target] = [join(dir, "link"), join(dir, "target")];
  await writeFile(target, "old");
  await symlink(target, path);
  await writeFileDurably({ ...file, path });
  expect([await readFile(path, "utf8"), await readFile(target, "utf8")]).toEqual(["new", "old"]);
});

test("a path that is not in a directory fails with the cause of the write", async () => {
  const parent = join(await tempDir(), "file");
  await writeFile(parent, "");
  await expect(writeFileDurably({ ...file, path: join(parent, "below") })).rejects.toMatchObject({
    code: "FILE_NOT_WRITTEN",
    cause: { code: "ENOTDIR", syscall: "open" },
  });
});
