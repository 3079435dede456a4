/** docs/operations/major-upgrade.md#after-a-manual-pg_upgrade */
import { exec } from "node:child_process";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, type TestContext, test } from "vitest";
import { logFile } from "../../../src/local_cluster/sidecars.js";
import { spawnIdentity } from "../../../src/platform/process/os_user.js";
import { findBinaries } from "../../../src/postgres/binaries/binaries.js";
import { MAJOR_MIN } from "../../../src/postgres/versions.js";
import { skipUnless } from "../../support/runner/skip.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { testUser } from "../server_harness/instance.js";

const selected = await clusterBinaries();
const OLD = await findBinaries({ sources: ["distribution"], major: MAJOR_MIN, user: testUser }).catch(() => selected);
const hasPgUpgrade = ({ binDir }: typeof OLD) => existsSync(join(binDir, "pg_upgrade"));
/** pg_upgrade also accepts two clusters of the same version, and treats them no differently. */
const NEW = hasPgUpgrade(selected) ? selected : OLD;
const NEEDS_PG_UPGRADE = skipUnless(hasPgUpgrade(NEW), "this PostgreSQL has no pg_upgrade");

const UPGRADE = [
  "mv pgdata pgdata.15",
  `${NEW.binDir}/initdb -D pgdata --data-checksums --auth-local=peer --auth-host=reject`,
  `${NEW.binDir}/pg_upgrade -b ${OLD.binDir} -d pgdata.15 -D pgdata`,
];

function shell(cluster: TestCluster, id: string, lines: readonly string[]) {
  const script = lines.join(" && ");
  const env = { ...process.env, LC_ALL: "C.UTF-8" };
  return promisify(exec)(script, { ...spawnIdentity(testUser), cwd: cluster.node(id).dataDir, env }).catch(
    (cause: { stdout: string }) => {
      throw new Error(`${script} failed: ${cause.stdout.slice(-1000)}`, { cause });
    },
  );
}

async function run(cluster: TestCluster, ...args: readonly string[]): Promise<void> {
  const { code, stderr } = await quorate([...args, "-c", cluster.home.config], 2 * HEAL_MS);
  expect(code, stderr).toBe(0);
}

/**
 * With or without Quorate, pg_upgrade 18.6 fails on a column option that 15.20 adds:
 * design/migration.md#restoring-a-schema
 */
const REMOVE_COLUMN_VERSIONS = "update pg_attribute set attoptions = null where attoptions::text like '%pg_attver%'";

async function oldCluster(context: TestContext) {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { binDir: OLD.binDir }));
  cluster.startAll();
  const status = await cluster.untilHealthy();
  await cluster.queryValue(status.leader, "create table kept as select generate_series(1, 1000) as n");
  await cluster.queryValue(status.leader, REMOVE_COLUMN_VERSIONS);
  return { ...status, cluster };
}

/** The new cluster counts its terms from the start, so the old logs and recordings would show two leaders. */
async function configureNewVersion(cluster: TestCluster): Promise<void> {
  cluster.plan = { ...cluster.plan, binDir: NEW.binDir };
  await cluster.configure({});
  for (const id of cluster.ids) await Promise.all([rm(logFile(cluster.home, id)), rm(cluster.recording(id))]);
}

async function startUnadopted(cluster: TestCluster): Promise<void> {
  cluster.startAll();
  await cluster.untilStatus("all sidecars to run", ({ nodes }) => nodes.every(({ reachable }) => reachable));
}

async function expectFailover(cluster: TestCluster): Promise<void> {
  const { leader } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  await cluster.killNode(leader);
  const successor = await cluster.untilLeader([leader]);
  await load.expectProgress();
  await load.stopAndVerifyOn(cluster.others(leader), successor);
  expect(await cluster.queryValue(successor, "select count(*) from kept")).toBe("1000");
  expect(await cluster.queryValue(successor, "show server_version_num")).toMatch(new RegExp(`^${NEW.major}00`));
}

test("refuses data that was upgraded by hand, until the old schema is dropped", {
  ...NEEDS_PG_UPGRADE,
}, async (context) => {
  const { cluster, leader } = await oldCluster(context);
  await run(cluster, "pause");
  for (const id of [...cluster.others(leader), leader]) await cluster.stopSidecar(id, "SIGHUP");
  const single = (bin: string, sql: string) => `echo "${sql}" | ${bin}/postgres --single -D pgdata postgres`;
  await shell(cluster, leader, ["rm pgdata/standby.signal", ": >pgdata/postgresql.auto.conf", single(OLD.binDir, "")]);
  await shell(cluster, leader, UPGRADE);
  await configureNewVersion(cluster);
  const refused = await cluster.run(leader);
  expect(refused.code).not.toBe(0);
  expect(refused.stderr + refused.stdout).toContain("#after-a-manual-pg_upgrade");

  for (const id of cluster.ids) await shell(cluster, id, ["mv state state.15"]);
  for (const id of cluster.others(leader)) await shell(cluster, id, ["mv pgdata pgdata.15"]);
  await startUnadopted(cluster);
  const blocked = await quorate(["adopt", "--wait-for-clones", "--yes", "-c", cluster.home.config, "-o", "json"]);
  expect([blocked.code, JSON.parse(blocked.stdout)]).toMatchObject([4, { refusal: { code: "not_adoptable" } }]);
  await shell(cluster, leader, [single(NEW.binDir, "drop schema quorate cascade")]);
  await run(cluster, "adopt", "--wait-for-clones", "--yes");
  await expectFailover(cluster);
});
