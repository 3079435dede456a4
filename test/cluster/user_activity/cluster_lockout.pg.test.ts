/** Tests the loss of the sidecar's superusers: design/sessions.md#lockout */
import { chmod, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, onTestFinished, type TestContext, test } from "vitest";
import type { ClusterPlan, NodePlan } from "../../../src/local_cluster/plan.js";
import { NEEDS_RESETWAL, restoreSample, startAndResume } from "../compatibility/samples/restore.js";
import { readSample } from "../compatibility/samples/sample_file.js";
import { addRepository, needsRepository } from "../features/backup/harness/backup_repository.js";
import { forceRemove } from "../features/quorum_loss/harness/last_copy.js";
import { expectReplaced, prepareCopy } from "../features/restore/harness/restore_commit.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { CREATE_CLIENT_ROLE, INSTALL_USER, withInstallUser } from "../harness/hardening.js";
import { followHint, problemsWith, untilAdvised, untilHint, untilRepaired } from "../harness/hints.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { SqlClients } from "../harness/sql_clients.js";
import { waitFor } from "../harness/waiting.js";

const REVOKE = "alter role quorate_sidecar nosuperuser";
const END_SESSIONS = "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'quorate'";
const IS_RESTORED = "select rolsuper and rolcanlogin from pg_roles where rolname = 'quorate_sidecar'";
const HAS_OWN_SESSIONS =
  "select count(*) >= 3 from pg_stat_activity where usename = 'quorate_sidecar' and state = 'idle'";
/** Longer than a leader tolerates a stalled quorum or an unresponsive server. */
const OUTLASTS_STALL_MS = 20_000;
const LONG_TEST_MS = 400_000;

const NEEDS_REPOSITORY = await needsRepository("directory");

interface Setup {
  readonly count?: number;
  readonly plan?: Partial<ClusterPlan>;
  readonly customize?: (node: NodePlan) => Partial<NodePlan>;
  readonly hasPublicSocket?: boolean;
  readonly hasRepository?: boolean;
}

async function startCluster(context: TestContext, setup: Setup) {
  const { count = 3, plan, customize, hasPublicSocket, hasRepository } = setup;
  const withFallback = (node: NodePlan): NodePlan => ({
    ...withInstallUser(node, hasPublicSocket ? { socket_dirs: [join(node.dataDir, "..", "sockets")] } : {}),
    ...customize?.(node),
  });
  const cluster = await TestCluster.create(count, plan, (nodes) => nodes.map(withFallback));
  await dedicatedCluster(context, cluster);
  await mkdir(join(cluster.home.dir, "sockets")).then(() => chmod(join(cluster.home.dir, "sockets"), 0o1777));
  if (hasRepository) await addRepository(cluster);
  cluster.startAll();
  const first = await sessionOn(cluster, await cluster.untilLeader(), INSTALL_USER);
  await first.query(CREATE_CLIENT_ROLE);
  await first.query("create role dba superuser login");
  const leader = await cluster.leader();
  await untilValue(cluster, leader, IS_RESTORED, "true");
  // The first leader has logged in as the configured superuser.
  await first.query(`alter role ${INSTALL_USER} nologin`);
  await first.query(END_SESSIONS);
  await untilValue(cluster, leader, HAS_OWN_SESSIONS, "true");
  await first.query(`alter role ${INSTALL_USER} login`);
  await first.end();
  return { cluster, leader, dba: await sessionOn(cluster, leader, "dba") };
}

function sessionOn(cluster: TestCluster, id: string, user: string) {
  const clients = new SqlClients(cluster.node(id).pgPort, { user });
  onTestFinished(() => clients.close());
  return clients.open();
}

function untilValue(cluster: TestCluster, id: string, sql: string, value: string) {
  return waitFor(`${value} from ${sql}`, HEAL_MS, async () => (await cluster.queryValue(id, sql)) === value);
}

type Started = Awaited<ReturnType<typeof startCluster>>;

/** Also ends the session with which the leader would repair its role. Returns the leader's hint. */
async function lockOut({ cluster, leader, dba }: Started, change = REVOKE): Promise<string> {
  await dba.query(`alter role ${INSTALL_USER} nologin`);
  await waitFor("the lockout", HEAL_MS, async () => {
    if ((await cluster.queryValue(leader, IS_RESTORED)) === "true") await dba.query(change);
    await dba.query(END_SESSIONS);
    return (await problemsWith(cluster, "sidecar_locked_out")).some(({ id }) => id === leader);
  });
  return untilHint(cluster, "sidecar_locked_out", leader);
}

