/** The primary is destroyed while the other data node has diverged: design/elections.md#stranded-wal */
import { readdirSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { REMOVES_FILE, writeUnreplicated } from "../../harness/diverge.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { backupJob, backupList, untilProblem } from "./harness/backup_commands.js";
import { addRepository, needsRepository } from "./harness/backup_repository.js";

const WITNESS = "n3";
/** More than a witness retains in any case. */
const SEGMENTS = 7;

async function start(context: Parameters<typeof dedicatedCluster>[0]) {
  const created = await TestCluster.create(3, { walSegment: "1MB" }, withLastAsWitness);
  const cluster = await dedicatedCluster(context, created);
  const repository = await addRepository(cluster);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  await cluster.queryValue(leader, "create table t(i int)");
  await waitFor("the first backup", HEAL_MS, async () => cluster.logEvents(leader, "backup_completed").length > 0);
  return { cluster, repository, leader };
}

const filesOf = (cluster: TestCluster, id: string, dir = "") => readdirSync(`${cluster.node(id).dataDir}/${dir}`);
const keptDirs = (cluster: TestCluster, id: string) => filesOf(cluster, id).filter((name) => name.includes(".stale-"));

/** Commits one row in each segment, and returns the name of the first. */
async function writeSegments(cluster: TestCluster, leader: string): Promise<string> {
  await cluster.queryValue(leader, "select pg_logical_emit_message(true, 'test', '')");
  const first = await cluster.queryValue(leader, "select pg_walfile_name(pg_current_wal_lsn())");
  for (let i = 0; i < SEGMENTS; i++)
    for (const sql of ["insert into t values (1)", "select pg_switch_wal()"]) await cluster.queryValue(leader, sql);
  return first ?? "";
}

const untilRemoved = (cluster: TestCluster, segment: string) =>
  waitFor("the witness to remove WAL", HEAL_MS, async () => !filesOf(cluster, WITNESS, "wal").includes(segment));

/** Leaves the leader down and diverged. Returns its successor, which has committed one row. */
async function diverge(cluster: TestCluster): Promise<string> {
  const diverged = await writeUnreplicated(cluster, REMOVES_FILE);
  for (const id of cluster.others(diverged)) cluster.start(id);
  const successor = await cluster.untilLeader([diverged]);
  await cluster.queryValue(successor, "insert into t values (2)");
  return successor;
}

describe("two data nodes, a witness and a backup", await needsRepository("directory"), () => {
  test("a gap in the archive leaves the data in place, and without it no commit is lost", async (context) => {
    const { cluster, repository, leader } = await start(context);
    const first = await writeSegments(cluster, leader);
    await untilRemoved(cluster, first);
    const lost = await diverge(cluster);
    await cluster.killNode(lost);
    await rm(cluster.node(lost).dataDir, { recursive: true });
    const files = readdirSync(repository.directory, { recursive: true, encoding: "utf8" });
    const archived = `${repository.directory}/${files.find((name) => name.includes(`/${first}-`))}`;
    await rename(archived, `${cluster.home.dir}/hidden`);

    cluster.start(leader);
    await waitFor("the restore to fail", HEAL_MS, async () => cluster.logEvents(leader, "clone_failed").length > 0);
    await cluster.untilStatus("the block", ({ blocked }) => blocked?.code === "needs_catch_up");
    expect(filesOf(cluster, leader).filter((name) => name.startsWith("pgdata"))).toEqual(["pgdata"]);

    await rename(`${cluster.home.dir}/hidden`, archived);
    await waitFor("the next attempt", 2 * HEAL_MS, async () => keptDirs(cluster, leader).length > 0);
    expect(await cluster.untilLeader([lost])).toBe(leader);
    expect(await cluster.queryValue(leader, "select count(*) from t")).toBe(String(SEGMENTS + 1));
    await untilProblem(cluster, "stale_data_kept");

    cluster.start(lost);
    await cluster.untilHealthy();
    await repository.archiveAll(leader);
    expect(await backupJob(cluster, "verify")).toMatchObject({ exitCode: 0 });
    expect((await backupList(cluster)).gaps).toEqual([]);
    expect(filesOf(cluster, leader, keptDirs(cluster, leader)[0])).toContain("PG_VERSION");
  });

  test("the archive may reach further than the witness", async (context) => {
    const { cluster, repository, leader } = await start(context);
    const lost = await diverge(cluster);
    await repository.archiveAll(lost);
    const sender = await cluster.queryValue(lost, "select pid from pg_stat_replication");
    process.kill(Number(sender), "SIGSTOP");
    await repository.archiveAll(lost);
    await cluster.killNode(lost);
    cluster.start(leader);
    expect(await cluster.untilLeader([lost])).toBe(leader);
    expect(await cluster.queryValue(leader, "select count(*) from t")).toBe("1");
  });

  test("the destroyed primary may return empty before the other node has recovered", async (context) => {
    const { cluster, leader } = await start(context);
    const lost = await diverge(cluster);
    await cluster.killNode(lost);
    await rm(cluster.node(lost).dataDir, { recursive: true });
    cluster.start(lost);
    await waitFor("the empty node", HEAL_MS, async () => cluster.logEvents(lost, "saw_cluster").length > 0);
    cluster.start(leader);
    expect(await cluster.untilLeader([lost])).toBe(leader);
    expect(await cluster.queryValue(leader, "select count(*) from t")).toBe("1");
    await cluster.untilHealthy();
  });

  test("the witness retains WAL while the archiver hangs", async (context) => {
    const { cluster, leader } = await start(context);
    const pid = await cluster.queryValue(leader, "select pid from pg_stat_activity where backend_type = 'archiver'");
    process.kill(Number(pid), "SIGSTOP");
    const first = await writeSegments(cluster, leader);
    // Three retention checks.
    await delay(6_000);
    expect(filesOf(cluster, WITNESS, "wal")).toContain(first);
    process.kill(Number(pid), "SIGCONT");
    await untilRemoved(cluster, first);
  });
});
