import { expect, test } from "vitest";
import { unlessPostgres } from "../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS } from "../harness/cluster.js";
import { paste } from "../harness/hints.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const shared = sharedCluster({ detect: "3s", settings: { wal_level: "logical" } });

test("a failover slot without a consumer leaves the cluster healthy after a switchover", async (context) => {
  const cluster = shared();
  const old = await cluster.leader();
  context.skip(...unlessPostgres((await clusterBinaries()).major, { since: 17 }));
  await cluster.queryValue(old, "select pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");
  for (const id of cluster.others(old))
    await waitFor(`the slot on ${id}`, HEAL_MS, async () => {
      await cluster.queryValue(old, "select count(*) from pg_logical_slot_get_changes('cdc', null, null)");
      return (
        (await cluster.queryValue(id, "select 1 from pg_replication_slots where synced and not temporary")) === "1"
      );
    });
  await cluster.queryValue(old, "create table t()");
  expect((await paste(cluster, "quorate switchover")).code).toBe(0);

  await waitFor("the former leader to report the slot", 60_000 + HEAL_MS, async () => {
    const node = (await cluster.status())?.nodes.find(({ id }) => id === old);
    return node?.troubles?.some(({ code }) => code === "logical_slot_unconsumed") === true;
  });
  await cluster.untilHealthy();
  const { stdout } = await paste(cluster, `quorate switchover --to ${old} -o json`);
  expect(JSON.parse(stdout)).toMatchObject({ refusal: { code: "target_unfit" } });
});
