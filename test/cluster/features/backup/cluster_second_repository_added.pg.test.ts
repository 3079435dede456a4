import { rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { removalAnnotations } from "../../../../src/postgres/backup_repository/forks.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { prepareCopy, runJson } from "../restore/harness/restore_commit.js";
import { backupJob, leaveAndStart, untilProblem } from "./harness/backup_commands.js";
import {
  addRepository,
  archiveAll,
  createStorage,
  needsRepository,
  openAs,
  setSection,
} from "./harness/backup_repository.js";

const requirement = await needsRepository("directory");
const signal = new AbortController().signal;

async function run(cluster: TestCluster, ...args: string[]) {
  const { code, stdout, stderr } = await runJson(cluster, ...args);
  expect(code, stdout + stderr).toBe(0);
  return JSON.parse(stdout);
}

async function lead(cluster: TestCluster, id: string): Promise<void> {
  const { leader } = await cluster.untilStatus(
    "followers that could take over",
    ({ leader, established, nodes }) =>
      established &&
      nodes.every(
        (node) => node.id === leader || (node.reachable && node.streaming && node.takeover?.state !== "unchecked"),
      ),
  );
  if (leader !== id) await run(cluster, "switchover", "--to", id);
  await cluster.untilLeader(cluster.others(id));
}

async function restart(cluster: TestCluster, id: string): Promise<void> {
  await cluster.stopSidecar(id, "SIGHUP");
  cluster.start(id);
  const { pid } = cluster.sidecarOf(id);
  await cluster.untilStatus(`${id} to stream`, ({ nodes }) =>
    nodes.some((node) => node.sidecar_pid === pid && node.streaming),
  );
}

async function addSecond(cluster: TestCluster): Promise<void> {
  await lead(cluster, "n3");
  for (const id of ["n1", "n2"]) await restart(cluster, id);
  await lead(cluster, "n1");
  await restart(cluster, "n3");
  await cluster.untilStatus("the second backup", ({ backup }) => backup?.second?.last != null);
  await cluster.untilHealthy();
  await lead(cluster, "n3");
  await cluster.queryValue("n3", "create table t as select 1 as n");
  await archiveAll(cluster, "n3");
  await lead(cluster, "n1");
  await archiveAll(cluster, "n1");
}

async function cloneFromSecond(cluster: TestCluster): Promise<void> {
  await cluster.stopSidecar("n3", "SIGHUP");
  await run(cluster, "reinit", "n3", "--from", "backup", "--yes");
  const before = cluster.log("n3").length;
  cluster.start("n3");
  const hasRow = async () => (await cluster.queryValue("n3", "select n from t").catch(() => null)) === "1";
  await waitFor("the clone", HEAL_MS, hasRow);
  expect(
    cluster
      .log("n3")
      .slice(before)
      .filter(({ mark }) => mark?.startsWith("clone_source")),
  ).toMatchObject([{ mark: "clone_source_failed" }, { mark: "clone_source", data: { source: "backup" } }]);
}

/** Stores what the other side's leader would after a forced removal of n1. */
async function recordRemovalInSecond(cluster: TestCluster): Promise<void> {
  const second = await openAs(cluster, "n2", "second");
  const members = await cluster.queryValue(
    "n1",
    "select jsonb_path_query_array(ruleset, 'strict $.** ? (@.id == \"n1\")')::text from quorate.ruleset_history where ruleset is not null limit 1",
  );
  const annotations = removalAnnotations({
    term: 99n,
    removed: JSON.parse(members ?? ""),
    remaining: [],
    branchPoint: null,
  });
  await second.annotate((await second.list(signal))?.backups[0]?.label ?? "", annotations, signal);
}

test("a second repository that is added node by node serves a copy, a clone, a fork check and leave", {
  ...requirement,
  timeout: 1_200_000,
}, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { walSegment: "1MB", detect: "10s" }));
  const { section, directory } = await addRepository(cluster);
  const { tool: _, ...location } = (await createStorage(join(cluster.home.dir, "far"), "directory")).section;
  cluster.startAll();
  await cluster.untilStatus("the first backup", ({ backup }) => backup?.last != null);
  await cluster.untilHealthy();

  await setSection(cluster, "backup", { ...section, schedule: "off", second: { ...location, schedule: "off" } });
  await addSecond(cluster);
  await prepareCopy(cluster, "--to", "latest", "--repo", "2", "--on", "n2");

  await rename(directory, `${directory}.aside`);
  await archiveAll(cluster, "n1");
  await cloneFromSecond(cluster);

  await recordRemovalInSecond(cluster);
  await untilProblem(cluster, "archive_forked");
  await waitFor(
    "archiving to stop",
    HEAL_MS,
    async () => (await cluster.queryValue("n1", "show archive_command")) === "",
  );
  await rename(`${directory}.aside`, directory);
  await runJson(cluster, "backup", "list");
  expect(await backupJob(cluster, "now", "--repo", "1")).toMatchObject({ error: { code: "archive_forked" } });

  expect(await leaveAndStart(cluster, "n1")).toContain("repo1");
  await archiveAll(cluster, "n1");
  const last = await cluster.queryValue("n1", "select last_archived_wal from pg_stat_archiver");
  for (const which of ["repository", "second"] as const)
    expect(await (await openAs(cluster, "n2", which)).segments(signal)).toContain(last);
});
