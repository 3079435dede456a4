/** Tests the programs that Quorate starts on a hardened cluster: design/sessions.md#sessions-of-programs */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, type TestContext, test, vi } from "vitest";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { chooseOsUser } from "../../../src/platform/process/os_user.js";
import { openRepository } from "../../../src/postgres/backup_repository/open.js";
import { readArchiveQueue } from "../../../src/postgres/server/archive_status.js";
import { socketDirFor } from "../../../src/postgres/session/socket_dir.js";
import { firstSkip, skipUnless } from "../../support/runner/skip.js";
import { backupJob, leaveAndStart } from "../features/backup/harness/backup_commands.js";
import {
  addRepository,
  needsRepository,
  openAs,
  type RepositoryKind,
} from "../features/backup/harness/backup_repository.js";
import { queryCopy, restoreTo } from "../features/restore/harness/restored_copy.js";
import { expectUpgraded, expectWhole, NEEDS_PAIR, oldCluster, PAIR } from "../features/upgrade/harness/upgrade.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { diverge } from "../harness/diverge.js";
import { harden, INSTALL_USER, STRICT_SETTINGS, withInstallUser } from "../harness/hardening.js";
import { NEEDS_PSQL, paste, untilHint } from "../harness/hints.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";

// Rewind even the smallest data directory.
vi.stubEnv("QUORATE_REWIND_FROM_MB", "0");

const { major, binDir } = await clusterBinaries();
const NEEDS_REWIND = skipUnless(existsSync(join(binDir, "pg_rewind")), "this PostgreSQL has no pg_rewind");
const CAN_LOG_IN = `select rolcanlogin from pg_roles where rolname = '${INSTALL_USER}'`;
const PLAN = { settings: STRICT_SETTINGS };

async function startHardened(cluster: TestCluster, version = major): Promise<string> {
  cluster.startAll();
  await harden(cluster, version);
  await untilHint(cluster, "no_fallback_superuser");
  return cluster.leader();
}

async function createCluster(context: TestContext, count: number): Promise<TestCluster> {
  const created = await TestCluster.create(count, PLAN, (nodes) => nodes.map((node) => withInstallUser(node)));
  return dedicatedCluster(context, created);
}

/** Runs pgBackRest as the disabled superuser, as if the role were disabled just after the sidecar had chosen it. */
async function expectCauseOfRefusal(cluster: TestCluster, id: string): Promise<void> {
  const { dataDir, pgPort: port } = cluster.node(id);
  const { config } = await openAs(cluster, id);
  const stateDir = join(dataDir, "state");
  const login = async () => ({ role: INSTALL_USER, toolOptions: "", commandOptions: "" });
  const archiveQueue = () => readArchiveQueue(join(dataDir, "pgdata"));
  const server = { dataDir: join(dataDir, "pgdata"), socketDir: socketDirFor(stateDir), port, login, archiveQueue };
  const repository = openRepository(config, { user: await chooseOsUser({}), stateDir }, server);
  await expect(repository.initialize(AbortSignal.timeout(HEAL_MS))).rejects.toThrow(`FATAL: role "${INSTALL_USER}"`);
}

for (const kind of ["directory", "commands"] satisfies RepositoryKind[])
  describe(
    `a hardened cluster with a repository of kind ${kind}`,
    firstSkip(NEEDS_PSQL, await needsRepository(kind)),
    () => {
      test("is backed up, verified and restored, and can leave Quorate", async (context) => {
        const cluster = await createCluster(context, 1);
        await addRepository(cluster, kind);
        const leader = await startHardened(cluster);
        const statements = ["set default_transaction_read_only = off", "create table public.orders as select 1 as n"];
        const created = await paste(cluster, `quorate psql -- ${statements.map((each) => `-c '${each}'`).join(" ")}`);
        expect(created.code, created.stderr).toBe(0);
        await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
        expect(await backupJob(cluster, "now")).toMatchObject({ exitCode: 0 });
        expect(await backupJob(cluster, "verify")).toMatchObject({ exitCode: 0 });
        if (kind === "directory") await expectCauseOfRefusal(cluster, leader);
        const xid = await cluster.queryValue(leader, "create table later (); select pg_current_xact_id()");
        await restoreTo(cluster, "--to-xid", xid ?? "");
        expect(await queryCopy(cluster, leader, "select n from public.orders")).toBe("1");

        await leaveAndStart(cluster, leader);
        expect(await cluster.queryValue(leader, "select count(*) from pg_roles where rolname ~ '^quorate_'")).toBe("0");
        expect(await cluster.queryValue(leader, CAN_LOG_IN)).toBe("false");
      });
    },
  );

test("a hardened cluster clones, fails over and rewinds", firstSkip(NEEDS_PSQL, NEEDS_REWIND), async (context) => {
  const cluster = await createCluster(context, 3);
  await startHardened(cluster);
  const load = await loadOn(cluster);
  const victim = await diverge(cluster, load);
  cluster.start(victim);
  await load.stopAndVerify();
  expect(cluster.logEvents(victim, "rewound")).toHaveLength(1);
});

test("a hardened cluster is upgraded, and stays hardened", firstSkip(NEEDS_PSQL, NEEDS_PAIR), async (context) => {
  const cluster = await oldCluster(context, {
    plan: PLAN,
    customize: (nodes) => withLastAsWitness(nodes.map((node) => withInstallUser(node))),
  });
  const leader = await startHardened(cluster, PAIR.old.major);
  await cluster.queryValue(leader, "create table orders as select 1 as n");
  const settings = "select sum(cardinality(setconfig)) from pg_db_role_setting";
  const before = await cluster.queryValue(leader, settings);
  await expectUpgraded(cluster);
  expect(await expectWhole(cluster)).toBe(PAIR.next.major);
  const value = async (sql: string) => cluster.queryValue(await cluster.leader(), sql);
  expect(await value("select n from orders")).toBe("1");
  expect([await value(CAN_LOG_IN), await value(settings)]).toEqual(["false", before]);
});
