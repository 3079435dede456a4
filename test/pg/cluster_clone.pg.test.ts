import { existsSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { HOST } from "../../src/local_cluster/plan.js";
import { sendSignal } from "../../src/local_cluster/proc_files.js";
import { HEAL_MS, type TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { diverge } from "./cluster/diverge.js";
import { freezeAt } from "./cluster/freeze.js";
import { loadOn, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

interface Places {
  readonly data: string;
  readonly clone: string;
  readonly cloneMarker: string;
  readonly swapMarker: string;
}

const MOMENTS = [
  { name: "just after the clone is complete", path: ({ cloneMarker }: Places) => cloneMarker, text: '"complete"' },
  { name: "between the swap marker and the last rename", path: ({ swapMarker }: Places) => swapMarker, text: "" },
] as const;
/** The second window lasts only a few milliseconds, so a busy machine may miss it. */
const TRIES = 5;

describe("SIGTERM while a clone replaces diverged data", () => {
  const shared = sharedCluster();

  for (const { name, path, text } of MOMENTS) {
    test(`${name}: the clone stays intact and the node rejoins`, async () => {
      const cluster = shared();
      const load = await loadOn(cluster);
      let met = false;
      for (let tries = 0; tries < TRIES && !met; tries++) {
        const victim = await diverge(cluster, load);
        const places = placesOf(cluster, victim);
        cluster.start(victim);
        const sidecar = cluster.sidecarOf(victim);
        met = await freezeAt({ sidecar, path: path(places), text, deadlineMs: HEAL_MS });
        const files = await tree(cloneOf(places));
        const stopped = cluster.stopSidecar(victim);
        sendSignal(sidecar, "SIGCONT");
        expect(await stopped).toBe("exit code 0");
        if (met) expect(await tree(cloneOf(places))).toEqual(files);
        cluster.start(victim);
        await cluster.healed();
        for (const left of [places.clone, places.cloneMarker, places.swapMarker]) expect(existsSync(left)).toBe(false);
      }
      expect(met, "the sidecar was frozen within the window").toBe(true);
      await load.settle();
    });
  }
});

describe("the leader no longer has the WAL that a follower needs", () => {
  const shared = sharedCluster({ maxRate: "8MB" });

  test("reclones a follower whose slot was dropped and whose WAL was recycled while it was down", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.healed();
    const [victim = ""] = cluster.others(leader);
    await cluster.killNode(victim);
    await dropWal(cluster, leader, victim);
    await load.goesOn();
    cluster.start(victim);
    const seen = await watchClone(cluster, victim);
    expect(seen.every(({ source, attempt }) => source === leader && attempt === 1)).toBe(true);

    // The source sends in bursts, so only the last rate is averaged over a long enough interval.
    const rate = seen.findLast(({ bytes_per_s }) => bytes_per_s !== null)?.bytes_per_s ?? 0;
    expect(rate, "bytes per second").toBeLessThan(2 * 8 * 2 ** 20);
    await waitFor("the follower to clone", HEAL_MS, () => cluster.marks(victim, "swapped").length > 1);
    const cloning = cluster.marks(victim, "cloning").at(-1);
    expect(cloning?.data.code).toBe("wal_unavailable");
    expect(cloning?.text).toContain(seen[0]?.reason);
    await load.settle();
    const after = await cluster.healed();
    expect([after.leader, after.term]).toEqual([leader, term]);
  });
});

interface Work {
  readonly source: string;
  readonly attempt: number;
  readonly reason: string;
  readonly phase: string;
  readonly bytes: number | null;
  readonly bytes_per_s: number | null;
  readonly left_ms: number | null;
}

/**
 * Waits until `status` has reported progress twice, with rate and remaining time, then checks the text output and the
 * metrics.
 */
async function watchClone(cluster: TestCluster, victim: string): Promise<readonly Work[]> {
  const moving = new Map<number, Work>();
  await waitFor("the clone to make progress", HEAL_MS, async () => {
    const node = (await cluster.status())?.nodes.find(({ id }) => id === victim);
    const { work } = (node?.rejoin ?? {}) as { readonly work?: Work | null };
    if (work?.phase === "copying" && work.bytes_per_s !== null && work.left_ms !== null)
      moving.set(work.bytes ?? 0, work);
    return moving.size >= 2;
  });
  const { stdout } = await quorate(["status", "-c", cluster.home.config]);
  expect(stdout).toMatch(/\d+ %.*[\d.]+ MB.*[\d.]+ MB\/s/);
  const metrics = await (await fetch(`http://${HOST}:${cluster.node(victim).httpPort}/metrics`)).text();
  expect(metrics).toMatch(/^quorate_rejoin_bytes\{.*method="clone",.*phase="copying".*\} [1-9]/m);
  return [...moving.values()];
}

/** Simulates a long outage: drops the follower's slot and removes all WAL that the leader itself does not need. */
async function dropWal(cluster: TestCluster, leader: string, victim: string): Promise<void> {
  await waitFor("the slot to become inactive", HEAL_MS, async () => {
    const drop = `select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_name like 'quorate_${victim}%'`;
    return cluster.askPostgres(leader, drop).then(
      () => true,
      () => false,
    );
  });
  await cluster.askPostgres(leader, "select pg_switch_wal()");
  await cluster.askPostgres(leader, "checkpoint");
  const redo = await cluster.askPostgres(leader, "select pg_walfile_name(redo_lsn) from pg_control_checkpoint()");
  const wal = join(cluster.node(leader).dataDir, "pgdata", "pg_wal");
  const old = (await readdir(wal)).filter((name) => /^[0-9A-F]{24}$/.test(name) && name < (redo ?? ""));
  expect(old.length).toBeGreaterThan(0);
  for (const name of old) await rm(join(wal, name));
}

function placesOf(cluster: TestCluster, id: string): Places {
  const data = join(cluster.node(id).dataDir, "pgdata");
  const clone = `${data}.clone`;
  return { data, clone, cloneMarker: `${clone}.clone`, swapMarker: `${data}.swap` };
}

/** Returns the directory of the clone, which is next to the data directory until the second rename of the swap. */
function cloneOf({ clone, data }: Places): string {
  return existsSync(clone) ? clone : data;
}

async function tree(path: string): Promise<readonly string[]> {
  return (await readdir(path, { recursive: true })).sort();
}
