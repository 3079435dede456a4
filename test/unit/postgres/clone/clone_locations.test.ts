import { execFile } from "node:child_process";
import { mkdir, readFile, readlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeEach, describe, expect, it } from "vitest";
import { createCloneLocations } from "../../../../src/postgres/clone/clone_locations.js";
import { newTablespacesDir } from "../../../../src/postgres/data_replacement/clone_marker.js";
import { tempDir } from "../../../support/temp_dir.js";

const VERSION = "PG_15_202209061";

let rootDir: string;
let disk: string;

beforeEach(async () => {
  rootDir = await tempDir();
  disk = join(rootDir, "disk");
  await mkdir(disk);
});

/** Returns the location chosen for the source's tablespace 7 on a node that currently has it at `localPath`. */
async function chosenLocation(sourcePath: string, localPath?: string): Promise<string> {
  const dataDir = join(rootDir, "pgdata");
  const cloneDir = `${dataDir}.clone`;
  const parts = localPath === undefined ? [] : [{ link: "pg_tblspc/7", path: localPath }];
  const options = { cloneDir, tablespacesDir: newTablespacesDir(cloneDir), replaces: dataDir, parts };
  await createCloneLocations(options, [{ oid: "7", path: sourcePath }], new Set());
  return readlink(join(cloneDir, "pg_tblspc/7"));
}

describe("location of a cloned tablespace", () => {
  it("is the source's path, which is created if its parent exists", async () => {
    expect(await chosenLocation(join(disk, "fast"))).toBe(join(disk, "fast"));
  });

  it("is the node's existing location", async () => {
    await mkdir(join(disk, "mine", VERSION), { recursive: true });
    expect(await chosenLocation(join(disk, "fast"), join(disk, "mine"))).toBe(join(disk, "mine"));
  });

  it("is the source's path again if an older version placed it next to the data directory", async () => {
    const beside = join(newTablespacesDir(join(rootDir, "pgdata.clone")), "7");
    expect(await chosenLocation(join(disk, "fast"), beside)).toBe(join(disk, "fast"));
  });

  it("is next to the data directory if it is next to or inside the source's", async () => {
    const beside = /pgdata\.clone\.tablespaces\.[0-9a-f]{12}\/7$/;
    expect(await chosenLocation(join(newTablespacesDir("/srv/n1/pgdata.clone"), "7"))).toMatch(beside);
  });

  it("is inside pg_tblspc for an in-place tablespace", async () => {
    await expect(chosenLocation("pg_tblspc/7")).rejects.toMatchObject({ code: "EINVAL" });
  });

  it.each([
    ["its disk is not mounted", "missing/fast", /`sudo install -d -m 700 -o \S+ \S+missing\/fast`/],
    ["it contains a tablespace of another node", "taken", /`sudo mv \S+taken\//],
    ["another clone is writing to it", "growing", /^(?!.*`sudo ).*growing/],
  ])("is rejected if %s", async (_label, name, reason) => {
    await mkdir(join(disk, "taken", VERSION), { recursive: true });
    await mkdir(join(disk, "growing/quorate_clone.0123456789ab"), { recursive: true });
    const result = chosenLocation(join(disk, name));
    await expect(result).rejects.toThrow(expect.objectContaining({ code: "clone_refused" }));
    await expect(result).rejects.toThrow(reason);
  });

  it("is rejected with commands that move all old files aside, after which the source's path is used", async () => {
    const paths = [join(disk, "fast"), join(disk, "it's slow")];
    for (const [index, path] of paths.entries()) {
      await mkdir(join(path, VERSION), { recursive: true });
      await writeFile(join(path, VERSION, "rows"), String(index));
    }
    const dataDir = join(rootDir, "pgdata");
    const cloneDir = `${dataDir}.clone`;
    const options = { cloneDir, tablespacesDir: newTablespacesDir(cloneDir), replaces: dataDir, parts: [] };
    const prepare = () =>
      createCloneLocations(
        options,
        paths.map((path, index) => ({ oid: String(index), path })),
        new Set(),
      );
    const refused = await prepare().catch(String);
    const commands = [...String(refused).matchAll(/`sudo (mv [^`]+)`/g)].map(([, command = ""]) => command);
    expect(commands).toHaveLength(2);
    for (const command of commands) await promisify(execFile)("sh", ["-c", command]);
    expect((await prepare()).map(({ path }) => path)).toEqual(paths);
    for (const [index, path] of paths.entries())
      expect(await readFile(join(path, `kept.${VERSION}`, "rows"), "utf8")).toBe(String(index));
  });
});
