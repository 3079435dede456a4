import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { LOW_MEMORY_SETTINGS } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { diverge } from "../harness/diverge.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const LOGGING = { logging_collector: "on", log_destination: "csvlog", log_file_mode: "0640", lc_messages: "POSIX" };

describe("the logging collector with csvlog only", () => {
  beforeAll(() => {
    vi.stubEnv("QUORATE_FORWARD_POSTGRES_LOG", "on");
    vi.stubEnv("QUORATE_REWIND_FROM_MB", "0");
  });
  afterAll(() => void vi.unstubAllEnvs());
  const shared = sharedCluster({ settings: { ...LOW_MEMORY_SETTINGS, ...LOGGING } });

  const write = (cluster: TestCluster, id: string, text: string) =>
    cluster.queryValue(id, `do $$ begin raise log '${text}'; end $$`);
  const forwarded = (cluster: TestCluster, id: string, text: string) =>
    cluster.logEvents(id, "postgres_log").filter((entry) => JSON.stringify(entry).includes(text));

  async function expectForwarded(cluster: TestCluster, id: string, text: string): Promise<void> {
    await write(cluster, id, text);
    await waitFor(`"${text}" to be forwarded`, HEAL_MS, () => forwarded(cluster, id, text).length > 0);
  }

  async function filesOf(cluster: TestCluster, id: string): Promise<string> {
    const directory = join(cluster.node(id).dataDir, "pgdata", "log");
    const names = await readdir(directory);
    return (await Promise.all(names.map((name) => readFile(join(directory, name), "utf8")))).join("");
  }

  test("is forwarded across a rotation and a failover, and is not written twice", async () => {
    const cluster = shared();
    const leader = await cluster.leader();
    await expectForwarded(cluster, leader, "before_rotation");
    const current = () => cluster.queryValue(leader, "select pg_current_logfile('csvlog')");
    const first = await current();
    await waitFor("a rotation", HEAL_MS, async () => {
      await cluster.queryValue(leader, "select pg_rotate_logfile()");
      return (await current()) !== first;
    });
    await expectForwarded(cluster, leader, "after_rotation");
    await cluster.crashLeader(leader);
    await cluster.untilHealthy();
    await expectForwarded(cluster, leader, "after_restart");
    expect(forwarded(cluster, leader, "before_rotation")).toHaveLength(1);
    const own = await readFile(join(cluster.node(leader).dataDir, "state", "postgres", "postgres.log"), "utf8");
    expect(own).not.toContain("before_rotation");
    // The followers were cloned from a node that had logged its promotion.
    const promoted = cluster.logs().flatMap(({ mark, node }) => (mark === "promoted" ? [node] : []));
    for (const id of cluster.ids)
      expect((await filesOf(cluster, id)).includes("selected new timeline"), id).toBe(promoted.includes(id));
  });

  test("a reload changes log_destination, and turning the collector off is pending a restart", async () => {
    const cluster = shared();
    const [id = ""] = cluster.others(await cluster.leader());
    const postmaster = cluster.postgresOf(id)[0]?.pid;
    const reload = async (settings: Record<string, string>) => {
      await cluster.configure(settings);
      await cluster.stopSidecar(id);
      cluster.start(id);
      await cluster.untilHealthy();
    };
    await reload({ log_destination: "jsonlog", logging_collector: "off" });
    const { nodes } = await cluster.untilStatus("a pending restart", (status) =>
      status.nodes.some(({ pending_restart }) => (pending_restart?.length ?? 0) > 0),
    );
    expect(nodes.flatMap(({ pending_restart }) => pending_restart ?? [])).toEqual([
      { name: "logging_collector", from: "on", to: "off" },
    ]);
    await expectForwarded(cluster, id, "as_json");
    expect(JSON.stringify(forwarded(cluster, id, "as_json"))).toContain("error_severity");
    await reload({});
    expect(cluster.postgresOf(id)[0]?.pid).toBe(postmaster);
  });

  test("config check rejects a log_directory that PostgreSQL cannot create", async () => {
    const cluster = shared();
    const check = () => quorate(["config", "check", "-c", cluster.home.config, "--node", "n1"]);
    await cluster.configure({ log_directory: "missing/log" });
    const refused = await check();
    expect([refused.code === 0, refused.stdout + refused.stderr]).toEqual([
      false,
      expect.stringMatching(/log_directory.*missing\/log/),
    ]);
    await cluster.configure({ log_directory: "other_log" });
    expect((await check()).code).toBe(0);
    expect(await readdir(join(cluster.node("n1").dataDir, "pgdata"))).not.toContain("other_log");
    await cluster.configure({});
  });

  test("a rewound node keeps its own log files and gets none of the leader's", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    await expectForwarded(cluster, await cluster.leader(), "old_leader");
    const victim = await diverge(cluster, load);
    await write(cluster, await cluster.untilLeader([victim]), "new_leader");
    cluster.start(victim);
    await load.stopAndVerify();
    expect(cluster.logEvents(victim, "rewound")).not.toEqual([]);
    const text = await filesOf(cluster, victim);
    expect([text.includes("old_leader"), text.includes("new_leader")]).toEqual([true, false]);
  });
});
