import { chmod, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, type TestContext, test, vi } from "vitest";
import { parse } from "yaml";
import { EXIT } from "../../../../src/admin_client/errors.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { historyFileName } from "../../../../src/postgres/data_directory/history_file.js";
import { firstSkip } from "../../../support/runner/skip.js";
import { backUp, queryRestored, recommendedCommand } from "../../harness/backup_restore.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { backupJob } from "../backup/harness/backup_commands.js";
import {
  addRepository,
  archiveAll,
  createStorage,
  needsRepository,
  type Storage,
  setSection,
} from "../backup/harness/backup_repository.js";
import {
  expectEverywhere,
  expectReplaced,
  prepareCopy,
  replaceData,
  runJson,
} from "../restore/harness/restore_commit.js";
import { queryCopy, restore, restoreTo } from "../restore/harness/restored_copy.js";
import {
  countEvents,
  expectUpgraded,
  expectWhole,
  majorOf,
  NEEDS_PAIR,
  oldCluster,
  PAIR,
  upgrade,
} from "./harness/upgrade.js";

const LONG = { timeout: 900_000 };
const plan = { walSegment: "1MB" };
const ROWS = "select string_agg(n::text, ',' order by n) from t";
const SECTION = "Restore a backup from before the upgrade";
const LINK = `docs/operations/major-upgrade.md#${SECTION.toLowerCase().replaceAll(" ", "-")}`;

/** Returns a time after the commit. */
async function insert(cluster: TestCluster, n: number): Promise<string> {
  const leader = await cluster.leader();
  await cluster.queryValue(leader, `create table if not exists t (n int); insert into t values (${n})`);
  return String(await cluster.queryValue(leader, "select to_json(clock_timestamp()) #>> '{}'"));
}

function untilBackedUp(cluster: TestCluster, afterTerm = 0) {
  return cluster.untilStatus("a backup in each repository", ({ backup }) =>
    [backup, backup?.second ?? backup].every((each) => (each?.last?.timeline ?? 0) > afterTerm),
  );
}

async function expectRestoresOnlyNewVersion(cluster: TestCluster, before: string, ...args: string[]) {
  const refused = await runJson(cluster, "restore", "--to", before);
  expect(refused.code, refused.stderr).toBe(EXIT.refused);
  expect(refused.stderr).toContain(LINK);
  const after = await insert(cluster, 3);
  await insert(cluster, 4);
  await restoreTo(cluster, "--to", after, "--on", "n1", ...args);
  expect(await queryCopy(cluster, "n1", ROWS)).toBe("1,2,3");
}

/** Follows the manual, with this test's binaries and repository. */
async function expectOldVersionRestorable(context: TestContext, location: Storage["section"]) {
  const page = await readFile(new URL("../../../../docs/operations/major-upgrade.md", import.meta.url), "utf8");
  const [, yaml = "", command = ""] =
    new RegExp(`## ${SECTION}.*?\`yaml\n(.*?)\`.*?\\$ quorate (.*?)\n`, "s").exec(page) ?? [];
  const copy = await dedicatedCluster(
    context,
    await TestCluster.create(1, { ...plan, cluster: "old", binDir: PAIR.old.binDir }),
  );
  await setSection(copy, "restore_from", { ...parse(yaml).restore_from, ...location });
  copy.startAll();
  await copy.untilStatus("the wait for a restore", ({ blocked }) => blocked?.code === "restore_required");
  expect((await restore(copy, "--to", "latest", "--dry-run")).warnings).toMatchObject([{ code: "ends_at_upgrade" }]);
  const { code, stderr } = await runJson(copy, ...command.split(" "), "--yes");
  expect(code, stderr).toBe(0);
  await copy.untilHealthy();
  await insert(copy, 9);
  expect([await majorOf(copy, "n1"), await copy.queryValue("n1", ROWS)]).toEqual([PAIR.old.major, "1,2,9"]);
  expect((await runJson(copy, "restore", "--to", "latest")).stderr).toContain("major_version_mismatch");
}

test("pgBackRest continues in both repositories, of which one is down during the upgrade", {
  ...firstSkip(NEEDS_PAIR, await needsRepository("directory", PAIR.next)),
  ...LONG,
}, async (context) => {
  const cluster = await oldCluster(context, { plan: { ...plan, cluster: "shop" } });
  const far = await createStorage(join(cluster.home.dir, "far"), "directory");
  const { tool: _, ...second } = far.section;
  const repository = await addRepository(cluster, "directory", {
    second: { ...second, schedule: "off" },
    retention: { full: 1 },
  });
  cluster.startAll();
  const old = (await untilBackedUp(cluster)).backup?.last?.label;
  const before = await insert(cluster, 1);
  await prepareCopy(cluster, "--to", "latest", "--on", "n1");
  const { term } = await cluster.untilHealthy();
  const setMode = (mode: number) =>
    Promise.all(["archive", "backup"].map((name) => chmod(join(far.directory, name), mode)));
  await setMode(0);
  await insert(cluster, 2);

  const { backup } = await expectUpgraded(cluster, ["--yes"]).finally(() => setMode(0o750));
  expect((await untilBackedUp(cluster, Number(term))).backup?.last).toMatchObject({ label: backup, type: "full" });
  expect(await expectWhole(cluster)).toBe(PAIR.next.major);
  expect(countEvents(cluster, "backup_repository_upgraded")).toBe(2);
  expect(await replaceData(cluster, "--commit", "--yes")).toMatchObject({
    changed: false,
    refusal: { code: "source_not_ready" },
  });
  await expectRestoresOnlyNewVersion(cluster, before, "--repo", "2");
  await expectOldVersionRestorable(context, { repository: { path: repository.directory } });
  const follower = (await cluster.leader()) === "n2" ? "n3" : "n2";
  await cluster.stopSidecar(follower, "SIGHUP");
  expect(await runJson(cluster, "reinit", follower, "--from", "backup", "--yes")).toMatchObject({ code: 0 });
  cluster.start(follower);
  await expectEverywhere(cluster, ROWS, "1,2,3,4");
  expect(cluster.logEvents(follower, "clone_source").at(-1)?.data).toMatchObject({ source: "backup" });
  expect(countEvents(cluster, "clone_source_failed")).toBe(0);
  expect((await backupJob(cluster, "expire", "--repo", "1")).expired).toEqual([old]);
  expect(await backupJob(cluster, "verify", "--repo", "1")).toMatchObject({ exitCode: 0 });
});

