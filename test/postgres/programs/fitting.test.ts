import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { findFitting, majorOfData, Programs } from "../../../src/postgres/programs/fitting.js";
import { tempDir } from "../../temp_dir.js";

/** Installs fake binaries of these versions, one directory each, and puts them on the PATH in this order. */
async function installed(...versions: readonly string[]): Promise<(version: string) => string> {
  const root = await tempDir();
  const folder = (version: string) => join(root, version);
  for (const version of versions) {
    await mkdir(folder(version));
    for (const name of ["postgres", "initdb"])
      await writeFile(join(folder(version), name), `#!/bin/sh\necho 'postgres (PostgreSQL) ${version}'\n`, {
        mode: 0o755,
      });
  }
  const before = process.env.PATH;
  process.env.PATH = [...versions.map(folder), before].join(":");
  onTestFinished(() => {
    process.env.PATH = before;
  });
  return folder;
}

async function dataOf(version: string): Promise<string> {
  const dataDir = await tempDir();
  await writeFile(join(dataDir, "PG_VERSION"), version);
  return dataDir;
}

const sources = ["path"] as const;

describe("binary selection", () => {
  test("selects the version of the data directory among several installed versions", async () => {
    const folder = await installed("18.4", "15.18", "16.2");
    const dataDir = await dataOf("15\n");
    const found = await findFitting({ dataDir, sources }, majorOfData(dataDir));
    expect(found).toMatchObject({ binaries: { binDir: folder("15.18"), major: 15 }, trouble: null });
    expect((await findFitting({ dataDir, sources }, null)).binaries.major).toBe(18);
  });

  test("overrides a wrong postgres.bin_dir and reports the correct value", async () => {
    const folder = await installed("18.4", "15.18");
    const dataDir = await dataOf("15\n");
    for (const configured of [folder("18.4"), join(folder("18.4"), "gone")]) {
      const { binaries, trouble } = await findFitting({ dataDir, sources, configured }, 15);
      expect(binaries.binDir).toBe(folder("15.18"));
      expect(trouble).toMatchObject({ code: "wrong_bin_dir" });
      expect(trouble?.text).toContain(configured);
      expect(trouble?.next).toContain(`postgres.bin_dir: ${folder("15.18")}`);
    }
    // On a new node, only the configuration determines the version.
    await expect(findFitting({ dataDir, sources, configured: "/none" }, null)).rejects.toMatchObject({
      code: "invalid_bin_dir",
      message: expect.stringContaining("/none"),
    });
  });

  test("fails if the version of the data directory is not installed", async () => {
    await installed("18.4");
    const dataDir = await dataOf("17\n");
    await expect(findFitting({ dataDir, sources }, 17)).rejects.toMatchObject({
      code: "postgres_not_installed",
      message: expect.stringMatching(/\b17\b.*\b18\.4\b/),
    });
  });

  test("switches to the version of cloned data", async () => {
    await installed("18.4", "15.18");
    const dataDir = await tempDir();
    const programs = new Programs({ dataDir, sources }, await findFitting({ dataDir, sources }, majorOfData(dataDir)));
    expect(programs.binaries.major).toBe(18);
    await programs.fit(null);
    expect(programs.binaries.major).toBe(18);
    await programs.fit(15);
    expect(programs.binaries.major).toBe(15);
    await expect(programs.fit(17)).rejects.toMatchObject({ code: "postgres_not_installed" });
    expect(programs.binaries.major).toBe(15);
  });

  test("searches again if the directory disappears, and clears the problem when it returns", async () => {
    const folder = await installed("15.18", "15.17");
    const dataDir = await dataOf("15");
    const told: string[] = [];
    const options = { dataDir, sources, configured: folder("15.18") };
    const programs = new Programs(options, await findFitting(options, 15), (_, troubles) => {
      told.push(troubles.map(({ code }) => code).join());
    });
    await programs.fit(15);
    await rename(folder("15.18"), folder("aside"));
    await programs.fit(15);
    expect(programs.binaries.binDir).toBe(folder("15.17"));
    await rename(folder("aside"), folder("15.18"));
    await programs.fit(15);
    expect(programs.binaries.binDir).toBe(folder("15.18"));
    expect(told).toEqual(["", "wrong_bin_dir", ""]);
  });
});
