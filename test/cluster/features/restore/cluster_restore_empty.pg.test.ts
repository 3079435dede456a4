/** `quorate restore` on nodes without data: after the loss of all disks, and as a copy for staging. */
import { createHash } from "node:crypto";
import { chmod, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, type TestContext, test } from "vitest";
import { parseDocument } from "yaml";
import { EXIT } from "../../../../src/admin_client/errors.js";
import { backupConfigurationShape, backupJobShape } from "../../../../src/json_output/backup.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { ADMINISTRATOR } from "../../harness/tls.js";
import { waitFor } from "../../harness/waiting.js";
import { addRepository, archiveAll, needsRepository, setSection } from "../backup/harness/backup_repository.js";
import { expectChange } from "../settings/harness/config_command.js";

const RESTORE = ["restore", "--to", "latest", "--commit", "--yes"];
const DATA_NODES = ["n1", "n2"];

async function createCluster(context: Pick<TestContext, "task">, cluster = "tested") {
  return dedicatedCluster(context, await TestCluster.create(3, { cluster, walSegment: "1MB" }, withLastAsWitness));
}

async function run(cluster: TestCluster, ...args: string[]) {
  const result = await quorate([...args, "-c", cluster.home.config, "-o", "json"], HEAL_MS);
  expect(result.stdout, result.stderr).not.toBe("");
  return { ...result, json: JSON.parse(result.stdout) };
}

async function succeed(cluster: TestCluster, ...args: string[]) {
  const { code, stderr, json } = await run(cluster, ...args);
  expect(code, stderr).toBe(0);
  return json;
}

async function editFile(cluster: TestCluster, edit: (document: ReturnType<typeof parseDocument>) => void) {
  const document = parseDocument(await readFile(cluster.home.config, "utf8"));
  edit(document);
  await writeFile(cluster.home.config, document.toString());
}

/** Leaves the name, the nodes, the policy and the repository. Without its hba line, the test could not connect. */
function removeSettings(cluster: TestCluster): Promise<void> {
  return editFile(cluster, (document) => {
    for (const key of ["settings", "hba", "wal_segment_size"]) document.deleteIn(["postgres", key]);
  });
}

async function untilBackedUp(cluster: TestCluster, minTimeline = 0): Promise<string> {
  const { leader } = await cluster.untilStatus(
    "a backup",
    (status) => ((status as StatusJson).backup?.last?.timeline ?? -1) >= minTimeline && status.established,
  );
  return leader ?? "";
}

function untilBlocked(cluster: TestCluster, code: string) {
  return cluster.untilStatus(code, ({ blocked, nodes }) => blocked?.code === code && nodes.every((n) => n.reachable));
}

function untilProblem(cluster: TestCluster, code: string) {
  return cluster.untilStatus(code, ({ nodes }) => nodes.some(({ troubles }) => troubles?.some((p) => p.code === code)));
}

async function storedSettings(cluster: TestCluster) {
  const { configuration } = backupConfigurationShape.parse(await succeed(cluster, "backup", "config"));
  return (configuration.postgres as { settings: Record<string, string> }).settings;
}

/** Every name and content below the directory. */
async function fingerprint(directory: string): Promise<readonly string[]> {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const lines = entries.map(async (entry) => {
    const path = join(entry.parentPath, entry.name);
    return entry.isFile()
      ? `${path} ${createHash("sha256")
          .update(await readFile(path))
          .digest("hex")}`
      : path;
  });
  return (await Promise.all(lines)).sort();
}

