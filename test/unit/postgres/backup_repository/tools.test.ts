import { mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { checkBackupTools } from "../../../../src/features/reload/dry_run.js";
import { readEntry } from "../../../../src/local_cluster/proc_files.js";
import { chooseOsUser } from "../../../../src/platform/process/os_user.js";
import { checkHost } from "../../../../src/postgres/backup_repository/host_check.js";
import { openRepository } from "../../../../src/postgres/backup_repository/open.js";
import { BackrestCli } from "../../../../src/postgres/backup_repository/pgbackrest/cli.js";
import { runTool } from "../../../../src/postgres/backup_repository/tool_process.js";
import { findBackrest } from "../../../cluster/harness/backrest.js";
import { loadText, VALID_CONFIG } from "../../config/config_text.js";

const user = await chooseOsUser({ root: false });
const signal = new AbortController().signal;
afterEach(() => vi.unstubAllEnvs());

async function open(section: string) {
  const { config, directory, lines } = await loadText(`${VALID_CONFIG}backup: ${section}\n`);
  const backup = config?.nodes[0]?.backup;
  if (backup === undefined) throw new Error(lines.join("\n"));
  const login = async () => ({ role: "quorate_sidecar", toolOptions: "", commandOptions: "" });
  const archiveQueue = async () => ({ ready: [], segmentBytes: 2n ** 24n });
  const server = { dataDir: join(directory, "pgdata"), socketDir: directory, port: 1, login, archiveQueue };
  await mkdir(join(server.dataDir, "pg_wal"), { recursive: true });
  return { backup, directory, repository: openRepository(backup, { user, stateDir: directory }, server) };
}

test("the host check finds a missing or old tool, a missing directory and a missing secret", async () => {
  const { backup, directory } = await open("{ tool: pgbackrest, repository: { path: mnt }, passphrase_file: secret }");
  const codes = async (major: number) => (await checkHost(backup, { user, major, access: "write" })).map((p) => p.code);
  await writeFile(join(directory, "test"), '#!/bin/sh\ntest "$@"\n', { mode: 0o755 });
  vi.stubEnv("PATH", directory);
  expect(await codes(15)).toEqual(["backup_tool_missing", "backup_secret_unreadable", "backup_path_unusable"]);
  await writeFile(join(directory, "pgbackrest"), "#!/bin/sh\necho pgBackRest 2.45\n", { mode: 0o755 });
  await writeFile(join(directory, "secret"), "words\n");
  await mkdir(join(directory, "mnt"));
  expect(await codes(15)).toEqual([]);
  expect(await codes(16)).toEqual(["backup_tool_too_old"]);
});

test.for([
  ["2.53", 17, ["backup_tool_too_old"]],
  ["2.53.1", 17, []],
  ["2.54.0", 17, []],
  ["2.55.0", 18, []],
] as const)("the host check of release %s for PostgreSQL %i finds %j", async ([release, major, codes]) => {
  const { backup, directory } = await open("{ tool: pgbackrest, repository: { path: . } }");
  await writeFile(join(directory, "pgbackrest"), `#!/bin/sh\necho pgBackRest ${release}\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${directory}:${process.env.PATH}`);
  expect((await checkHost(backup, { user, major, access: "write" })).map(({ code }) => code)).toEqual(codes);
});

test.for([
  ["[global]\nrepo2-path=/second", "2.55", "repo2"],
  ["[global:backup]\n repo1-host = localhost", "2.54", "repo1-host"],
  ["[global]\nrepo1-host=localhost", "2.55", null],
  ["[own]\npg1-host=localhost", "2.55", "pg1-host"],
  ["[global]\n#repo2-path=/second\n[other]\nrepo3-path=/third", "2.45", null],
] as const)("with %j in conf.d and release %s, the host check refuses %s", async ([text, release, named]) => {
  const { backup, directory } = await open("{ tool: pgbackrest, config_file: pgbackrest.conf, stanza: own }");
  await writeFile(join(directory, "pgbackrest"), `#!/bin/sh\necho pgBackRest ${release}\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${directory}:${process.env.PATH}`);
  await writeFile(join(directory, "pgbackrest.conf"), "[global]\nrepo1-path=/first");
  await mkdir(join(directory, "conf.d"));
  await writeFile(join(directory, "conf.d", "more.conf"), text);
  expect(await checkHost(backup, { user, major: 15, access: "write" })).toMatchObject(
    named === null ? [] : [{ code: "backup_setup_unsupported", reason: expect.stringContaining(named) }],
  );
});

test.skipIf(findBackrest() === null).for([
  ["[global]\r\nrepo1-path=/a\r\n", undefined, true],
  ["\uFEFF[global]\nrepo1-path=/a\n", undefined, false],
  ["[global]\nrepo1-path=/a\n; hidden\n", undefined, false],
  ["[global]\nrepo1-path=/a\n[global:archive-push]\nprocess-max=many\n", undefined, false],
  ["\uFEFF[global]\nrepo1-path=/a\nrepo2-path=/b\n", 1, true],
  ["[global]\nrepo1-path=/a\nrepo2-path=/b\n; hidden\n", 1, false],
] as const)("pgBackRest itself judges the file %j (repository %s)", async ([text, only, isValid]) => {
  const { backup, directory } = await open("{ tool: pgbackrest, config_file: pgbackrest.conf, stanza: own }");
  const path = join(directory, "pgbackrest.conf");
  await writeFile(path, text);
  const repository = { kind: "config_file", path, ...(only && { only }) } as const;
  const problems = await checkHost({ ...backup, repository }, { user, major: 15, access: "write" });
  expect(problems).toMatchObject(isValid ? [] : [{ key: ["config_file"], code: "backup_setup_unsupported" }]);
  expect(JSON.stringify(problems)).not.toContain("hidden");
});

test("the archive-timeout of another stanza is ignored", async () => {
  const { backup, directory } = await open("{ tool: pgbackrest, config_file: pgbackrest.conf, stanza: own }");
  const timeoutWith = async (text: string) => {
    await writeFile(join(directory, "pgbackrest.conf"), text);
    return new BackrestCli(backup, { user, directory }).archiveTimeoutMs();
  };
  expect(await timeoutWith("[other]\narchive-timeout=1\n")).toBeUndefined();
  expect(await timeoutWith("[own:backup]\narchive-timeout=2m\n[other]\narchive-timeout=1h\n")).toBe(120_000);
});

test("a missing repository refuses a reload only if its section changes", async () => {
  const { config } = await loadText(`${VALID_CONFIG}backup: { tool: pgbackrest, repository: { path: mnt } }\n`);
  const node = config?.nodes[0];
  if (node === undefined) throw new Error("the configuration is invalid");
  expect(await checkBackupTools(node, user, 15, structuredClone(node))).toEqual([]);
  const added = await checkBackupTools(node, user, 15, { ...node, backup: undefined });
  expect(added.map(({ code }) => code)).toContain("backup_path_unusable");
});

test("secrets reach only the generated file, which follows their rotation", async () => {
  const s3 = "{ bucket: b, region: r, endpoint: localhost, key_file: key, secret_file: secret }";
  const { repository, directory } = await open(`{ tool: pgbackrest, repository: { s3: ${s3} } }`);
  const generated = join(directory, "backup", "pgbackrest.conf");
  await writeFile(join(directory, "key"), "the-key\n");
  for (const secret of ["first-value", "second-value"]) {
    await writeFile(join(directory, "secret"), secret);
    await repository.configure();
    expect(await readFile(generated, "utf8")).toContain(`repo1-s3-key-secret=${secret}\n`);
    expect(repository.archiveCommand + (await repository.fetchCommand()).command).not.toContain(secret);
  }
  expect((await stat(generated)).mode & 0o777).toBe(0o600);
  await writeFile(join(directory, "secret"), "one\nrepo1-path=/two");
  await expect(repository.configure()).rejects.toMatchObject({ code: "backup_secret_unreadable" });
  expect(await readFile(generated, "utf8")).toContain("second-value");
});

test("an abort ends the tool's workers too", async () => {
  const aborted = new AbortController();
  let worker = 0;
  const onLine = (line: string) => {
    worker = Number(line);
    aborted.abort("enough");
  };
  const args = ["-c", "sleep 600 & echo $!; wait"];
  await expect(runTool({ program: "sh", args, user, signal: aborted.signal, onLine })).rejects.toBe("enough");
  await expect.poll(() => readEntry(worker)?.args[0]).not.toBe("sleep");
});

const commands = (list: string) =>
  `{ tool: command, commands: { archive: "true %p", fetch: "true %p", backup: "true", restore: "true", list: "${list}" } }`;

test("commands that succeed without an effect, or cannot list, are failures", async () => {
  const { repository } = await open(commands("true"));
  const failed = { code: "backup_tool_failed" };
  await expect(repository.backup({ type: "full", signal })).rejects.toMatchObject(failed);
  await expect(repository.historyFile(2n, signal)).rejects.toMatchObject(failed);
  await expect((await open(commands("false"))).repository.list(signal)).rejects.toMatchObject(failed);
});

test("a listing may have directories, columns and compression suffixes", async () => {
  const segment = (digit: number) => `00000003000000000000000${digit}`;
  const lines = [`wal/${segment(1)}.lz4`, `16 ${segment(2)}`, `${segment(3)}.partial`, `${segment(4)}.tmp`];
  const { repository } = await open(commands([...lines, "00000004.history.gz"].map((l) => `echo ${l}`).join("; ")));
  expect(await repository.segments(signal)).toEqual([segment(1), segment(2)]);
  expect(await repository.timelines(signal)).toEqual({ withHistory: [4n], withWal: [3n] });
});

test("a partly written history file or manifest is not listed", async () => {
  const segment = "000000030000000000000001";
  const { repository } = await open(
    commands(`echo ${segment}; echo 00000004.history.gz.tmp; echo ${segment}.20260101T000000Z.000001.json.tmp`),
  );
  expect(await repository.timelines(signal)).toEqual({ withHistory: [], withWal: [3n] });
  expect(await repository.list(signal)).toMatchObject({ backups: [] });
  const unknownSuffix = await open(commands(`echo ${segment}.enc; echo 00000003.history.enc`));
  expect(await unknownSuffix.repository.timelines(signal)).toMatchObject({ withHistory: [3n] });
});

test("a segment that pgBackRest has partly written is not listed", async () => {
  const { repository, directory } = await open("{ tool: pgbackrest, repository: { path: . } }");
  const segment = (digit: number) => `00000003000000000000000${digit}`;
  const lines = ["", ".lz4", ".pgbackrest.tmp", ".lz4.pgbackrest.tmp"].map(
    (suffix, index) => `echo 0000000300000000/${segment(index)}-${"a".repeat(40)}${suffix}`,
  );
  await writeFile(join(directory, "pgbackrest"), `#!/bin/sh\n${lines.join("\n")}\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${directory}:${process.env.PATH}`);
  const contents = { systemIdentifier: null, major: null, backups: [], archive: null };
  const info = vi.spyOn(BackrestCli.prototype, "info");
  onTestFinished(() => info.mockRestore());
  info.mockResolvedValue({ archiveId: "15-1", contents, tablespaces: [], key: 1, labels: [], isLocked: false });
  expect(await repository.segments(signal)).toEqual([segment(0), segment(1)]);
});