async function expectOnlyOwnRoleRestored(cluster: TestCluster): Promise<void> {
  const { leader } = await untilRepaired(cluster, "sidecar_locked_out");
  expect(await cluster.queryValue(leader, IS_RESTORED)).toBe("true");
  const canLogIn = `select rolcanlogin from pg_roles where rolname = '${INSTALL_USER}'`;
  expect(await cluster.queryValue(leader, canLogIn)).toBe("false");
  expect(await cluster.queryValue(leader, "select count(*) from pg_namespace where nspname ~ '^quorate'")).toBe("1");
}

describe("a sidecar whose role loses its privileges", () => {
  // Follows postgres/roles/lockout_problems.ts: psql
  test(
    "is repaired in place, with or without a fallback, and otherwise by the printed statement",
    async (context) => {
      const started = await startCluster(context, {});
      const { cluster, leader, dba } = started;
      const { term } = await cluster.untilHealthy();
      const load = await loadOn(cluster);
      const expectRepaired = async (...statements: string[]) => {
        for (const statement of statements) await dba.query(statement);
        await untilValue(cluster, leader, IS_RESTORED, "true");
        await load.expectProgress();
        expect((await cluster.untilHealthy()).term).toBe(term);
      };
      await dba.query("alter schema quorate owner to quorate_sidecar");
      await expectRepaired(REVOKE);
      await expectRepaired(`${REVOKE} nologin`, END_SESSIONS);
      // Later versions refuse this for the bootstrap superuser.
      if ((await clusterBinaries()).major === 15) {
        await dba.query(`alter role ${INSTALL_USER} nosuperuser`);
        await untilHint(cluster, "no_fallback_superuser", leader);
        await load.expectProgress();
        await expectRepaired(`alter role ${INSTALL_USER} superuser`);
      }
      await untilRepaired(cluster, "no_fallback_superuser");

      await dba.query(`alter role ${INSTALL_USER} nologin`);
      await untilHint(cluster, "no_fallback_superuser", leader);
      await dba.query(END_SESSIONS);
      await untilValue(cluster, leader, HAS_OWN_SESSIONS, "true");
      await expectRepaired(`${REVOKE} nologin`);

      const hint = await lockOut(started);
      // With one standby down, commits need the one that has restarted without a login.
      const [restarted = "", down = ""] = cluster.others(leader);
      await cluster.killNodes([restarted]);
      cluster.start(restarted);
      await untilHint(cluster, "hot_standby_blocked", restarted);
      await cluster.killNodes([down]);
      await delay(OUTLASTS_STALL_MS);
      await load.expectProgress();
      expect((await fetch(`http://127.0.0.1:${cluster.node(leader).httpPort}/primary`)).status).toBe(200);
      cluster.start(down);
      await expectRepaired(hint.slice(hint.lastIndexOf("run: ") + "run: ".length));
      await load.stopAndVerify();
      await expectOnlyOwnRoleRestored(cluster);

      await dba.query(`alter role ${INSTALL_USER} login`);
      await untilRepaired(cluster, "no_fallback_superuser");
    },
    LONG_TEST_MS,
  );

  // Follows postgres/roles/lockout_problems.ts: failover
  test("is restored by the printed command if no superuser can log in, also while paused", async (context) => {
    const started = await startCluster(context, { customize: ({ id }) => (id === "n3" ? { witness: true } : {}) });
    const { cluster, dba } = started;
    const load = await loadOn(cluster);
    await followHint(cluster, "quorate pause", "quorate pause");
    await dba.query("alter role dba nologin");
    await followHint(cluster, await lockOut(started), "quorate failover");
    await load.expectProgress();
    await followHint(cluster, "quorate resume", "quorate resume");
    await load.stopAndVerify();
    await expectOnlyOwnRoleRestored(cluster);
  });

  test("is restored after the crash of a leader whose WAL no longer has the rulesets", {
    timeout: LONG_TEST_MS,
  }, async (context) => {
    const started = await startCluster(context, {
      hasPublicSocket: true,
      plan: { sections: { rejoin: { keep_wal: "256MB" } } },
    });
    const { cluster, leader, dba } = started;
    const load = await loadOn(cluster, "saturating");
    const sessions = await Promise.all(cluster.ids.map((id) => sessionOn(cluster, id, "dba")));
    await dba.query("alter role dba nologin; alter role quorate_feed nologin");
    await lockOut(started, `${REVOKE} nologin`);
    const { rows } = await dba.query("select substr(pg_walfile_name(pg_current_wal_lsn()), 9) as segment");
    const older = `select from pg_ls_waldir() where length(name) = 24 and substr(name, 9) <= '${rows[0].segment}'`;
    await waitFor("the removal of the WAL", HEAL_MS, async () => {
      await dba.query("select pg_switch_wal()");
      let remaining = 0;
      for (const session of sessions) {
        await session.query("checkpoint");
        remaining += (await session.query(older)).rows.length;
      }
      return remaining === 0;
    });
    await cluster.killNode(leader);
    await cluster.untilLeader([leader]);
    await load.expectProgress();
    cluster.start(leader);
    await load.stopAndVerify();
    await expectOnlyOwnRoleRestored(cluster);
  });

  test("is restored by a restart of a single node, which gives the role's members no privileges", async (context) => {
    const started = await startCluster(context, { count: 1 });
    const { cluster, leader } = started;
    await lockOut(started, `${REVOKE}; grant quorate_sidecar to postgres`);
    await cluster.stopSidecar(leader);
    cluster.start(leader);
    await untilRepaired(cluster, "sidecar_locked_out");
    const superusers = "select count(*) from pg_roles where rolsuper and pg_has_role(oid, 'member')";
    expect(await cluster.queryValue(leader, superusers)).toBe("0");
    expect(await cluster.queryValue(leader, IS_RESTORED)).toBe("true");
  });
});

