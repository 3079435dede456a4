import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  BinarySelector,
  readDataMajorVersion,
  selectBinariesFor,
} from "../../../../src/postgres/binaries/selection.js";
import { tempDir } from "../../../support/temp_dir.js";

/** Installs fake binaries of these versions, one directory each, and puts them on the PATH in this order. */
async function installed(...versions: readonly string[]): Promise<(version: string) => string> {
  const root = await tempDir();
  const binDirOf = (version: string) => join(root, version);
  for (const version of versions) {
    await mkdir(binDirOf(version));
    for (const name of ["postgres", "initdb"])
      await writeFile(join(binDirOf(version), name), `#!/bin/sh\necho 'postgres (PostgreSQL) ${version}'\n`, {
        mode: 0o755,
      });
  }
  const before = process.env.PATH;
  process.env.PATH = [...versions.map(binDirOf), before].join(":");
  onTestFinished(() => {
    process.env.PATH = before;
  });
  return binDirOf;
}

async function dataOf(version: string): Promise<string> {
  const dataDir = await tempDir();
  await writeFile(join(dataDir, "PG_VERSION"), version);
  return dataDir;
}

const sources = ["path"] as const;

describe("binary selection", () => {
  test("selects the version of the data directory among several installed versions", async () => {
    const binDirOf = await installed("18.4", "15.18", "16.2");
    const dataDir = await dataOf("15\n");
    const selection = await selectBinariesFor({ dataDir, sources }, await readDataMajorVersion(dataDir));
    expect(selection).toMatchObject({ binaries: { binDir: binDirOf("15.18"), major: 15 }, problem: null });
    expect((await selectBinariesFor({ dataDir, sources }, null)).binaries.major).toBe(18);
  });

  test("data that a release created with npm's PostgreSQL 18 still gets it, beside a newer installation", async () => {
    await installed("19.0");
    const selection = await selectBinariesFor({ dataDir: await dataOf("18\n"), sources: ["path", "npm"] }, 18);
    expect(selection).toMatchObject({ binaries: { source: "npm", major: 18 }, problem: null });
  });

  test("overrides a wrong postgres.bin_dir and reports the correct value", async () => {
    const binDirOf = await installed("18.4", "15.18");
    const dataDir = await dataOf("15\n");
    for (const configured of [binDirOf("18.4"), join(binDirOf("18.4"), "gone")]) {
      const { binaries, problem } = await selectBinariesFor({ dataDir, sources, configured }, 15);
      expect(binaries.binDir).toBe(binDirOf("15.18"));
      expect(problem).toMatchObject({ code: "wrong_bin_dir" });
      expect(problem?.text).toContain(configured);
      expect(problem?.next).toContain(`postgres.bin_dir to ${binDirOf("15.18")}`);
    }
    // On a new node, only the configuration determines the version.
    await expect(selectBinariesFor({ dataDir, sources, configured: "/none" }, null)).rejects.toMatchObject({
      code: "invalid_bin_dir",
      message: expect.stringContaining("/none"),
    });
  });

  test("fails if the version of the data directory is not installed", async () => {
    await installed("18.4");
    const dataDir = await dataOf("17\n");
    await expect(selectBinariesFor({ dataDir, sources }, 17)).rejects.toMatchObject({
      code: "postgres_not_installed",
      message: expect.stringMatching(/\b17\b.*\b18\.4\b/),
    });
  });

  test("in the container image, the error names the build argument", async () => {
    await installed("18.4");
    vi.stubEnv("QUORATE_IMAGE_POSTGRES", "18");
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(selectBinariesFor({ dataDir: await dataOf("17\n"), sources }, 17)).rejects.toMatchObject({
      code: "postgres_not_installed",
      message: expect.stringContaining("POSTGRES=17"),
    });
  });

  test("switches to the version of cloned data", async () => {
    await installed("18.4", "15.18");
    const dataDir = await tempDir();
    const programs = new BinarySelector(
      { dataDir, sources },
      await selectBinariesFor({ dataDir, sources }, await readDataMajorVersion(dataDir)),
    );
    expect(programs.binaries.major).toBe(18);
    await programs.select(null);
    expect(programs.binaries.major).toBe(18);
    await programs.select(15);
    expect(programs.binaries.major).toBe(15);
    await expect(programs.select(17)).rejects.toMatchObject({ code: "postgres_not_installed" });
    expect(programs.binaries.major).toBe(15);
  });

  test("reports the new version after a minor upgrade in the same directory", async () => {
    const binDirOf = await installed("15.17", "15.18");
    const options = { dataDir: await dataOf("15"), sources, configured: binDirOf("15.17") };
    const selector = new BinarySelector(options, await selectBinariesFor(options, 15));
    await selector.select(15);
    await rename(join(binDirOf("15.18"), "postgres"), join(binDirOf("15.17"), "postgres"));
    await selector.select(15);
    expect(selector.binaries).toMatchObject({ binDir: binDirOf("15.17"), version: "15.18" });
  });

  test("searches again if the directory disappears, and clears the problem when it returns", async () => {
    const binDirOf = await installed("15.18", "15.17");
    const dataDir = await dataOf("15");
    const reported: string[] = [];
    const options = { dataDir, sources, configured: binDirOf("15.18") };
    const programs = new BinarySelector(options, await selectBinariesFor(options, 15), (_, problems) => {
      reported.push(problems.map(({ code }) => code).join());
    });
    await programs.select(15);
    await rename(binDirOf("15.18"), binDirOf("aside"));
    await programs.select(15);
    expect(programs.binaries.binDir).toBe(binDirOf("15.17"));
    await rename(binDirOf("aside"), binDirOf("15.18"));
    await programs.select(15);
    expect(programs.binaries.binDir).toBe(binDirOf("15.18"));
    expect(reported).toEqual(["", "wrong_bin_dir", ""]);
  });
});
