import { execSync } from "node:child_process";
import { mkdir, readdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { findConfigLocation } from "../../../../src/features/adoption/config_location.js";
import {
  findRegistrationProblems,
  register,
  unregister,
} from "../../../../src/features/adoption/debian_registration.js";
import { autoremoveProblems } from "../../../../src/features/adoption/debian_service.js";
import { tempDir } from "../../../support/temp_dir.js";

afterEach(() => void vi.unstubAllEnvs());

/** The layout that Patroni leaves. */
async function registered() {
  const home = await tempDir();
  const [dataDir, dir] = [join(home, "data"), join(home, "e tc", "15", "main")];
  vi.stubEnv("PG_CLUSTER_CONF_ROOT", join(home, "e tc"));
  for (const each of [dataDir, dir]) await mkdir(each, { recursive: true });
  const file = join(dir, "postgresql.conf");
  await writeFile(join(dataDir, "PG_VERSION"), "15\n");
  await writeFile(file, "include 'postgresql.base.conf'\n");
  await writeFile(join(dir, "postgresql.base.conf"), `data_directory = '${dataDir}'\n`);
  return { dataDir, dir, file };
}

async function expectLeftToOperator(dataDir: string): Promise<void> {
  await unregister(dataDir);
  const problems = await findRegistrationProblems(dataDir);
  expect(problems).toMatchObject([{ code: "debian_cluster_registered" }]);
  execSync(/`sudo (.*)`/.exec(problems[0]?.next ?? "")?.[1] ?? "false");
  expect(await findRegistrationProblems(dataDir)).toEqual([]);
}

test("only this directory's cluster is unregistered, and can be registered again", async () => {
  const { dataDir, dir } = await registered();
  const before = await readdir(dir);
  await unregister(`${dataDir}2`);
  expect(await readdir(dir)).toEqual(before);
  await unregister(dataDir);
  expect(await readdir(dir)).toEqual(["postgresql.base.conf", "postgresql.conf.before-quorate"]);
  expect(await findRegistrationProblems(dataDir)).toEqual([]);
  expect(await register(await findConfigLocation(dataDir))).toBeNull();
  expect(await readdir(dir)).toEqual(before);
});

test("upgraded data is reported, but never returned to the old version's cluster", async () => {
  const { dataDir } = await registered();
  await writeFile(join(dataDir, "PG_VERSION"), "18\n");
  expect(await findRegistrationProblems(dataDir)).toHaveLength(1);
  await unregister(dataDir);
  expect(await findConfigLocation(dataDir)).toMatchObject({ dir: dataDir, debian: null });
});

test("a file that was created again overwrites nothing", async () => {
  const { dataDir, dir, file } = await registered();
  await unregister(dataDir);
  await writeFile(file, `data_directory = '${dataDir}'\n`);
  await expectLeftToOperator(dataDir);
  expect(await readdir(dir)).toHaveLength(3);
});

test.for(["includes", "links to"])("a file that the data directory %s is not renamed", async (how) => {
  const { dataDir, file } = await registered();
  const own = join(dataDir, "postgresql.conf");
  await (how === "includes" ? writeFile(own, `include '${file}'\n`) : symlink(file, own));
  await expectLeftToOperator(dataDir);
});

test.for(["pgdata", "../linked"])("a registration by the link %s is found", async (link) => {
  const { dataDir, dir, file } = await registered();
  for (const path of [file, join(dataDir, "postgresql.conf")]) await writeFile(path, "");
  await symlink(dataDir, join(dir, link));
  await expectLeftToOperator(dataDir);
  expect(await readdir(dataDir)).toContain("postgresql.conf");
});

test("only the automatically installed package of the running binaries is reported", () => {
  const states = "Package: postgresql-15\nAuto-Installed: 1\n\nPackage: postgresql-18\nAuto-Installed: 0\n";
  expect(autoremoveProblems("/usr/lib/postgresql/15/bin", states)).toMatchObject([{ code: "package_auto_installed" }]);
  for (const dir of ["/usr/lib/postgresql/18/bin", "/opt/15/bin"]) expect(autoremoveProblems(dir, states)).toEqual([]);
});
