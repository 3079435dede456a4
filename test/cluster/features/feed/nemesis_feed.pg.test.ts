/**
 * A `quorate/feed` consumer mirrors a table while leaders are killed, frozen and partitioned, QUORATE_TEST_ROUNDS
 * times. For comparison, the test also prints the errors of a plain logical decoding consumer in the same run.
 */
import { expect, onTestFinished, test } from "vitest";
import { LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../../src/local_cluster/proc_files.js";
import { readAllNodes } from "../../../../src/local_cluster/verify.js";
import { Rng } from "../../../simulation/world/prng.js";
import { unlessPostgres } from "../../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { TestNetwork } from "../../harness/network.js";
import { dedicatedCluster, loadOn } from "../../harness/scenarios.js";
import { DEFAULT_TIMINGS } from "../../harness/timings.js";
import { waitFor } from "../../harness/waiting.js";
import { LogicalDecodingReader } from "./harness/logical_decoding_reader.js";
import { Mirror } from "./harness/mirror.js";

const FAILOVERS = Number(process.env.QUORATE_TEST_ROUNDS ?? 6);
const SEED = Number(process.env.QUORATE_NEMESIS_SEED ?? 1);
const CATCH_UP_MS = 60_000;
const SLOT = "mirror";

type Heal = () => void;
type Fault = (cluster: TestCluster, leader: string, network: TestNetwork) => Promise<Heal>;

const FAULTS: Readonly<Record<string, Fault>> = {
  "is killed": async (cluster, leader) => {
    await cluster.killNode(leader);
    return () => cluster.start(leader);
  },
  "loses its postmaster": async (cluster, leader) => {
    await cluster.killPostmaster(leader);
    return () => undefined;
  },
  "is frozen": async (cluster, leader) => {
    const entries = cluster.processesOf(leader);
    for (const entry of entries) sendSignal(entry, "SIGSTOP");
    return () => {
      for (const entry of entries) sendSignal(entry, "SIGCONT");
    };
  },
  "is partitioned": async (_, leader, network) => {
    network.isolate(leader);
    return () => network.heal();
  },
};

test(`${FAILOVERS} random failovers with seed ${SEED}`, { timeout: (FAILOVERS + 10) * 60_000 }, async (context) => {
  context.skip(...unlessPostgres((await clusterBinaries()).major, { since: 17 }));
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(3, { ...DEFAULT_TIMINGS, settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } }),
  );
  const network = await TestNetwork.create(cluster);
  onTestFinished(() => network.close());
  cluster.startAll();
  const load = await loadOn(cluster, "saturating");
  await cluster.queryValue(await cluster.leader(), "create publication mirrored for table demo_ledger");
  const mirror = new Mirror(cluster, "n", { publication: "mirrored", slot: SLOT, start: "snapshot" });
  const plain = new LogicalDecodingReader(cluster);
  onTestFinished(async () => {
    await Promise.all([mirror.stop(), plain.stop()]);
  });

  const rng = new Rng(SEED, "feed");
  const syncedSlots = `select count(*) from pg_replication_slots where slot_name = '${SLOT}' and synced and not temporary`;
  for (let round = 0; round < FAILOVERS; round++) {
    // Wait until the slot is synchronized. An operator can do the same, because `quorate status` reports followers
    // without it.
    const { leader, term } = await cluster.untilStatus(
      "a leader",
      (status) => status.established && status.leader !== null,
    );
    if (leader === null) throw new Error("unreachable: the status has no leader");
    for (const id of cluster.others(leader))
      await waitFor(`${id} to have slot ${SLOT}`, HEAL_MS, async () => {
        if (mirror.failure !== null) throw mirror.failure;
        return (await cluster.queryValue(id, syncedSlots).catch(() => null)) === "1";
      });
    const [name, inject] = rng.pick(Object.entries(FAULTS));
    process.stdout.write(`  ${leader} ${name}\n`);
    const heal = await inject(cluster, leader, network);
    await cluster.untilLeaderAfter(term);
    const received = mirror.insertedKeys.size;
    await waitFor("the mirror to receive new rows", CATCH_UP_MS, () => {
      if (mirror.failure !== null) throw mirror.failure;
      return mirror.insertedKeys.size > received;
    });
    heal();
  }
  await plain.stop();
  await cluster
    .queryValue(await cluster.untilLeader(), "select pg_drop_replication_slot('plain')")
    .catch(() => undefined);
  await load.stopAndVerify();

  const leader = await cluster.leader();
  const [first] = await readAllNodes(cluster.plan.nodes, leader, AbortSignal.timeout(HEAL_MS));
  const table = new Set(first?.rows.map(String));
  await waitFor("the mirror to receive all rows", CATCH_UP_MS, () => mirror.rows.size >= table.size);
  const missing = (received: ReadonlySet<string>) => [...table].filter((n) => !received.has(n)).length;
  const vanished = (received: ReadonlySet<string>) => [...received].filter((n) => !table.has(n)).length;
  process.stdout.write(
    `${FAILOVERS} failovers, ${table.size} rows. quorate/feed: ${vanished(mirror.insertedKeys)} rows delivered but lost ` +
      `in a failover, ${missing(new Set(mirror.rows.keys()))} missed. Plain logical decoding: ` +
      `${vanished(plain.insertedKeys)} and ${missing(plain.insertedKeys)}\n`,
  );
  expect(new Set(mirror.rows.keys())).toEqual(table);
  expect(vanished(mirror.insertedKeys)).toBe(0);
});
