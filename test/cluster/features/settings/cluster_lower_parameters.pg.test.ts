import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { RestartAllJson } from "../../../../src/json_output/operation_schemas.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import {
  type ControlData,
  type ControlState,
  readControlData,
} from "../../../../src/postgres/data_directory/control_data.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { loadOn, sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";

type Settings = Readonly<Record<string, string>>;

const SHUT_DOWN: ControlState = "shut down";
const isShutDown = ({ state }: ControlData) => state === SHUT_DOWN;

describe("lowering max_connections and related parameters", () => {
  const initial = { max_connections: "200", max_locks_per_transaction: "128", max_prepared_transactions: "5" };
  const shared = sharedCluster({ settings: initial });
  /** The cluster is replaced after a failed test, and then has the initial settings again. */
  const configured = new Map<TestCluster, Settings>();

  /** Loads the settings on every node while PostgreSQL keeps running, and returns the leader. */
  async function configure(cluster: TestCluster, settings: Settings): Promise<string> {
    const all = { ...configured.get(cluster), ...settings };
    configured.set(cluster, all);
    await cluster.configure(all);
    const leader = await cluster.leader();
    for (const id of [...cluster.others(leader), leader]) {
      await cluster.stopSidecar(id);
      cluster.start(id);
      await cluster.untilHealthy();
    }
    await cluster.untilStatus("the leader to report a pending restart", ({ nodes }) =>
      nodes.some(({ id, pending_restart }) => id === leader && pending_restart?.length),
    );
    return leader;
  }

  const restart = (cluster: TestCluster, ...args: string[]) =>
    quorate(["restart", ...args, "--pending", "-c", cluster.home.config, "-o", "json"]);

  async function restartAll(cluster: TestCluster): Promise<RestartAllJson> {
    const { code, stdout, stderr } = await restart(cluster, "--all");
    expect(code, stderr).toBe(0);
    for (const id of cluster.ids)
      for (const [name, value] of Object.entries(configured.get(cluster) ?? {}))
        expect(await cluster.queryValue(id, `show ${name}`), `${name} on ${id}`).toBe(value);
    return JSON.parse(stdout) as RestartAllJson;
  }

  const copies = (cluster: TestCluster) =>
    cluster.logs().filter(({ mark }) => mark === "cloning" || mark === "rewinding").length;

  test("lowers two and raises one under load, in the same term", async () => {
    const cluster = shared();
    const copiesBefore = copies(cluster);
    const leader = await configure(cluster, {
      max_connections: "150",
      max_locks_per_transaction: "64",
      max_worker_processes: "12",
    });
    const { term } = await cluster.untilHealthy();
    await cluster.queryValue(leader, "create unlogged table kept as select 1 as n");
    const load = await loadOn(cluster);
    const { nodes } = await restartAll(cluster);
    const followers = cluster.others(leader);
    expect(nodes.map(({ node }) => node)).toEqual([...followers, leader, ...followers]);
    await load.stopAndVerify();
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
    expect(await cluster.queryValue(leader, "select n from kept")).toBe("1");
    await cluster.queryValue(leader, "drop table kept");
    expect(copies(cluster)).toBe(copiesBefore);
  });

  test("refuses while prepared transactions exceed the limit, and a crashed standby still replays them", async () => {
    const cluster = shared();
    const leader = await configure(cluster, { max_prepared_transactions: "0" });
    const [crashed = ""] = cluster.others(leader);
    const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    await client.query("begin; create table prepared (); prepare transaction 'p'").finally(() => disconnect(client));
    const pid = cluster.postgresOf(leader)[0]?.pid;
    const refused = await restart(cluster, "--all");
    expect([refused.code, JSON.parse(refused.stdout)]).toMatchObject([4, { refusal: { code: "would_not_start" } }]);
    expect(cluster.postgresOf(leader)[0]?.pid).toBe(pid);
    await cluster.queryValue(leader, "commit prepared 'p'");

    expect((await restart(cluster, leader)).code).toBe(0);
    await untilControl(cluster, crashed, ({ primarySettings }) => primarySettings.max_prepared_transactions === 0);
    await cluster.killNode(crashed);
    cluster.start(crashed);
    await cluster.untilHealthy();
    expect(await cluster.queryValue(crashed, "show max_prepared_transactions")).toBe("5");
    await restartAll(cluster);
  });

  test.for([
    ["the primary has shut down", 140, isShutDown],
    ["the primary has started", 130, (control: ControlData) => control.primarySettings.max_connections === 130],
  ] as const)("survives a power failure when %s", async ([, connections, isReached]) => {
    const cluster = shared();
    const copiesBefore = copies(cluster);
    const leader = await configure(cluster, { max_connections: String(connections) });
    const load = await loadOn(cluster);
    const { pid } = cluster.sidecarOf(leader);
    const interrupted = restart(cluster, leader);
    await untilControl(cluster, leader, isReached);
    // Finding all processes takes longer than the rest of the restart.
    process.kill(pid, "SIGSTOP");
    await cluster.killNodes([leader, ...cluster.others(leader)]);
    await interrupted;
    cluster.startAll();
    await cluster.untilHealthy();
    await restartAll(cluster);
    await load.stopAndVerify();
    expect(copies(cluster)).toBe(copiesBefore);
  });

  test("fails over if the leader's host crashes during its restart", async () => {
    const cluster = shared();
    const leader = await configure(cluster, { max_connections: "120" });
    const load = await loadOn(cluster);
    const { pid } = cluster.sidecarOf(leader);
    const interrupted = restart(cluster, leader);
    await untilControl(cluster, leader, isShutDown);
    process.kill(pid, "SIGSTOP");
    await cluster.killNode(leader);
    await interrupted;
    await cluster.untilLeader([leader]);
    await load.expectProgress();
    cluster.start(leader);
    await cluster.untilHealthy();
    await restartAll(cluster);
    await load.stopAndVerify();
  });

  test("restarts the standbys by themselves if a node with the old value becomes primary", async () => {
    const cluster = shared();
    const copiesBefore = copies(cluster);
    const leader = await configure(cluster, { max_connections: "60" });
    const [lowered = "", successor = ""] = cluster.others(leader);
    const old = await cluster.queryValue(leader, "show max_connections");
    const load = await loadOn(cluster);
    expect((await restart(cluster, leader)).code).toBe(0);
    await cluster.untilStatus("the followers to report a pending restart", ({ nodes }) =>
      nodes.every(({ id, pending_restart }) => id === leader || pending_restart?.length),
    );
    expect((await restart(cluster, lowered)).code).toBe(0);
    const switched = await quorate(["switchover", "--to", successor, "-c", cluster.home.config]);
    expect(switched.code, switched.stderr).toBe(0);
    for (const id of [leader, lowered]) {
      const isRaised = async () => (await cluster.queryValue(id, "show max_connections").catch(() => null)) === old;
      await waitFor(`${id} to run with the old value`, HEAL_MS, isRaised);
    }
    await cluster.untilHealthy();
    await restartAll(cluster);
    await load.stopAndVerify();
    expect(copies(cluster)).toBe(copiesBefore);
  });

  // Last, because the cluster ignores its file from here on.
  test("config set refuses a value that is too low for PostgreSQL, and applies another with --restart", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const set = (value: number) =>
      quorate(["config", "set", `max_connections=${value}`, "--yes", "--restart", "-c", cluster.home.config]);
    expect((await set(3)).code).toBe(78);
    const { code, stderr } = await set(50);
    expect(code, stderr).toBe(0);
    for (const id of cluster.ids) expect(await cluster.queryValue(id, "show max_connections"), id).toBe("50");
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  });
});

function untilControl(cluster: TestCluster, id: string, isReached: (control: ControlData) => boolean): Promise<void> {
  const dataDir = join(cluster.node(id).dataDir, "pgdata");
  return waitFor(`pg_control of ${id} to change`, HEAL_MS, async () => isReached(await readControlData(dataDir)), 2);
}
