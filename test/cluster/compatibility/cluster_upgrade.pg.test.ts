/** Runs the last release beside this version. Like every test cluster, these have TLS. */
import { execFile } from "node:child_process";
import { cp, readFile, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import type { Durable } from "../../../src/core/state/durable.js";
import { type ClusterPlan, withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { readProcess } from "../../../src/platform/process/proc_table.js";
import { durableCodec } from "../../../src/sidecar/state_files/durable_codec.js";
import { STATE_FILE_NAME } from "../../../src/sidecar/state_files/state_file.js";
import { parseState, serializeState } from "../../../src/sidecar/state_files/state_format.js";
import { READY_NAME } from "../../../src/supervision/failsafe/names.js";
import { changeMembership } from "../features/membership/harness/membership_request.js";
import { forceRemove } from "../features/quorum_loss/harness/last_copy.js";
import { beginUnderLoad, isFailsafeReady, outlastLease, POLL } from "../fencing/unsupervised.js";
import { type CustomizeNodes, TestCluster } from "../harness/cluster.js";
import { paste, untilAdvised } from "../harness/hints.js";
import type { Load } from "../harness/load.js";
import { buildLastRelease, needsLastRelease } from "../harness/released.js";
import { loadOn } from "../harness/scenarios.js";

const NEEDS_RELEASED = await needsLastRelease();
const IN_GATE = { ...NEEDS_RELEASED, tags: ["gate"] };
/** On a busy machine a restart of a sidecar can take longer than the default timeout, which would cause a failover. */
const TOLERANT = { detect: "10s" };
const ENCRYPTED_SENDERS = "select count(*) from pg_stat_replication join pg_stat_ssl using (pid) where ssl";

/** Starts a healthy cluster of the last release, which is destroyed when the test ends. */
async function releasedCluster(overrides: Partial<ClusterPlan> = {}, customize?: CustomizeNodes): Promise<TestCluster> {
  const released = await buildLastRelease();
  const cluster = await TestCluster.create(3, overrides, customize);
  onTestFinished(async ({ task }) => {
    if (task.result?.state === "fail") process.stderr.write(`sidecar logs:\n${cluster.logTail()}\n`);
    await cluster.destroy();
  });
  for (const id of cluster.ids) cluster.entryPoints.set(id, released);
  cluster.startAll();
  await cluster.untilHealthy();
  return cluster;
}

const postmasters = (cluster: TestCluster) => cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);

/** Replaces the sidecars one by one, and expects no election and no PostgreSQL restart. Null is this version. */
async function replaceSidecars(load: Load, ids: readonly string[], entryPoint: string | null): Promise<void> {
  const { cluster } = load;
  const { leader, term } = await cluster.untilHealthy();
  const before = postmasters(cluster);
  for (const id of ids) {
    await cluster.restartSidecarWith(id, entryPoint);
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    await load.expectProgress();
  }
  expect(postmasters(cluster)).toEqual(before);
}

async function failOver(load: Load, leader: string): Promise<void> {
  const { cluster } = load;
  await cluster.killNode(leader);
  await cluster.untilLeader([leader]);
  await load.expectProgress();
  cluster.start(leader);
  await cluster.untilHealthy();
}

async function makeLeader(cluster: TestCluster, id: string): Promise<void> {
  const leader = await cluster.leader();
  // Only its own file lists a node that has joined.
  const env = { QUORATE_CONFIG: cluster.configOf(leader) };
  if (leader !== id)
    expect(await paste(cluster, `quorate switchover --to ${id} --yes`, { env })).toMatchObject({ code: 0 });
  expect(await cluster.leader()).toBe(id);
}

test("a rolling upgrade tolerates a join, a failover and a forced removal halfway", IN_GATE, async () => {
  const cluster = await releasedCluster(TOLERANT);
  const first = await cluster.leader();
  const [upgraded = "", last = ""] = cluster.others(first);
  // The leader of the last release admits this name only if every member announces that it accepts it.
  const added = await cluster.addNode("DB4");
  cluster.start(added);
  await cluster.untilStatus(`${added} to be reachable`, ({ nodes }) =>
    nodes.some(({ id, reachable }) => id === added && reachable),
  );
  const load = await loadOn(cluster);
  await replaceSidecars(load, [upgraded], null);
  expect(await changeMembership(cluster, "join", added)).toMatchObject({ code: 0, ok: true });
  await failOver(load, first);
  await makeLeader(cluster, first);

  // One node of each version remains, and each commit is on one of them.
  const lost = [first, added];
  await cluster.killNodes(lost);
  await untilAdvised(cluster, "quorate force-remove");
  // The last release refuses this unless the upgraded node announces that it supports forced removals.
  const removal = await forceRemove(cluster, `${lost.join(" ")} --node ${last} --yes`);
  expect(removal).toMatchObject({ ok: true, asked: last });
  await load.expectProgress();
  cluster.plan = { ...cluster.plan, nodes: cluster.plan.nodes.filter(({ id }) => !lost.includes(id)) };
  expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual([upgraded, last]);

  await makeLeader(cluster, last);
  await replaceSidecars(load, [last], null);
  await load.stopAndVerify();
});

test("an upgrade can be rolled back, beginning with the leader", IN_GATE, async () => {
  const cluster = await releasedCluster(TOLERANT, withLastAsWitness);
  const leader = await cluster.leader();
  const load = await loadOn(cluster);
  await replaceSidecars(load, [...cluster.others(leader), leader], null);
  expect((await cluster.untilHealthy()).nodes.flatMap((node) => node.pending_restart ?? [])).toEqual([]);
  expect(await cluster.queryValue(leader, ENCRYPTED_SENDERS)).toBe("2");
  await replaceSidecars(load, [leader, ...cluster.others(leader)], await buildLastRelease());
  // The old sidecars must be able to fail over with state that new sidecars wrote.
  await failOver(load, leader);
  await load.stopAndVerify();
});

test("the last release restarts no server that this version has started", NEEDS_RELEASED, async () => {
  const released = await buildLastRelease();
  const cluster = await TestCluster.bootstrap(TOLERANT);
  onTestFinished(() => cluster.destroy());
  const leader = await cluster.leader();
  const load = await loadOn(cluster);
  await replaceSidecars(load, [leader, ...cluster.others(leader)], released);
  await load.stopAndVerify();
});

test(
  "a sidecar takes over from the failsafe process of the last release, and the reverse",
  NEEDS_RELEASED,
  async () => {
    const cluster = await releasedCluster();
    const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    const before = postmasters(cluster);
    const failsafes = () => cluster.ids.flatMap((id) => cluster.failsafesOf(id).map(({ pid }) => pid));
    for (const entryPoint of [null, await buildLastRelease()]) {
      const earlier = failsafes();
      for (const id of cluster.ids) await cluster.killSidecar(id);
      await outlastLease();
      await checker.untilCommitOn([leader]);
      for (const id of cluster.ids) {
        if (entryPoint === null) cluster.entryPoints.delete(id);
        else cluster.entryPoints.set(id, entryPoint);
        cluster.start(id);
      }
      await cluster.untilHealthy();
      await expect.poll(() => failsafes().map((pid) => earlier.includes(pid)), POLL).toEqual([false, false, false]);
      for (const id of cluster.ids) await expect.poll(() => isFailsafeReady(cluster, id), POLL).toBe(true);
      const names = () => [...new Set(failsafes().map((pid) => readProcess(pid)?.name))];
      await expect.poll(names, POLL).toEqual([READY_NAME]);
      const watchdogsOf = (id: string) => cluster.processesOf(id).filter(({ args }) => args.includes("quorate-fuse"));
      const parents = cluster.ids.map((id) => watchdogsOf(id).map(({ parent }) => parent));
      expect(parents).toEqual(cluster.ids.map((id) => [cluster.sidecarOf(id).pid]));
    }
    await expectUnnoticed();
    expect(postmasters(cluster)).toEqual(before);
  },
);

/** Restarts a node with this version and another state. */
async function restartWithState(cluster: TestCluster, id: string, change: (state: Durable) => Durable): Promise<void> {
  await cluster.killNode(id);
  const path = join(cluster.node(id).dataDir, "state", STATE_FILE_NAME);
  const read = parseState(path, await readFile(path), durableCodec);
  if (read.kind !== "ok") throw new Error(`could not parse ${path}`);
  await writeFile(path, serializeState(read.identity, change(read.value), durableCodec));
  cluster.entryPoints.delete(id);
  cluster.start(id);
}

/** Runs `quorate status` of the last release, and fails unless that considers the cluster healthy. */
async function expectHealthyForLastRelease(cluster: TestCluster): Promise<void> {
  await promisify(execFile)(process.execPath, [await buildLastRelease(), "status", "-c", cluster.home.config]);
}

test("a half-upgraded cluster detects a lost promise, restores votes and stays healthy", NEEDS_RELEASED, async () => {
  // The last release sends its records of a node with such a name only in `more_seen`.
  const id = "DB_3";
  const cluster = await releasedCluster(TOLERANT, (nodes) =>
    nodes.map((node, i) => (i === 2 ? { ...node, id, dataDir: join(dirname(node.dataDir), id) } : node)),
  );
  await makeLeader(cluster, "n1");
  await restartWithState(cluster, id, (state) => ({
    ...state,
    promises: state.promises.map(({ term }) => ({ term, sidecarStart: "another" })),
  }));
  await expect.poll(() => cluster.logEvents(id, "from_the_past"), POLL).not.toEqual([]);
  await cluster.untilHealthy();

  // A relocation that was stored before 0.8.0 has no slot of its own.
  await cluster.restartSidecarWith("n1", null);
  await cluster.untilHealthy();
  const regained = () => cluster.logEvents(id, "caught_up_from_the_past").length;
  const before = regained();
  await restartWithState(cluster, id, (state) => {
    const [promise, { location }] = [state.promises.at(-1), state];
    if (promise === undefined || location === undefined) throw new Error(`${id} has no promise or no location`);
    return { ...state, nonVoter: true, moved: { ...promise, number: 1, location } };
  });
  await cluster.untilHealthy();
  expect(regained()).toBe(before + 1);

  // The last release would take a warning that it does not define for a fault.
  await cluster.queryValue("n1", "alter role current_user password 'changed with SQL'");
  await outlastLease();
  await expectHealthyForLastRelease(cluster);
  await cluster.restartSidecarWith("n2", null);
  const warnings = async () => (await paste(cluster, "quorate status --json")).stdout;
  await expect.poll(warnings, POLL).toContain("superuser_password_changed");
});

/** @returns the command of a copy of the last release that reports this version. */
async function lastReleaseAs(version: string, directory: string): Promise<string> {
  const built = dirname(dirname(await buildLastRelease()));
  for (const name of ["bin", "dist"]) await cp(join(built, name), join(directory, name), { recursive: true });
  await symlink(join(built, "node_modules"), join(directory, "node_modules"));
  const manifest = JSON.parse(await readFile(join(built, "package.json"), "utf8"));
  await writeFile(join(directory, "package.json"), JSON.stringify({ ...manifest, version }));
  return join(directory, "bin", "quorate.js");
}

test("a sidecar older than 0.8.0 is unreachable, is named, and extends no lease", NEEDS_RELEASED, async () => {
  const cluster = await TestCluster.bootstrap(TOLERANT);
  onTestFinished(() => cluster.destroy());
  const old = await lastReleaseAs("0.7.0", join(cluster.home.dir, "old"));
  const leader = await cluster.leader();
  const [first = "", second = ""] = cluster.others(leader);
  await cluster.restartSidecarWith(first, old);
  const named = new RegExp(`${first} .*0\\.7\\.0.*minor-upgrades\\.md`);
  const status = async () => JSON.parse((await paste(cluster, "quorate status --json")).stdout);
  await expect.poll(status, POLL).toMatchObject({
    leader,
    nodes: expect.arrayContaining([expect.objectContaining({ id: first, reachable: false, quorate_version: "0.7.0" })]),
    warnings: expect.arrayContaining([expect.stringMatching(named)]),
  });
  const check = await paste(cluster, "quorate config check --json");
  expect([check.code, JSON.parse(check.stdout).problems]).toMatchObject([
    78,
    [{ code: "unsupported_version", message: expect.stringMatching(named) }],
  ]);

  // Both standbys keep streaming, which would let the primary serve if their sidecars were merely down.
  await cluster.queryValue(leader, "create table served ()");
  await cluster.restartSidecarWith(second, old);
  await expect.poll(status, POLL).toMatchObject({ blocked: { code: "no_quorum" } });
  for (const id of [first, second]) await cluster.restartSidecarWith(id, null);
  await cluster.untilHealthy();
});
