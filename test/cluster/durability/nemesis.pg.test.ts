/**
 * Injects random kills, freezes, power failures and recurring faults under load. QUORATE_TEST_ROUNDS is the number of
 * clusters, and QUORATE_NEMESIS_SEED selects the faults. A seed reproduces the choice of faults, but not the timing of
 * real processes.
 */
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { Rng } from "../../simulation/world/prng.js";
import { AWKWARD_SETTINGS, AwkwardSql, createAwkwardDatabase } from "../harness/awkward_sql.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { interruptCommits } from "../harness/interrupted_commits.js";
import { controlFilesAfterCut, powerCutUnsupportedReason, withTemporaryDisk } from "../harness/loop_disk.js";
import { type CutPower, onLoopDisks } from "../harness/power.js";
import {
  breakEachPrimary,
  deleteSharedMemory,
  leaderActions,
  RECURRING_SETTINGS,
} from "../harness/recurring_faults.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";
import { waitFor } from "../harness/waiting.js";
import { installModule, NEEDS_COMPILER } from "../server_harness/commit_guard.js";

const CLUSTERS = Number(process.env.QUORATE_TEST_ROUNDS ?? 2);
const SEED = Number(process.env.QUORATE_NEMESIS_SEED ?? 1);
/** Each cluster is bootstrapped under faults, and then goes through this many more rounds of faults. */
const ROUNDS_PER_CLUSTER = 4;

const NO_POWER_CUTS = await powerCutUnsupportedReason();
if (NO_POWER_CUTS !== null)
  process.stderr.write(`simulated power failures will kill processes but keep unsynced data: ${NO_POWER_CUTS}\n`);

type Fault = (cluster: TestCluster, ids: readonly string[], durationMs: number, cutPower: CutPower) => Promise<void>;

const FAULTS: Readonly<Record<string, Fault>> = {
  "loses its postmaster": async (cluster, [id = ""]) => {
    if (cluster.postgresOf(id).length > 0) await cluster.killPostmaster(id);
  },
  "loses its sidecar": async (cluster, [id = ""], durationMs) => {
    await cluster.killSidecar(id);
    await delay(durationMs);
    cluster.start(id);
  },
  "has its sidecar stopped cleanly": async (cluster, [id = ""], durationMs) => {
    await cluster.stopSidecar(id);
    await delay(durationMs);
    cluster.start(id);
  },
  "loses power": powerCutOf(1),
  "and one other node lose power": powerCutOf(2),
  "and all other nodes lose power": powerCutOf(Number.POSITIVE_INFINITY),
  "has its sidecar frozen": async (cluster, [id = ""], durationMs) => {
    const sidecar = cluster.sidecarOf(id);
    sendSignal(sidecar, "SIGSTOP");
    await delay(durationMs);
    sendSignal(sidecar, "SIGCONT");
  },
  "is frozen": async (cluster, [id = ""], durationMs) => {
    const entries = cluster.processesOf(id);
    for (const entry of entries) sendSignal(entry, "SIGSTOP");
    await delay(durationMs);
    for (const entry of entries) sendSignal(entry, "SIGCONT");
  },
};

function powerCutOf(nodes: number): Fault {
  return async (cluster, ids, durationMs, cutPower) => {
    const cut = ids.slice(0, nodes);
    await cutPower(cut);
    await delay(durationMs);
    for (const id of cut) cluster.start(id);
  };
}

/** @param target the node that the first fault strikes. Default: a random one. */
async function injectFaults(cluster: TestCluster, cutPower: CutPower, rng: Rng, count: number, target?: string) {
  for (let left = count; left > 0; left--) {
    const pauseMs = rng.between(0, rng.pick([50, 500, 3_000]));
    const [name, inject] = rng.pick(Object.entries(FAULTS));
    const first = left === count && target !== undefined ? cluster.ids.indexOf(target) : rng.below(cluster.ids.length);
    const ids = [...cluster.ids.slice(first), ...cluster.ids.slice(0, first)];
    const durationMs = rng.between(0, rng.pick([20, 1_000, 4_000]));
    await delay(pauseMs);
    process.stdout.write(`  after ${pauseMs} ms, ${ids[0]} ${name} for ${durationMs} ms\n`);
    await inject(cluster, ids, durationMs, cutPower);
  }
}

/** Elects a leader that lacks the last commits, which random faults seldom do. */
async function discardWaitingCommits(cluster: TestCluster, cutPower: CutPower): Promise<void> {
  const leader = await cluster.untilLeader();
  const followers = cluster.others(leader);
  await cutPower(followers);
  await delay(500);
  await cutPower([leader]);
  for (const id of followers) cluster.start(id);
  await cluster.untilLeader([leader]);
  cluster.start(leader);
}

/** Each one begins a fault that no leader change repairs, and returns a function that ends it. */
const RECURRING: Readonly<Record<string, (cluster: TestCluster) => Promise<() => Promise<unknown>>>> = {
  "each primary loses a tablespace": breakEachPrimary,
  "all nodes lose their shared memory": async (cluster) => {
    await deleteSharedMemory(cluster, cluster.ids);
    return () => cluster.untilHealthy();
  },
  "a prepared transaction locks the ruleset table": (cluster) =>
    untilUndone(
      cluster,
      "begin; lock quorate.ruleset_history in share mode; prepare transaction 'nemesis'",
      "rollback prepared 'nemesis'",
    ),
  "one role lacks its library on all nodes": (cluster) =>
    untilUndone(cluster, "create role odd; alter role odd set session_preload_libraries = missing", "drop role odd"),
};