test("a repository of commands continues, and previous data of the old version is refused", {
  ...NEEDS_PAIR,
  ...LONG,
}, async (context) => {
  const cluster = await oldCluster(context, { nodes: 1, plan });
  cluster.losesCommits = true;
  const { section } = await createStorage(join(cluster.home.dir, "repository"), "commands", PAIR.next);
  await setSection(cluster, "backup", { ...section, schedule: "off" });
  cluster.startAll();
  await untilBackedUp(cluster);
  await insert(cluster, 1);
  const restored = await expectReplaced(cluster, "--to", "latest", "--commit");
  await untilBackedUp(cluster, restored.restore.term - 1);
  const before = await insert(cluster, 2);

  expect(await expectUpgraded(cluster, ["--yes"])).toMatchObject({ backup: expect.any(String) });
  const { term } = await cluster.untilHealthy();
  expect(await replaceData(cluster, "--undo", "--yes")).toMatchObject({
    changed: false,
    refusal: { code: "source_not_ready", reason: expect.stringContaining(LINK) },
  });
  expect(await cluster.untilHealthy()).toMatchObject({ term });
  await expectRestoresOnlyNewVersion(cluster, before);
  await expectReplaced(cluster, "--commit");
  expect(await cluster.queryValue("n1", ROWS)).toBe("1,2,3");
  const reading = Object.entries(section.commands ?? {}).filter(([name]) =>
    ["fetch", "list", "restore"].includes(name),
  );
  await expectOldVersionRestorable(context, {
    tool: "command",
    commands: Object.fromEntries(reading),
    repository: undefined,
    stanza: undefined,
  });

  // An empty node uses postgres.bin_dir, which still names the old version.
  await cluster.killNode("n1");
  await rm(cluster.node("n1").dataDir, { recursive: true });
  cluster.startAll();
  await cluster.untilStatus("the wait for a restore", ({ blocked }) => blocked?.code === "restore_required");
  expect((await runJson(cluster, "restore", "--to", "latest")).stderr).toContain("major_version_mismatch");
});

test(
  "the archive of a user's archive_command recovers each version to its last commit",
  NEEDS_PAIR,
  async (context) => {
    const cluster = await oldCluster(context, { nodes: 1, plan });
    const { directory } = await createStorage(join(cluster.home.dir, "archive"), "directory");
    await cluster.configure({ archive_command: await recommendedCommand(directory) });
    cluster.startAll();
    await cluster.untilHealthy();
    const { pgPort, dataDir } = cluster.node("n1");
    const [old, next] = [join(cluster.home.dir, "old"), join(cluster.home.dir, "next")];
    const backUpTo = (dir: string) => backUp({ host: HOST, port: pgPort }, join(dataDir, "pgdata"), dir);
    await backUpTo(old);
    await insert(cluster, 1);

    expect(await expectUpgraded(cluster)).toMatchObject({ backup: null });
    await backUpTo(next);
    await insert(cluster, 2);
    await archiveAll(cluster, "n1");
    const { term } = await cluster.untilHealthy();
    const histories = Array.from({ length: Number(term) - 1 }, (_, index) => historyFileName(BigInt(index + 2)));
    await expect.poll(() => readdir(directory), { timeout: HEAL_MS }).toEqual(expect.arrayContaining(histories));
    expect(await queryRestored(PAIR.old.binDir, old, directory, ROWS)).toBe("1");
    expect(await queryRestored(PAIR.next.binDir, next, directory, ROWS)).toBe("1,2");
  },
);

test(
  "the rehearsal refuses a pgBackRest that is too old for the new version",
  firstSkip(NEEDS_PAIR, await needsRepository("directory", PAIR.old)),
  async (context) => {
    const cluster = await oldCluster(context, { nodes: 1, plan });
    const [bin, path] = [join(cluster.home.dir, "bin"), process.env.PATH];
    await mkdir(bin, { mode: 0o755 });
    await addRepository(cluster);
    context.onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv("PATH", `${bin}:${path}`);
    cluster.startAll();
    await untilBackedUp(cluster);
    const script = `#!/bin/sh\n[ "$1" = version ] && exec echo pgBackRest 2.45\nPATH='${path}' exec pgbackrest "$@"\n`;
    await writeFile(join(bin, "pgbackrest"), script, { mode: 0o755 });
    expect(await upgrade(cluster, ["--dry-run"])).toMatchObject({ code: EXIT.refused, error: "backup_tool_too_old" });
  },
);