describe("data that was written during a lockout", () => {
  const WRITE = "create table kept as select 1 as n; select pg_current_xact_id()";
  const writeOn = async ({ cluster, leader }: Started) => cluster.queryValue(leader, WRITE);

  test("is opened as the last copy", async (context) => {
    const started = await startCluster(context, {});
    const { cluster, leader } = started;
    await lockOut(started);
    await writeOn(started);
    await cluster.killNodes(cluster.ids);
    // The command replaces the state file outside the core, which a replay of the node's recording would reject.
    cluster.start(leader, ["--record", cluster.recording("last_copy")]);
    await untilAdvised(cluster, "quorate force-remove");
    expect(await forceRemove(cluster, `--keep ${leader} --yes`)).toMatchObject({ ok: true });
    await cluster.untilLeader();
    expect(await cluster.queryValue(leader, "insert into kept values (2); select sum(n) from kept")).toBe("3");
    expect(await cluster.queryValue(leader, IS_RESTORED)).toBe("true");
  });

  test("is restored from a backup", NEEDS_REPOSITORY, async (context) => {
    const started = await startCluster(context, { count: 1, hasRepository: true });
    const { cluster, leader, dba } = started;
    await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
    await lockOut(started);
    const xid = await writeOn(started);
    await dba.query("drop table kept; alter role quorate_sidecar superuser");
    await untilRepaired(cluster, "sidecar_locked_out");
    await prepareCopy(cluster, "--to-xid", xid ?? "");
    await expectReplaced(cluster, "--commit");
    await expectOnlyOwnRoleRestored(cluster);
    expect(await cluster.queryValue(leader, "select n from kept")).toBe("1");
  });
});

test("a cluster that 0.6.0 left locked out elects a leader", NEEDS_RESETWAL, async (context) => {
  // The harness logs in as the superuser of the sample, so that role keeps its login and another takes its place.
  const lockout = `create role ${INSTALL_USER} superuser nologin; ${REVOKE}`;
  const cluster = await restoreSample(context, await readSample("0.6.0"), lockout);
  cluster.plan = { ...cluster.plan, nodes: cluster.plan.nodes.map((node) => withInstallUser(node)) };
  await cluster.configure({});
  await startAndResume(cluster);
  await (await loadOn(cluster)).stopAndVerify();
  await expectOnlyOwnRoleRestored(cluster);
});