async function untilUndone(cluster: TestCluster, statement: string, undo: string) {
  await cluster.queryValue(await cluster.leader(), statement);
  return async () => cluster.queryValue(await cluster.untilLeader(), undo);
}

/** The backoff allows actions at 0, 1 and 5 minutes: design/invariants.md#i19 */
function actionsAllowedIn(ms: number): number {
  return [0, 1, 5, 21].filter((minutes) => ms >= minutes * 60_000).length;
}

describe(`random faults with seed ${SEED}`, () => {
  test("control: a power failure keeps a synced file and drops an unsynced one", { tags: ["gate"] }, async ({
    skip,
  }) => {
    skip(NO_POWER_CUTS !== null, NO_POWER_CUTS ?? "");
    const { synced, unsynced } = await withTemporaryDisk(controlFilesAfterCut);
    expect([synced, unsynced ?? ""]).toEqual(["synced", ""]);
  });

  for (let round = 0; round < CLUSTERS; round++)
    test(`cluster ${round}`, { tags: round === 0 ? ["gate"] : [] }, async (context) => {
      const rng = new Rng(SEED + round, "nemesis");
      const cluster = await dedicatedCluster(context, await TestCluster.create(3, DEFAULT_TIMINGS));
      const cutPower: CutPower = NO_POWER_CUTS === null ? await onLoopDisks(cluster) : (ids) => cluster.killNodes(ids);
      cluster.startAll();
      await injectFaults(cluster, cutPower, rng, rng.between(1, 3));
      for (let i = 0; i < ROUNDS_PER_CLUSTER; i++) {
        const load = await loadOn(cluster, "saturating");
        await injectFaults(cluster, cutPower, rng, rng.between(1, 5));
        await load.stopAndVerify();
      }
    });

  for (let round = 0; round < CLUSTERS; round++)
    test(`awkward SQL on cluster ${round}`, { timeout: 4 * HEAL_MS }, async (context) => {
      const rng = new Rng(SEED + round, "faults under awkward SQL");
      const cluster = await dedicatedCluster(
        context,
        await TestCluster.create(3, { ...DEFAULT_TIMINGS, settings: AWKWARD_SETTINGS }),
      );
      const cutPower: CutPower = NO_POWER_CUTS === null ? await onLoopDisks(cluster) : (ids) => cluster.killNodes(ids);
      cluster.startAll();
      await createAwkwardDatabase(cluster);
      const load = await loadOn(cluster);
      const sql = new AwkwardSql(cluster, new Rng(SEED + round, "awkward SQL"));
      onTestFinished(async () => void (await sql.stop()));
      for (let i = 0; i < ROUNDS_PER_CLUSTER; i++) {
        await injectFaults(cluster, cutPower, rng, rng.between(1, 5), await cluster.untilLeader());
        await load.expectProgress();
      }
      await waitFor("each kind of SQL to complete", HEAL_MS, () => sql.hasRunAll);
      expect(await sql.stop()).toEqual([]);
      await load.stopAndVerify();
    });

  for (let round = 0; round < CLUSTERS; round++)
    test(`recurring faults on cluster ${round}`, { timeout: 4 * HEAL_MS }, async (context) => {
      const rng = new Rng(SEED + round, "recurring faults");
      const cluster = await dedicatedCluster(context, await TestCluster.create(3, { settings: RECURRING_SETTINGS }));
      cluster.startAll();
      const faults = Object.entries(RECURRING);
      const first = rng.below(faults.length);
      for (const [name, begin] of [...faults.slice(first), ...faults.slice(0, first)]) {
        await quorate(["resume", "-c", cluster.home.config]);
        const load = await loadOn(cluster);
        const [before, startedMs] = [leaderActions(cluster), performance.now()];
        process.stdout.write(`  ${name}\n`);
        const end = await begin(cluster);
        await delay(rng.between(0, 25_000));
        // No backoff delays the replacement of a crashed leader.
        const leader = await cluster.untilLeader();
        const term = (await cluster.status())?.term ?? null;
        await cluster.killNode(leader);
        await cluster.untilLeaderAfter(term);
        cluster.start(leader);
        await load.expectProgress();
        await end();
        expect(leaderActions(cluster) - before).toBeLessThanOrEqual(actionsAllowedIn(performance.now() - startedMs));
        await load.stopAndVerify();
      }
    });

  for (let round = 0; round < CLUSTERS; round++)
    test(`commit guard on cluster ${round}`, { ...NEEDS_COMPILER, timeout: 4 * HEAL_MS }, async (context) => {
      const rng = new Rng(SEED + round, "faults under interrupted commits");
      await installModule();
      const plan = { ...DEFAULT_TIMINGS, commitGuard: true };
      const cluster = await dedicatedCluster(context, await TestCluster.create(3, plan));
      const cutPower: CutPower = NO_POWER_CUTS === null ? await onLoopDisks(cluster) : (ids) => cluster.killNodes(ids);
      cluster.startAll();
      await injectFaults(cluster, cutPower, rng, rng.between(1, 3));
      const stop = interruptCommits(cluster);
      onTestFinished(async () => void (await stop()));
      for (let i = 0; i < ROUNDS_PER_CLUSTER; i++) {
        const load = await loadOn(cluster, "saturating");
        await discardWaitingCommits(cluster, cutPower);
        await injectFaults(cluster, cutPower, rng, rng.between(1, 4));
        await load.stopAndVerify();
      }
      expect(Object.values(await stop())).not.toContain(0);
    });
});
