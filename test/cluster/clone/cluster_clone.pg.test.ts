import { existsSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { rejoinProgress } from "../../../src/admin_client/analysis/rejoin_progress.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { diverge } from "../harness/diverge.js";
import { freezeAt } from "../harness/freeze.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

interface ClonePaths {
  readonly data: string;
  readonly clone: string;
  readonly cloneMarker: string;
  readonly swapMarker: string;
}

const INTERRUPTION_POINTS = [
  { name: "just after the clone is complete", path: ({ cloneMarker }: ClonePaths) => cloneMarker, text: '"complete"' },
  { name: "between the swap marker and the last rename", path: ({ swapMarker }: ClonePaths) => swapMarker, text: "" },
] as const;
/** The second window lasts only a few milliseconds, so a busy machine may miss it. */
const MAX_ATTEMPTS = 5;

describe("SIGTERM while a clone replaces diverged data", () => {
  const shared = sharedCluster();

  for (const { name, path, text } of INTERRUPTION_POINTS) {
    test(`${name}: the clone stays intact and the node rejoins`, async () => {
      const cluster = shared();
      const load = await loadOn(cluster);
      let interrupted = false;
      for (let attempt = 0; attempt < MAX_ATTEMPTS && !interrupted; attempt++) {
        const victim = await diverge(cluster, load);
        const paths = clonePaths(cluster, victim);
        cluster.start(victim);
        const sidecar = cluster.sidecarOf(victim);
        interrupted = await freezeAt({ sidecar, path: path(paths), text, deadlineMs: HEAL_MS });
        const files = await listFiles(currentCloneDir(paths));
        const stopped = cluster.stopSidecar(victim);
        sendSignal(sidecar, "SIGCONT");
        expect(await stopped).toBe("exit code 0");
        if (interrupted) expect(await listFiles(currentCloneDir(paths))).toEqual(files);
        cluster.start(victim);
        await cluster.untilHealthy();
        for (const leftover of [paths.clone, paths.cloneMarker, paths.swapMarker])
          expect(existsSync(leftover)).toBe(false);
      }
      expect(interrupted, "the sidecar was frozen within the window").toBe(true);
      await load.stopAndVerify();
    });
  }
});

describe("the leader no longer has the WAL that a follower needs", () => {
  const shared = sharedCluster({ maxRate: "8MB" });

  test("reclones a follower whose slot was dropped and whose WAL was recycled while it was down", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    const [victim = ""] = cluster.others(leader);
    await cluster.killNode(victim);
    await dropWal(cluster, leader, victim);
    await load.expectProgress();
    cluster.start(victim);
    const samples = await watchClone(cluster, victim);
    expect(samples.every(({ source, attempt }) => source === leader && attempt === 1)).toBe(true);

    // The source sends in bursts, so only the last rate is averaged over a long enough interval.
    const rate = samples.findLast(({ bytes_per_s }) => bytes_per_s !== null)?.bytes_per_s ?? 0;
    expect(rate, "bytes per second").toBeLessThan(2 * 8 * 2 ** 20);
    await waitFor("the follower to clone", HEAL_MS, () => cluster.logEvents(victim, "swapped").length > 1);
    const cloning = cluster.logEvents(victim, "cloning").at(-1);
    expect(cloning?.data.code).toBe("wal_unavailable");
    expect(cloning?.text).toContain(samples[0]?.reason);
    await load.stopAndVerify();
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term]).toEqual([leader, term]);
  });
});

interface CloneProgress {
  readonly source: string;
  readonly attempt: number;
  readonly reason: string;
  readonly phase: string;
  readonly bytes: number | null;
  readonly bytes_per_s: number | null;
  readonly left_ms: number | null;
}

/**
 * Waits until the status has reported progress twice, with rate and remaining time, and the metrics once. The clone
 * takes only seconds, so nothing slow may run meanwhile.
 */
async function watchClone(cluster: TestCluster, victim: string): Promise<readonly CloneProgress[]> {
  const samplesByBytes = new Map<number, CloneProgress>();
  let isInMetrics = false;
  await waitFor("the clone to make progress", HEAL_MS, async () => {
    const node = (await cluster.status())?.nodes.find(({ id }) => id === victim);
    const { work } = (node?.rejoin ?? {}) as { readonly work?: CloneProgress | null };
    if (work?.phase === "copying" && work.bytes_per_s !== null && work.left_ms !== null) {
      samplesByBytes.set(work.bytes ?? 0, work);
      expect(rejoinProgress(node?.rejoin).line).toMatch(/[\d.]+ [kM]B.*[\d.]+ [kM]B\/s/);
      const metrics = await (await fetch(`http://${HOST}:${cluster.node(victim).httpPort}/metrics`)).text();
      isInMetrics ||= /^quorate_rejoin_bytes\{.*method="clone",.*phase="copying".*\} [1-9]/m.test(metrics);
    }
    return samplesByBytes.size >= 2 && isInMetrics;
  });
  return [...samplesByBytes.values()];
}

/** Simulates a long outage: drops the follower's slot and removes all WAL that the leader itself does not need. */
async function dropWal(cluster: TestCluster, leader: string, victim: string): Promise<void> {
  await waitFor("the slot to become inactive", HEAL_MS, async () => {
    const drop = `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name like 'quorate_${victim}%'`;
    return cluster.queryValue(leader, drop).then(
      () => true,
      () => false,
    );
  });
  await cluster.queryValue(leader, "select pg_switch_wal()");
  await cluster.queryValue(leader, "checkpoint");
  const redo = await cluster.queryValue(leader, "select pg_walfile_name(redo_lsn) from pg_control_checkpoint()");
  const wal = join(cluster.node(leader).dataDir, "pgdata", "pg_wal");
  const old = (await readdir(wal)).filter((name) => /^[0-9A-F]{24}$/.test(name) && name < (redo ?? ""));
  expect(old.length).toBeGreaterThan(0);
  for (const name of old) await rm(join(wal, name));
}

function clonePaths(cluster: TestCluster, id: string): ClonePaths {
  const data = join(cluster.node(id).dataDir, "pgdata");
  const clone = `${data}.clone`;
  return { data, clone, cloneMarker: `${clone}.clone`, swapMarker: `${data}.swap` };
}

/** Returns the directory of the clone, which is next to the data directory until the second rename of the swap. */
function currentCloneDir({ clone, data }: ClonePaths): string {
  return existsSync(clone) ? clone : data;
}

async function listFiles(path: string): Promise<readonly string[]> {
  return (await readdir(path, { recursive: true })).sort();
}
