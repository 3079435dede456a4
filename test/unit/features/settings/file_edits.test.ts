import { appendFile, mkdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { userInfo } from "node:os";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import type { PostgresConfig } from "../../../../src/config/cluster_config.js";
import { findFileEdits } from "../../../../src/features/settings/file_edits.js";
import {
  editedCopyOf,
  generatedText,
  isEdited,
  writeGeneratedFile,
} from "../../../../src/postgres/server/generated_file.js";
import { serverPaths } from "../../../../src/postgres/server/start_options.js";
import { tempDir } from "../../../support/temp_dir.js";

async function unedited() {
  const { username: name, uid, gid } = userInfo();
  const files = {
    dataDir: await tempDir(),
    stateDir: await tempDir(),
    formerDir: await tempDir(),
    user: { name, uid, gid, drop: false },
  };
  const conf = join(files.dataDir, "postgresql.conf");
  await writeFile(conf, "max_connections = 100\nshared_buffers = 128MB\n");
  await writeFile(join(files.dataDir, "postmaster.opts"), 'postgres "-c" "max_connections=200"\n');
  const find = (settings = {}) =>
    findFileEdits(files, { settings, node_keys: [], allow_cluster_wide: [] } as unknown as PostgresConfig);
  const codes = async (settings = {}) => (await find(settings)).map(({ code }) => code);
  expect(await codes()).toEqual([]);
  return { ...files, conf, find, codes };
}

test("an edited parameter is reported until the cluster has its value", async () => {
  const { conf, find, codes } = await unedited();
  await appendFile(conf, "# a comment\nmax_connections = 300\nWork_Mem '33MB' # why\n");
  expect(await codes()).toEqual(["file_edit_ignored", "file_edit_not_replicated"]);
  expect((await find())[1]?.next).toContain("work_mem=33MB");
  expect(await codes({ max_connections: "300", work_mem: "8MB" })).toEqual(["file_edit_ignored"]);
  expect(await codes({ max_connections: "300", work_mem: "33MB" })).toEqual([]);
  await writeFile(conf, "");
  expect(await codes()).toEqual(["file_edit_not_replicated"]);
});

test("ALTER SYSTEM is reported, unless Quorate sets the parameter or the server was adopted with it", async () => {
  const { dataDir, find, codes } = await unedited();
  const [auto, baseline] = [join(dataDir, "postgresql.auto.conf"), join(dataDir, "quorate_baseline.json")];
  await writeFile(auto, "wal_receiver_timeout = '5s'\nrecovery_target_name = 'x'\nmax_connections = '9'\n");
  expect(await codes()).toEqual([]);
  await appendFile(auto, "app.key = 'hunter2'\n");
  expect(await codes()).toEqual(["file_edit_not_replicated"]);
  expect(JSON.stringify(await find())).not.toContain("hunter2");
  expect(await codes({ "app.key": "other" })).toEqual([]);
  await rm(baseline);
  expect([await codes(), await codes()]).toEqual([[], []]);
  // The baseline of 0.5.0.
  await writeFile(baseline, JSON.stringify({ ...JSON.parse(await readFile(baseline, "utf8")), altered: undefined }));
  expect(await codes()).toEqual(["file_edit_not_replicated"]);
});

test("no report has a value that may be secret", async () => {
  const { conf, find } = await unedited();
  for (const name of ["primary_conninfo", "archive_command", "app.key"]) await appendFile(conf, `${name} = hunter2\n`);
  expect(await find()).toHaveLength(3);
  expect(JSON.stringify(await find())).not.toContain("hunter2");
});

test("edits of files that PostgreSQL does not read are reported", async () => {
  const { dataDir, formerDir, codes } = await unedited();
  await writeFile(join(dataDir, "pg_hba.conf"), "# a comment\n");
  expect(await codes()).toEqual([]);
  for (const dir of [dataDir, formerDir]) await appendFile(join(dir, "pg_hba.conf"), "local all all peer\n");
  await utimes(join(formerDir, "pg_hba.conf"), new Date(), new Date(Date.now() + 1000));
  expect(await codes()).toEqual(["file_edit_ignored", "file_edit_ignored"]);
});

test("an edit of a generated file is reported, and kept when the file is overwritten", async () => {
  const { stateDir, user, codes } = await unedited();
  const { hbaFile } = serverPaths(stateDir);
  await mkdir(dirname(hbaFile), { recursive: true });
  for (const line of ["one", "two"]) await writeGeneratedFile(hbaFile, generatedText([line]), user);
  expect(await codes()).toEqual([]);
  await appendFile(hbaFile, "mine\n");
  expect(await codes()).toEqual(["file_edit_overwritten"]);
  await writeGeneratedFile(hbaFile, generatedText(["three"]), user);
  expect(await codes()).toEqual(["file_edit_overwritten"]);
  expect(await readFile(editedCopyOf(hbaFile), "utf8")).toContain("mine");
  await rm(editedCopyOf(hbaFile));
  expect(await codes()).toEqual([]);
  expect(["", "\0\0", "# Written by Quorate: 0.4.0\nx\n", "replaced\n"].map(isEdited)).toEqual([
    false,
    false,
    false,
    true,
  ]);
});
