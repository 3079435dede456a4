import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { implausibleSettings } from "../../../src/config/implausible_settings.js";
import { chooseOsUser } from "../../../src/platform/process/os_user.js";
import { runArchiveCommand } from "../../../src/postgres/monitoring/archive_command.js";
import { isPredictable, refusesArchivedFiles, repeatableHint } from "../../../src/postgres/repeatable_archive.js";
import { archiveCommandOf, effectiveArchiveCommand } from "../../../src/postgres/server/archiving.js";
import { tempDir } from "../../support/temp_dir.js";

const user = { ...(await chooseOsUser({})), drop: false };
const effective = (command: string) => effectiveArchiveCommand({ archive_command: command }) ?? "";

/** The commands run in the data directory, so `wal` and `old wal` are the archives. */
async function dataDirectory() {
  const dataDir = await tempDir();
  for (const name of ["wal", "old wal"]) await mkdir(join(dataDir, name));
  const archive = async (command: string, content: string | null) => {
    const path = join(dataDir, content === null ? "missing" : "segment");
    if (content !== null) await writeFile(path, content);
    return (await runArchiveCommand({ command, dataDir, user, path })) === null;
  };
  return { dataDir, archive };
}

test.for([
  ["test ! -f wal/%f && cp %p wal/%f", "wal/segment"],
  ["  test ! -e wal/%f&&/bin/cp -p %p wal/ ;\n", "wal/segment"],
  [`[ ! -f "old wal/%f" ] && cp "%p" 'old wal/%f'`, "old wal/segment"],
  ["test ! -f wal/%f.gz && gzip < %p > wal/%f.gz", "wal/segment.gz"],
  ["test ! -f wal/%f.gz && gzip -9 -c %p >wal/%f.gz", "wal/segment.gz"],
] as const)("%j accepts an archived file, and still refuses other contents", async ([command, stored]) => {
  const { dataDir, archive } = await dataDirectory();
  const results = [];
  for (const content of [null, "first", "first", "other"]) results.push(await archive(effective(command), content));
  expect(results).toEqual([false, true, true, false]);
  const bytes = await readFile(join(dataDir, stored));
  expect(String(stored.endsWith(".gz") ? gunzipSync(bytes) : bytes)).toBe("first");
  expect(await readdir(join(dataDir, stored, ".."))).toHaveLength(1);
  expect(archiveCommandOf({ archive_command: effective(command) })).toBe(command);
  expect(refusesArchivedFiles(command)).toBe(false);
});

test.for([
  "test ! -f wal/%f && cp %p wal/%f && cp %p second/%f",
  "test ! -f wal/%f && cp %p other/%f",
  "ssh backup 'test ! -f /wal/%f' && scp %p backup:/wal/%f",
  "mkdir -p wal && [ ! -f wal/%f ] && cp %p wal/%f",
  "! test -e wal/%f && push %p",
  "test ! -f wal/%f && rsync %p backup:/wal/%f && cp %p wal/%f",
  "test ! -f wal/%f &&\ncp %p wal/%f",
])("%j is left unchanged, and reported", (command) => {
  expect([effective(command), refusesArchivedFiles(command)]).toEqual([command, true]);
  expect(implausibleSettings({ archive_command: command })).toMatchObject([{ name: "archive_command" }]);
});

test.for([
  "cp %p wal/%f",
  "test ! -f /etc/paused && push %p",
  "test ! -f wal/%f && cp %p wal/%f || cmp %p wal/%f",
  "if [ ! -f wal/%f ]; then cp %p wal/%f; fi",
  "push %p # replaces: cp %p wal/%f",
])("%j is left unchanged, and accepted", (command) => {
  expect([effective(command), refusesArchivedFiles(command)]).toEqual([command, false]);
});

test.for([
  "test ! -f backup:/wal/%f && rsync -a %p backup:/wal/%f",
  "test ! -f postgres@10.0.0.9:wal/%f && /usr/bin/rsync %p postgres@10.0.0.9:wal/",
  `[ ! -f "$HOST:/wal/%f" ] && rsync -az "%p" "$HOST:/wal/%f"`,
  "test ! -f rsync://backup/wal/%f && rsync %p rsync://backup/wal/%f",
  "test ! -f /wal/%f && rsync -e 'ssh -p 2222' %p backup:/wal/%f",
  "test ! -f backup:/wal/%f && scp %p backup:/wal/%f",
])("%j copies to a host that its test does not inspect, so only a run shows the effect", (command) => {
  expect([effective(command), refusesArchivedFiles(command), isPredictable(command)]).toEqual([command, false, false]);
});

test("the command in the hint works", async () => {
  const { archive } = await dataDirectory();
  const hint = repeatableHint("mkdir -p wal && test ! -f wal/%f && cp %p wal/%f");
  const command = hint.slice(hint.indexOf("f=wal/"));
  const results = [];
  for (const content of ["first", "first", "other"]) results.push(await archive(command, content));
  expect(results).toEqual([true, true, false]);
});
