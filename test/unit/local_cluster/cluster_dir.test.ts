import { chmod, mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { destroyLocalCluster } from "../../../src/local_cluster/cleanup.js";
import { createClusterDir, findClusterDir, removeClusterDir } from "../../../src/local_cluster/cluster_dir.js";
import { tempDir } from "../../support/temp_dir.js";

describe("the cluster directory", () => {
  test("is created at the given path, found again, and removed completely", async () => {
    const parent = await tempDir();
    // When the test runs as root, the PostgreSQL user must be able to traverse the otherwise private temporary
    // directory.
    await chmod(parent, 0o711);
    const dir = join(parent, "a", "demo");
    const clusterDir = await createClusterDir(dir);
    expect((await findClusterDir(dir)).config).toBe(clusterDir.config);
    expect(await destroyLocalCluster(clusterDir)).toEqual([]);
    expect(await readdir(join(parent, "a"))).toEqual([]);
  });

  test("in a temporary directory is found by its marker file", async () => {
    const clusterDir = await createClusterDir(undefined);
    try {
      expect((await findClusterDir(clusterDir.dir)).marker).toBe(clusterDir.marker);
    } finally {
      await removeClusterDir(clusterDir);
    }
  });

  test("refuses a directory that is not empty, and leaves it unchanged", async () => {
    const dir = await tempDir();
    await writeFile(join(dir, "thesis.txt"), "years of work");
    await expect(createClusterDir(dir)).rejects.toMatchObject({ code: "directory_not_empty" });
    expect(await readdir(dir)).toEqual(["thesis.txt"]);
  });

  test("is not found in a directory that the demo did not create, so nothing is stopped or removed", async () => {
    const dir = await tempDir();
    await mkdir(join(dir, "n1"));
    await expect(findClusterDir(dir)).rejects.toMatchObject({ code: "not_a_demo_directory" });
    await expect(findClusterDir(join(dir, "nowhere"))).rejects.toMatchObject({ code: "directory_not_found" });
  });
});
