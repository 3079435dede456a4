import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { archiveLocationsIn, findReusedArchive } from "../../../../../src/features/adoption/service/reused_archive.js";
import { tempDir } from "../../../../support/temp_dir.js";

test.each([
  ["cp %p /archive/%f", ["/archive/"]],
  ["test ! -f /old/%f && cp %p /nfs/wal/%f.gz", ["/old/", "/nfs/wal/"]],
  ["pgbackrest --stanza=shop archive-push %p", ["shop"]],
  ["pgbackrest --stanza shop archive-get %f %p", ["shop"]],
  ["/usr/local/bin/my-archiver %p", []],
])("extracts the archive location from %s", (command, locations) => {
  expect(archiveLocationsIn(command)).toEqual(expect.arrayContaining(locations));
});

test("detects a restored directory that archives to its origin, but not a primary that already archives", async () => {
  const dataDir = await tempDir();
  const status = join(dataDir, "pg_wal", "archive_status");
  await mkdir(status, { recursive: true });
  await writeFile(join(dataDir, "postgresql.auto.conf"), "restore_command = 'cp /archive/%f %p'\n");
  const check = (command: string, checkpointTimeline = 5n) =>
    findReusedArchive(dataDir, { checkpointTimeline }, command);
  expect(await check("cp %p /archive/%f")).toBe("/archive/");
  expect(await check("cp %p /archive-of-its-own/%f")).toBeNull();
  expect(await check("cp %p /archive/%f", 1n)).toBeNull();
  await writeFile(join(status, "000000050000000000000007.done"), "");
  expect(await check("cp %p /archive/%f")).toBeNull();
});
