/** Follows docs/operations/maintenance.md#unlogged-tables-and-logical-slots. */
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { isHealthy } from "../../../src/local_cluster/cluster_status.js";
import { KEPT_UNLOGGED_DIR } from "../../../src/postgres/data_directory/kept_unlogged.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const FILL = "drop table if exists cache; create unlogged table cache as select generate_series(1, 5000) as n";
const COUNT = "select count(*) from cache";
const SLOTS = "select count(*) from pg_replication_slots where slot_name = 'cdc'";

const run = (cluster: TestCluster, ...args: string[]) =>
  quorate([...args, "-c", cluster.home.config, "--json"], HEAL_MS);
const keepsRows = (cluster: TestCluster, id: string) =>
  existsSync(join(cluster.node(id).dataDir, "pgdata", "base", KEPT_UNLOGGED_DIR));

test("a single node keeps unlogged rows through a stop and a changed archive_command, but not a crash", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  const rowsAfterStart = async () => {
    cluster.start("n1");
    return cluster.queryValue(await cluster.leader(), COUNT);
  };
  cluster.startAll();
  await cluster.queryValue(await cluster.leader(), FILL);
  await cluster.stopSidecar("n1", "SIGHUP");
  expect(await rowsAfterStart()).toBe("5000");

  const { term } = await cluster.untilHealthy();
  await cluster.configure({ archive_command: "true" });
  await cluster.stopSidecar("n1");
  expect(await rowsAfterStart()).toBe("5000");
  expect((await cluster.untilHealthy()).term).not.toBe(term);

  await cluster.killNode("n1");
  expect(await rowsAfterStart()).toBe("0");
});

describe("three nodes", () => {
  const shared = sharedCluster({ settings: { wal_level: "logical" } });

  /** Stops the leader as `systemctl stop` does while failover is paused. It then does not switch over. */
  async function stopPausedLeader(cluster: TestCluster, leader: string): Promise<void> {
    const runtime = join(cluster.home.dir, "runtime");
    await mkdir(runtime, { recursive: true });
    await writeFile(join(runtime, "stop"), "");
    await cluster.stopSidecar(leader);
    vi.stubEnv("RUNTIME_DIRECTORY", runtime);
    cluster.start(leader);
    vi.unstubAllEnvs();
    expect(await cluster.leader()).toBe(leader);
    await cluster.queryValue(leader, FILL);
    expect(await run(cluster, "pause")).toMatchObject({ code: 0 });
    await cluster.stopSidecar(leader, "SIGHUP");
  }

  test("after a stop of the whole cluster, the former leader returns with its unlogged rows", async () => {
    const cluster = shared();
    // Among equal nodes, this one would be elected last.
    if ((await cluster.leader()) !== "n3")
      expect(await run(cluster, "switchover", "--to", "n3")).toMatchObject({ code: 0 });
    await stopPausedLeader(cluster, await cluster.leader());
    for (const id of cluster.others("n3")) await cluster.stopSidecar(id, "SIGHUP");
    cluster.startAll();
    await cluster.untilStatus("all nodes", ({ nodes }) => nodes.every(({ reachable }) => reachable));
    expect(await run(cluster, "resume")).toMatchObject({ code: 0 });
    expect(await cluster.leader()).toBe("n3");
    expect(await cluster.queryValue("n3", COUNT)).toBe("5000");
  });

  test("unlogged rows never return once another node has led", async () => {
    const cluster = shared();
    const former = await cluster.leader();
    await stopPausedLeader(cluster, former);
    expect(await run(cluster, "resume")).toMatchObject({ code: 0 });
    await cluster.queryValue(await cluster.untilLeader([former]), "insert into cache values (0)");
    cluster.start(former);
    await cluster.untilHealthy();
    await waitFor("the rows to be removed", HEAL_MS, () => !keepsRows(cluster, former));
    expect(await run(cluster, "switchover", "--to", former)).toMatchObject({ code: 0 });
    expect(await cluster.queryValue(await cluster.leader(), COUNT)).toBe("0");
  });

  test("restart --all keeps the leader for unlogged rows that were just written, also during a pause", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    await cluster.queryValue(leader, FILL);
    expect(await run(cluster, "pause")).toMatchObject({ code: 0 });
    const { code, stdout } = await run(cluster, "restart", "--all");
    expect([code, JSON.parse(stdout).nodes.at(-1)]).toMatchObject([
      0,
      { node: leader, restarted: true, handed_over: false },
    ]);
    expect(await run(cluster, "resume")).toMatchObject({ code: 0 });
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    expect(await cluster.queryValue(leader, COUNT)).toBe("5000");

    // An empty table is no reason to pause writes.
    await cluster.queryValue(leader, "truncate cache");
    expect(JSON.parse((await run(cluster, "restart", leader)).stdout)).toMatchObject({ ok: true, handed_over: true });
  });

  test("a restart keeps a slot, a script needs --yes to destroy it, and a shutdown does not ask", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const createSlot = async (id: string) => {
      await cluster.queryValue(id, "select pg_create_logical_replication_slot('cdc', 'pgoutput')");
      await untilSlotReported();
    };
    const untilSlotReported = () =>
      cluster.untilStatus("the slot to be reported", ({ nodes }) =>
        nodes.some(({ troubles }) => troubles?.some(({ code }) => /^logical_slot_(?!lost)/.test(code))),
      );
    await createSlot(leader);
    expect(await run(cluster, "restart", leader)).toMatchObject({ code: 0 });
    await cluster.untilStatus("the followers to stream", isHealthy);
    await untilSlotReported();
    for (const command of [["switchover"], ["maintenance", leader]]) {
      const refused = await run(cluster, ...command);
      // A failover slot that no standby has yet makes the successor unfit instead.
      const code = refused.stdout === "" ? errorCode(refused) : JSON.parse(refused.stdout).refusal?.code;
      expect(["confirmation_required", "target_unfit"]).toContain(code);
    }
    expect(await cluster.status()).toMatchObject({ leader, term });
    expect(await cluster.queryValue(leader, SLOTS)).toBe("1");

    expect(await run(cluster, "switchover", "--yes", "--allow-unfit")).toMatchObject({ code: 0 });
    const next = await cluster.leader();
    await createSlot(next);
    await cluster.stopSidecar(next, "SIGHUP");
    await cluster.untilLeader([next]);
    cluster.start(next);
    await cluster.untilHealthy();
  });
});