for (const kind of ["directory", "s3"] as const)
  describe(`with a repository on ${kind}`, await needsRepository(kind), () => {
    test("a cluster whose disks and files are all lost comes back with its settings", async (context) => {
      const cluster = await createCluster(context);
      await cluster.configure({ work_mem: "7MB", max_connections: "120", shared_preload_libraries: "auto_explain" });
      await addRepository(cluster, kind);
      cluster.startAll();
      const first = await untilBackedUp(cluster);
      const before = await cluster.untilHealthy();
      await cluster.queryValue(first, "create table orders as select generate_series(1, 100) as id");
      await succeed(cluster, "switchover");
      await expectChange(cluster, "set", "temp_buffers=9MB");
      await waitFor("the stored settings", HEAL_MS, async () => (await storedSettings(cluster)).temp_buffers === "9MB");
      const { leader, term } = await cluster.untilHealthy();
      await cluster.queryValue(leader, "insert into orders values (101)");
      await archiveAll(cluster, leader);

      await cluster.killNodes(cluster.ids);
      const wipe = (id: string) => rm(cluster.node(id).dataDir, { recursive: true });
      for (const id of kind === "s3" ? DATA_NODES : cluster.ids) await wipe(id);
      await removeSettings(cluster);
      // Each variant covers one way in which the nodes refuse an empty bootstrap.
      if (kind === "s3") await editFile(cluster, (document) => document.set("founded", true));
      else {
        await rm(join(cluster.home.dir, "quorate-tls"), { recursive: true });
        await cluster.issueCertificates();
      }
      cluster.runCommandsOn(ADMINISTRATOR);
      cluster.startAll();
      if (kind === "s3") {
        // The surviving witness may have commits that the archive lacks.
        await cluster.untilStatus("all nodes", ({ nodes }) => nodes.every(({ reachable }) => reachable));
        expect((await run(cluster, ...RESTORE)).json.refusal).toMatchObject({
          code: "cluster_exists",
          missing: ["n3"],
        });
        await cluster.killNode("n3");
        await wipe("n3");
        cluster.start("n3");
      }
      await untilBlocked(cluster, kind === "s3" ? "founded_already" : "restore_required");
      expect(await storedSettings(cluster)).toMatchObject({
        work_mem: "7MB",
        shared_preload_libraries: "auto_explain",
      });

      const restored = await succeed(cluster, ...RESTORE);
      const codes = restored.notes.map(({ code }: { code: string }) => code);
      expect(codes).toEqual(expect.arrayContaining(["settings_recovered", "not_applied", "original_may_run"]));
      const after = await cluster.untilHealthy();
      expect(after.system_identifier).toBe(before.system_identifier);
      expect(after.term).toBeGreaterThan((term ?? 0) + 1);
      const settings = ["work_mem", "temp_buffers", "max_connections", "shared_buffers", "shared_preload_libraries"];
      const state = `select concat_ws(' ', count(*), ${settings.map((s) => `current_setting('${s}')`)}) from orders`;
      for (const id of DATA_NODES) expect(await cluster.queryValue(id, state)).toBe("101 7MB 9MB 120 32MB ");

      await cluster.queryValue(await untilBackedUp(cluster, after.term ?? 0), "insert into orders values (102)");
      await cluster.killNode(after.leader);
      const next = await cluster.untilLeader([after.leader]);
      expect(await cluster.queryValue(next, "select count(*) from orders")).toBe("102");
      await archiveAll(cluster, next);
      expect(backupJobShape.parse(await succeed(cluster, "backup", "now")).backup?.usable).toBe(true);
    });
  });

