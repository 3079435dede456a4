import { chmod, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { chooseOsUser } from "../../../../src/platform/process/os_user.js";
import {
  bootstrapRecordPaths,
  findBootstrapRecord,
  writeBootstrapRecord,
} from "../../../../src/sidecar/state_files/bootstrap_record.js";

const user = await chooseOsUser({ root: false });

async function host() {
  const root = await mkdtemp(join(tmpdir(), "quorate-record-"));
  onTestFinished(() => rm(root, { recursive: true }));
  await mkdir(join(root, "etc"));
  const pathsOf = (dir: string, cluster = "shop", node = "n1") =>
    bootstrapRecordPaths({ file: join(root, dir, "quorate.yaml"), cluster }, node, join(root, "home"));
  return { root, pathsOf, paths: pathsOf("etc") };
}

test("the record is beside the configuration, and an empty file counts", async () => {
  const { pathsOf, paths } = await host();
  expect(await findBootstrapRecord(paths)).toBeNull();
  await writeBootstrapRecord(paths, user);
  await writeFile(paths[0], "");
  expect(await findBootstrapRecord(paths)).toBe(paths[0]);
  for (const other of [pathsOf("etc", "other"), pathsOf("etc", "shop", "n2")])
    expect(await findBootstrapRecord(other)).toBeNull();
});

test("the home directory has the record of an unwritable configuration, and of no other", async () => {
  const { pathsOf, paths } = await host();
  await writeFile(dirname(paths[0]), "");
  await writeBootstrapRecord(paths, user);
  expect(await findBootstrapRecord(paths)).toBe(paths[1]);
  expect(await findBootstrapRecord(pathsOf("other"))).toBeNull();
});

test("writing fails if neither path is writable", async () => {
  const { root, paths } = await host();
  for (const path of [dirname(paths[0]), join(root, "home")]) await writeFile(path, "");
  await expect(writeBootstrapRecord(paths, user)).rejects.toThrow(dirname(paths[0]));
  expect(await findBootstrapRecord(paths)).toBeNull();
});

test("a path that cannot be checked counts as a record", async () => {
  const { paths } = await host();
  await symlink(dirname(paths[0]), dirname(paths[0]));
  expect(await findBootstrapRecord(paths)).toBe(paths[0]);
});

test("a configuration directory that the user cannot enter has no record, but the home directory may", async () => {
  const { root, paths } = await host();
  await chmod(root, 0o755);
  const findWithout = async (dir: string) => {
    const isRoot = process.geteuid?.() === 0;
    await chmod(dir, 0);
    if (isRoot) process.seteuid?.(65534);
    try {
      return await findBootstrapRecord(paths);
    } finally {
      if (isRoot) process.seteuid?.(0);
      await chmod(dir, 0o755);
    }
  };
  expect(await findWithout(join(root, "etc"))).toBeNull();
  await writeBootstrapRecord([paths[1]], user);
  expect(await findWithout(join(root, "etc"))).toBe(paths[1]);
  await mkdir(dirname(paths[0]));
  expect(await findWithout(dirname(paths[0]))).toBe(paths[0]);
});
