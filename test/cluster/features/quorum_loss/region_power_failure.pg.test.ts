import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { lostShape } from "../../../../src/features/quorum_loss/schema/lost.js";
import { rejoinShape } from "../../../../src/features/quorum_loss/schema/rejoin.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { firstSkip, skipUnless } from "../../../support/runner/skip.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { powerCutUnsupportedReason } from "../../harness/loop_disk.js";
import { onLoopDisks } from "../../harness/power.js";
import { waitFor } from "../../harness/waiting.js";
import { RegionCluster } from "../regions/harness/regions.js";

const PGBENCH = join((await clusterBinaries()).binDir, "pgbench");
const NO_POWER_CUTS = await powerCutUnsupportedReason();
const REQUIREMENTS = firstSkip(
  skipUnless(NO_POWER_CUTS === null, NO_POWER_CUTS ?? ""),
  skipUnless(existsSync(PGBENCH), "this PostgreSQL has no pgbench"),
);
/** In each round, the east commits 32 MB of WAL that the west never receives. */
const ROUNDS = Number(process.env.QUORATE_TEST_ROUNDS ?? 1);
const TRANSACTIONS_PER_ROUND = 200;
const FILLER = "select count(pg_logical_emit_message(false, 'test', repeat('x', 8192))) from generate_series(1, 4096)";
const COMMAND_MS = 5 * HEAL_MS;

test("lost commits survive power failures before, while and after they are saved", REQUIREMENTS, async (context) => {
  const regions = await RegionCluster.create(context, "A", { plan: { detect: "5s" } });
  const { cluster } = regions;
  regions.connectDirectly();
  const cutPower = await onLoopDisks(cluster);
  const east = regions.ids("east");
  const command = (...args: string[]) => quorate([...args, "-o", "json", "-c", cluster.home.config], COMMAND_MS);
  const succeed = async (...args: string[]) => {
    const { code, stdout, stderr } = await command(...args);
    expect(code, `${stdout.slice(0, 2_000)}${stderr}`).toBe(0);
    return JSON.parse(stdout) as unknown;
  };
  const powerCycle = async (ids: readonly string[]) => {
    await cutPower(ids);
    for (const id of ids) cluster.start(id);
    await regions.untilLeaderIn("west");
    await regions.untilStatusIn("west", "all sidecars to run", ({ nodes }) => nodes.every((node) => node.reachable));
  };
  cluster.startAll();
  const leader = await cluster.leader();
  const pgbench = (...args: string[]) =>
    promisify(execFile)(PGBENCH, [...args, `postgresql://postgres@${HOST}:${cluster.node(leader).pgPort}/postgres`]);
  await pgbench("--initialize", "--quiet");
  await cluster.queryValue(leader, "create table public.demo_ledger (n bigint primary key)");
  const kept = await regions.write(leader, 3);
  await regions.untilRowsIn("west", kept);

  await cutPower(regions.ids("west"));
  for (let round = 0; round < ROUNDS; round++) {
    await cluster.queryValue(leader, FILLER);
    await pgbench("--no-vacuum", `--transactions=${TRANSACTIONS_PER_ROUND}`);
  }
  const balance = Number(await cluster.queryValue(leader, "select sum(delta) from pgbench_history"));
  await cutPower(east);
  regions.startRegion("west");
  await regions.giveUpEast();
  // The east's certificates no longer belong to members.
  cluster.runCommandsOn("b1");
  await powerCycle(cluster.ids);

  const interrupted = command("lost-commits", "--rows");
  const isSaving = (id: string) => existsSync(join(cluster.node(id).dataDir, "lost"));
  await waitFor("a node to begin saving its WAL", COMMAND_MS, () => east.some(isSaving));
  await powerCycle(east);
  await interrupted;

  const lost = lostShape.parse(await succeed("lost-commits", "--rows"));
  const count = ROUNDS * TRANSACTIONS_PER_ROUND;
  expect(lost).toMatchObject({ complete: true, summary: { transactions: count } });
  const history = (lost.rows ?? []).filter(({ table }) => table === "public.pgbench_history");
  expect(history).toHaveLength(count);
  expect(history.reduce((sum, { values }) => sum + Number(values?.delta), 0)).toBe(balance);

  expect(rejoinShape.parse(await succeed("readmit", "--yes")).remaining).toEqual([]);
  await succeed("readmit", "--discard-old-data", "--yes");
  await powerCycle(cluster.ids);
  await cluster.untilHealthy();
  for (const id of cluster.ids) expect(await regions.rowsOn(id)).toEqual(kept);
  expect(await succeed("lost-commits", "--rows")).toEqual(lost);
});
