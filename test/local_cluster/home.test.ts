import { chmod, mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { endDemo } from "../../src/local_cluster/ending.js";
import { findHome, makeHome, removeHome } from "../../src/local_cluster/home.js";
import { tempDir } from "../temp_dir.js";

describe("the cluster directory", () => {
  test("is created at the given path, found again, and removed completely", async () => {
    const parent = await tempDir();
    // When the test runs as root, the PostgreSQL user must be able to traverse the otherwise private temporary
    // directory.
    await chmod(parent, 0o711);
    const dir = join(parent, "a", "demo");
    const home = await makeHome(dir);
    expect((await findHome(dir)).config).toBe(home.config);
    expect(await endDemo(home)).toEqual([]);
    expect(await readdir(join(parent, "a"))).toEqual([]);
  });

  test("in a temporary directory is found by its marker file", async () => {
    const home = await makeHome(undefined);
    try {
      expect((await findHome(home.dir)).marker).toBe(home.marker);
    } finally {
      await removeHome(home);
    }
  });

  test("refuses a directory that is not empty, and leaves it unchanged", async () => {
    const dir = await tempDir();
    await writeFile(join(dir, "thesis.txt"), "years of work");
    await expect(makeHome(dir)).rejects.toMatchObject({ code: "directory_not_empty" });
    expect(await readdir(dir)).toEqual(["thesis.txt"]);
  });

  test("is not found in a directory that the demo did not create, so nothing is stopped or removed", async () => {
    const dir = await tempDir();
    await mkdir(join(dir, "n1"));
    await expect(findHome(dir)).rejects.toMatchObject({ code: "not_a_demo_directory" });
    await expect(findHome(join(dir, "nowhere"))).rejects.toMatchObject({ code: "directory_not_found" });
  });
});