describe("a copy for staging", await needsRepository("directory"), () => {
  test("has the rows and settings, and leaves the original's repository and publishers alone", async (context) => {
    const original = await createCluster(context);
    // No host has this much memory, and nothing in the test uses it.
    await original.configure({ work_mem: "7MB", logical_decoding_work_mem: "1500GB" });
    const storage = await addRepository(original);
    // An unreadable repository may have backups, so it postpones even the first bootstrap.
    await chmod(storage.directory, 0o000);
    original.startAll();
    await untilProblem(original, "backup_repository_unreachable");
    await untilBlocked(original, "repository_unchecked");
    await chmod(storage.directory, 0o755);
    const leader = await untilBackedUp(original);
    await original.untilHealthy();
    await original.queryValue(leader, "create table orders as select generate_series(1, 100) as id");
    const archiveCommand = await original.queryValue(leader, "show archive_command");
    const publisher = `host=127.0.0.1 port=${original.node(leader).pgPort} user=postgres`;
    await original.queryValue(
      leader,
      `create subscription s connection '${publisher}' publication p with (connect = false)`,
    );
    await original.queryValue(leader, "alter subscription s enable");
    await archiveAll(original, leader);
    await original.killNodes(original.ids);
    const untouched = await fingerprint(storage.directory);

    const staging = await createCluster(context, "staging");
    const source = { ...storage.section, stanza: "tested" };
    await setSection(staging, "restore_from", source);
    const own = await addRepository(staging);
    await removeSettings(staging);
    staging.startAll();
    await untilBlocked(staging, "restore_required");
    await succeed(staging, ...RESTORE);
    await untilBackedUp(staging);
    await staging.untilHealthy();
    const state = `select concat_ws(' ', count(*), current_setting('work_mem'),
      (select concat_ws(',', subenabled, subslotname) from pg_subscription)) from orders`;
    for (const id of DATA_NODES) expect(await staging.queryValue(id, state)).toBe("100 7MB f");
    const fits = "select pg_size_bytes(current_setting('logical_decoding_work_mem')) < pg_size_bytes('500GB')";
    for (const id of DATA_NODES) expect(await staging.queryValue(id, fits)).toBe("true");

    // The original's section under another path, without the `restore_from` that would reveal the mistake.
    await symlink(storage.directory, `${own.directory}.alias`);
    await setSection(staging, "backup", { ...source, repository: { path: `${own.directory}.alias` } });
    await editFile(staging, (document) => document.delete("restore_from"));
    await succeed(staging, "reload", "--all", "--force");
    await untilProblem(staging, "repository_not_owned");
    const primary = await staging.untilLeader();
    const failures = `select failed_count from pg_stat_archiver`;
    const failed = await staging.queryValue(primary, failures);
    await staging.queryValue(primary, "insert into orders values (101)");
    await staging.queryValue(primary, "select pg_switch_wal()");
    await waitFor(
      "the archiver to fail",
      HEAL_MS,
      async () => (await staging.queryValue(primary, failures)) !== failed,
    );
    expect((await run(staging, "backup", "now")).json.error.code).toBe("repository_not_owned");

    await staging.killNodes(staging.ids);
    await editFile(staging, (document) => {
      document.delete("backup");
      document.setIn(["postgres", "settings"], { archive_command: archiveCommand });
    });
    for (const id of DATA_NODES) expect((await staging.run(id)).code).toBe(EXIT.failed);
    expect(await fingerprint(storage.directory)).toEqual(untouched);
  });

  test("is made and refreshed beside a running original, which a second recovery is not", async (context) => {
    const original = await createCluster(context);
    const storage = await addRepository(original);
    original.startAll();
    const first = await untilBackedUp(original);
    await original.untilHealthy();
    await original.queryValue(first, "create table orders as select 1 as id");

    const other = await createCluster(context);
    await setSection(other, "backup", { ...storage.section, schedule: "off" });
    other.startAll();
    await untilBlocked(other, "restore_required");
    await archiveAll(original, first);
    expect((await run(other, ...RESTORE)).json.refusal.code).toBe("original_running");

    // The copy keeps the original's name, and has no repository of its own.
    await editFile(other, (document) => document.delete("backup"));
    await setSection(other, "restore_from", { ...storage.section, stanza: "tested" });
    await succeed(other, "reload", "--all");
    expect((await run(other, "restore", "--commit", "--yes")).json.refusal.code).toBe("backup_not_configured");
    await succeed(other, ...RESTORE);
    await other.queryValue((await other.untilHealthy()).leader, "insert into orders values (10)");

    other.losesCommits = true;
    await succeed(original, "switchover");
    const { leader } = await original.untilHealthy();
    await original.queryValue(leader, "insert into orders values (100)");
    await archiveAll(original, leader);
    for (const [command, sum] of [
      [RESTORE, "101"],
      [["restore", "--undo", "--yes"], "11"],
    ] as const) {
      await succeed(other, ...command);
      await other.untilHealthy();
      for (const id of DATA_NODES) expect(await other.queryValue(id, "select sum(id) from orders")).toBe(sum);
    }
  });
});
