/** A primary without its sidecar is replaced when it must be, without a stale read or a lost commit. */
import { appendFile, cp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect, onTestFinished, type TestContext, test } from "vitest";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";
import { TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { TestNetwork } from "../harness/network.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { beginUnderLoad, check, outlastLease, POLL } from "./unsupervised.js";

const MUTANT_ROUNDS_MAX = 5;

async function unsupervisedUnderLoad(cluster: TestCluster) {
  const begun = await beginUnderLoad(cluster);
  await cluster.killSidecar(begun.leader);
  await outlastLease();
  await begun.checker.untilCommitOn([begun.leader]);
  return begun;
}

// Follows admin_client/analysis/unsupervised.ts: failover
async function failOverOnRequest(cluster: TestCluster) {
  const begun = await unsupervisedUnderLoad(cluster);
  expect(await quorate(["failover", "--yes", "-c", cluster.home.config])).toMatchObject({ code: 0 });
  await begun.checker.untilCommitOn(begun.followers);
  await outlastLease();
  return begun;
}

async function startedCluster(context: TestContext) {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  return cluster;
}

test("an operator replaces it while its clients still read", { tags: ["gate"] }, async (context) => {
  const cluster = await startedCluster(context);
  const { leader, expectNoLoss } = await failOverOnRequest(cluster);
  expect(await check(cluster, leader, "/primary")).not.toBe(200);
  cluster.start(leader);
  expect((await expectNoLoss()).leader).not.toBe(leader);
});

test("the checker finds stale reads in a build whose followers do not wait", async () => {
  // The recordings of another build cannot be replayed.
  const cluster = await TestCluster.create();
  onTestFinished(() => cluster.destroy());
  const [root, copy] = [dirname(dirname(quorateCommand())), join(cluster.home.dir, "mutant")];
  for (const name of ["bin", "dist", "package.json"]) await cp(join(root, name), join(copy, name), { recursive: true });
  // With the cache, the sidecars would run the unchanged code.
  await rm(join(copy, "dist", "compile_cache"), { recursive: true, force: true });
  let replaced = 0;
  for (const name of (await readdir(join(copy, "dist"))).filter((each) => each.endsWith(".js"))) {
    const parts = (await readFile(join(copy, "dist", name), "utf8")).split("receivedMs + holdMs(leaseMs)");
    replaced += parts.length - 1;
    await writeFile(join(copy, "dist", name), parts.join("receivedMs"));
  }
  expect(replaced).toBe(1);
  for (const id of cluster.ids) cluster.entryPoints.set(id, join(copy, "bin", "quorate.js"));
  cluster.startAll();
  let { leader, checker } = await failOverOnRequest(cluster);
  // On a busy host, a promotion can outlast the old lease even without that wait.
  for (let round = 1; round < MUTANT_ROUNDS_MAX && checker.staleReads.length === 0; round++) {
    checker.stop();
    cluster.start(leader);
    ({ leader, checker } = await failOverOnRequest(cluster));
  }
  expect(checker.staleReads).toContainEqual(expect.objectContaining({ node: leader }));
});

test.for(["the leader's sidecar is", "all sidecars are"])(
  "it is cut off with its clients while %s dead",
  async (who, context) => {
    const cluster = await dedicatedCluster(context);
    const network = await TestNetwork.create(cluster);
    cluster.beforeRemoval.push(() => network.close());
    cluster.startAll();
    const { leader, followers, checker, expectNoLoss } = await unsupervisedUnderLoad(cluster);
    const restarted = who.startsWith("all") ? followers : [];
    for (const id of restarted) await cluster.killSidecar(id);
    await checker.untilCommitOn([leader]);
    network.isolate(leader);
    for (const id of restarted) cluster.start(id);
    await checker.untilCommitOn(followers);
    await expect.poll(() => cluster.postgresOf(leader), POLL).toEqual([]);
    await expect.poll(() => cluster.failsafesOf(leader), POLL).toEqual([]);
    network.heal();
    cluster.start(leader);
    await expectNoLoss();
  },
);

test("it is replaced if its logins hang, its commits stop waiting for a quorum, or its failsafe process ends", async (context) => {
  const cluster = await startedCluster(context);
  const faults = [
    (id: string) => sendSignal(cluster.postgresOf(id)[0] ?? expect.unreachable(), "SIGSTOP"),
    async (id: string) => {
      // ALTER SYSTEM is disabled on PostgreSQL 17 and later.
      const autoConf = join(cluster.node(id).dataDir, "pgdata", "postgresql.auto.conf");
      await appendFile(autoConf, "synchronous_standby_names = 'ANY 1 (other)'\n");
      await cluster.queryValue(id, "select pg_reload_conf()");
    },
    (id: string) => cluster.failsafesOf(id).map((entry) => sendSignal(entry, "SIGTERM")),
  ];
  for (const inject of faults) {
    const { leader, followers, checker, expectNoLoss } = await unsupervisedUnderLoad(cluster);
    await inject(leader);
    await checker.untilCommitOn(followers);
    cluster.start(leader);
    await expectNoLoss();
  }
});

test("beside a witness, it outlives all sidecars", async (context) => {
  const withWitness = await TestCluster.create(3, {}, (nodes) =>
    nodes.map((node, i) => (i === 2 ? { ...node, witness: true } : node)),
  );
  const cluster = await dedicatedCluster(context, withWitness);
  cluster.startAll();
  const { leader, checker, expectUnnoticed } = await unsupervisedUnderLoad(cluster);
  const standby = leader === "n1" ? "n2" : "n1";
  for (const id of [standby, "n3"]) await cluster.killSidecar(id);
  await outlastLease();
  await checker.untilCommitOn([leader]);
  cluster.startAll();
  await expectUnnoticed();
});
