import { mkdir, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { holdsDataOrNothing, realDataDir } from "../../../src/postgres/data_directory/data_dir.js";
import { DiskLook, diskTroubles } from "../../../src/postgres/watch/disk_look.js";
import { tempDir } from "../../temp_dir.js";

const codes = async (dataDir: string) => (await diskTroubles(dataDir)).map(({ code }) => code);

it("reports a missing disk, and symlinked data that backups would skip", async () => {
  const home = await tempDir();
  const dataDir = join(home, "pgdata");
  await mkdir(join(dataDir, "pg_tblspc"), { recursive: true });
  await mkdir(join(home, "fast/PG_15_202209061"), { recursive: true });
  await symlink(join(home, "fast"), join(dataDir, "pg_tblspc/16384"));
  await symlink("../postgresql.conf", join(dataDir, "postgresql.conf"));
  expect(await codes(dataDir)).toEqual([]);
  await rm(join(home, "fast/PG_15_202209061"), { recursive: true });
  await symlink("../base", join(dataDir, "base"));
  expect(await codes(dataDir)).toEqual(["data_behind_link", "disk_missing"]);
});

it("reports the number of corrupt pages, and queries at most once per minute", async () => {
  const told: string[] = [];
  let asked = 0;
  const query = async () => {
    asked++;
    return [{ database: "shop", pages: 3 }] as never;
  };
  const start = { dataDir: await tempDir() } as never;
  const look = new DiskLook({ start, troubles: (_source, troubles) => told.push(...troubles.map(({ text }) => text)) });
  await look.look({ query });
  await look.look({ query });
  expect(told).toEqual([expect.stringMatching(/\b3\b.*\bshop\b/)]);
  expect(asked).toBe(1);
});

it("treats a directory that contains only the pg_wal symlink as empty", async () => {
  const dataDir = await tempDir();
  await symlink("/mnt/wal", join(dataDir, "pg_wal"));
  expect(await holdsDataOrNothing(dataDir)).toBe(false);
  await writeFile(join(dataDir, "notes"), "");
  await expect(holdsDataOrNothing(dataDir)).rejects.toMatchObject({ code: "not_a_data_directory" });
});

it("resolves a symlinked data directory, and rejects a dangling symlink", async () => {
  const home = await tempDir();
  await mkdir(join(home, "disk"));
  await symlink("disk", join(home, "pgdata"));
  expect(await realDataDir(join(home, "pgdata"))).toBe(join(home, "disk"));
  expect(await realDataDir(join(home, "none"))).toBe(join(home, "none"));
  await writeFile(join(home, "file"), "");
  await rm(join(home, "disk"), { recursive: true });
  await expect(realDataDir(join(home, "pgdata"))).rejects.toMatchObject({ code: "dangling_link" });
});
