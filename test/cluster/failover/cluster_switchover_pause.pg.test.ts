/** What a planned switchover does to keep the pause short. `npm run bench:pauses` measures it. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, type TestContext, test } from "vitest";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { serverPaths } from "../../../src/postgres/server/start_options.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { installModule, NEEDS_COMPILER } from "../server_harness/commit_guard.js";

const SETTINGS = { checkpoint_timeout: "1h", max_wal_size: "4GB" };
/** More WAL than a switchover leaves to replay. */
const FILL = "create table big as select g, repeat('x', 1000) from generate_series(1, 60000) g";

async function started(context: TestContext, commitGuard = false) {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { commitGuard }));
  await cluster.configure(SETTINGS);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const [target = "", third = ""] = cluster.others(leader);
  return { cluster, leader, target, third, term: term ?? 0 };
}

async function switchOver({ home }: TestCluster, to: string, deadline = "60s") {
  const args = ["switchover", "--to", to, "--deadline", deadline, "-c", home.config, "-o", "json"];
  const { code, stdout, stderr } = await quorate(args, 2 * HEAL_MS);
  expect(code, stdout + stderr).toBe(0);
  return JSON.parse(stdout) as { leader: string; term: number };
}

const serverLog = (cluster: TestCluster, id: string) =>
  readFile(serverPaths(join(cluster.node(id).dataDir, "state")).logFile, "utf8");

const checkpointIs = (cluster: TestCluster, id: string, condition: string) =>
  waitFor(`a checkpoint on ${id} with ${condition}`, HEAL_MS, async () => {
    return (await cluster.queryValue(id, `select ${condition} from pg_control_checkpoint()`)) === "true";
  });

describe("a planned switchover", { timeout: 3 * HEAL_MS }, () => {
  test("follows a checkpoint, and the successor completes its own", { tags: ["gate-newest"] }, async (context) => {
    const { cluster, leader, target, term } = await started(context);
    await checkpointIs(cluster, leader, `timeline_id = ${term}`);
    const copies = () => cluster.logs().filter(({ mark }) => mark === "cloning" || mark === "rewinding").length;
    const initialCopies = copies();
    await cluster.queryValue(leader, FILL);
    const written = await cluster.queryValue(leader, "select pg_current_wal_lsn()");
    const logged = (await serverLog(cluster, leader)).length;
    await switchOver(cluster, target);
    // The former primary is still rejoining.
    expect(await switchOver(cluster, leader)).toMatchObject({ leader, term: term + 2 });
    const [, redo] = /redo \w+ at (\S+)/.exec((await serverLog(cluster, leader)).slice(logged)) ?? [];
    expect(await cluster.queryValue(leader, `select '${redo}'::pg_lsn >= '${written}'`)).toBe("true");

    const isRestored = "current_setting('checkpoint_completion_target') = '0.9'";
    await checkpointIs(cluster, leader, `timeline_id = ${term + 2} and ${isRestored}`);
    await cluster.untilHealthy();
    expect(copies()).toBe(initialCopies);
    for (const id of cluster.ids) expect(await serverLog(cluster, id)).not.toContain("checkpoint_pace.conf");
  });

  test("does not wait for a query that holds up the replay of its own checkpoint", async (context) => {
    const { cluster, leader, target } = await started(context);
    await cluster.queryValue(leader, FILL);
    // The checkpoint then skips almost a whole segment.
    const end = await cluster.queryValue(leader, "select pg_switch_wal()");
    await waitFor("the replay", HEAL_MS, async () => {
      return (await cluster.queryValue(target, `select pg_last_wal_replay_lsn() >= '${end}'`)) === "true";
    });
    const report = await connect({ host: HOST, port: cluster.node(target).pgPort });
    context.onTestFinished(() => disconnect(report));
    await report.query("begin; select from big limit 1");
    // The standby replays this lock only after max_standby_streaming_delay, which is 30 s.
    await cluster.queryValue(leader, "alter table big add column more integer");
    expect(await switchOver(cluster, target, "10s")).toMatchObject({ leader: target });
  });

  test("does not wait for a third node that is frozen, down or in crash recovery", async (context) => {
    const { cluster, leader, target, third, term } = await started(context);
    const load = await loadOn(cluster);
    const votesFromFiles = async (from: string, to: string, expected: number) => {
      expect(await switchOver(cluster, to)).toMatchObject({ leader: to, term: expected });
      expect(cluster.logEvents(from, "chosen").at(-1)?.data.recruited).toEqual([from, to].sort());
      expect(cluster.logEvents(from, "recruited").find(({ data }) => data.term === expected)?.data).toHaveProperty(
        "replay_lsn",
      );
      await load.expectProgress();
    };
    const thaw = cluster.freezeNode(third);
    await votesFromFiles(leader, target, term + 1).finally(thaw);
    await cluster.untilHealthy();

    await cluster.killNode(third);
    await votesFromFiles(target, leader, term + 2);

    await cluster.queryValue(leader, FILL);
    cluster.start(third);
    const isRecovering = () => cluster.postgresOf(third).length > 1;
    await waitFor("PostgreSQL to start on the third node", HEAL_MS, isRecovering);
    const server = cluster.postgresOf(third);
    for (const entry of server) sendSignal(entry, "SIGSTOP");
    expect(await switchOver(cluster, target)).toMatchObject({ leader: target, term: term + 3 });
    await load.expectProgress();
    for (const entry of server) sendSignal(entry, "SIGCONT");
    await load.stopAndVerify();
    await cluster.untilHealthy();
  });

  test("acknowledges every commit that it does not prevent", {
    ...NEEDS_COMPILER,
    tags: ["gate-tools"],
  }, async (context) => {
    await installModule();
    let { cluster, leader, target } = await started(context, true);
    await cluster.queryValue(leader, "create table t (n integer)");
    let [next, acknowledged] = [0, 0];
    const write = async (port: number, inBlock: boolean) => {
      const client = await connect({ host: HOST, port });
      try {
        for (;;) {
          if (inBlock) await client.query("begin");
          await client.query("insert into t values ($1)", [next++]);
          if (inBlock) await client.query("commit");
          acknowledged++;
        }
      } catch {
        // The switchover has ended the session.
        disconnect(client);
      }
    };
    for (let round = 0; round < 3; round++) {
      const [before, { pgPort }] = [acknowledged, cluster.node(leader)];
      const sessions = Array.from({ length: 12 }, (_, i) => write(pgPort, i % 3 === 0));
      await waitFor("the sessions to write", HEAL_MS, () => acknowledged > before + 100);
      await switchOver(cluster, target);
      await Promise.all(sessions);
      await cluster.untilHealthy();
      expect(await cluster.queryValue(target, "select count(*) from t")).toBe(String(acknowledged));
      [leader, target] = [target, leader];
    }
  });
});
