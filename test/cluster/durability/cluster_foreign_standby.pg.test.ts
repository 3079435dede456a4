import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { HOST } from "../../../src/local_cluster/plan.js";
import { skipUnless } from "../../support/runner/skip.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { problemsWith, untilHint } from "../harness/hints.js";
import { sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const RECEIVER = join((await clusterBinaries()).binDir, "pg_receivewal");

interface Outsider {
  readonly name: string;
  readonly slot?: string;
}

describe("a standby outside the cluster", skipUnless(existsSync(RECEIVER), "pg_receivewal is not installed"), () => {
  const shared = sharedCluster({}, (nodes) =>
    nodes.map((node) => ({
      ...node,
      keys: {
        postgres: { port: node.pgPort, hba: [`host all all ${HOST}/32 trust`, `host replication dr ${HOST}/32 trust`] },
      },
    })),
  );

  /** Acknowledges WAL like a standby, and exits when its connection ends. */
  async function stream(cluster: TestCluster, leader: string, { name, slot }: Outsider): Promise<ChildProcess> {
    await cluster.queryValue(
      leader,
      "do $$ begin create role dr replication login; exception when duplicate_object then end $$",
    );
    const directory = await mkdtemp(join(cluster.home.dir, "dr-"));
    const conninfo = `host=${HOST} port=${cluster.node(leader).pgPort} user=dr application_name=${name}`;
    const args = ["-d", conninfo, "-D", directory, "--synchronous", "--no-loop", ...(slot ? ["--slot", slot] : [])];
    const child = spawn(RECEIVER, args, { stdio: "ignore" });
    onTestFinished(() => void child.kill("SIGKILL"));
    return child;
  }

  const untilExited = (child: ChildProcess) =>
    waitFor("the end of the connection", HEAL_MS, () => child.exitCode !== null);

  async function untilReported(cluster: TestCluster, leader: string, name: string): Promise<void> {
    await untilHint(cluster, "foreign_standby", leader);
    const isNamed = async () =>
      (await problemsWith(cluster, "foreign_standby")).some(({ text }) => text.includes(name));
    await waitFor(`a report of ${name}`, HEAL_MS, isNamed);
    expect((await quorate(["status", "-c", cluster.home.config])).code).not.toBe(0);
  }

  /** A new term ends the report at once, because the names change. */
  async function switchOver(cluster: TestCluster): Promise<void> {
    expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
    await cluster.untilHealthy();
  }

  test("is terminated and reported whenever it uses a member's name, and is otherwise untouched", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const [first = "", second = ""] = cluster.others(leader);
    const harmless = [
      await stream(cluster, leader, { name: `dr@${term}` }),
      await stream(cluster, leader, { name: first }),
      await stream(cluster, leader, { name: `${first}@${(term ?? 0) - 1}` }),
    ];
    const connections = () =>
      cluster.queryValue(leader, "select count(*) from pg_stat_replication where usename = 'dr'");
    await waitFor("the harmless standbys", HEAL_MS, async () => (await connections()) === "3");

    await cluster.queryValue(leader, "select pg_create_physical_replication_slot('dr', true)");
    const outsiders: readonly Outsider[] = [
      { name: `${first}@${term}` },
      { name: `${second.toUpperCase()}@${term}` },
      { name: `${second}@${term}`, slot: "dr" },
    ];
    for (const outsider of outsiders) {
      await untilExited(await stream(cluster, leader, outsider));
      await untilReported(cluster, leader, outsider.name);
    }
    expect(harmless.map(({ exitCode }) => exitCode)).toEqual([null, null, null]);
    expect(await cluster.status()).toMatchObject({ leader, term });
    await cluster.queryValue(leader, "select pg_drop_replication_slot('dr')");
    await switchOver(cluster);
  });

  test("cannot stand in for a member that is down, even on its slot and during a pause", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const [down = ""] = cluster.others(leader);
    expect((await quorate(["pause", "-c", cluster.home.config])).code).toBe(0);
    await cluster.killNode(down);
    const idleSlot = `select slot_name from pg_replication_slots where slot_name like 'quorate_${down}_%' and not active`;
    await waitFor("an idle slot", HEAL_MS, async () => (await cluster.queryValue(leader, idleSlot)) !== null);
    const outsider = { name: `${down}@${term}`, slot: (await cluster.queryValue(leader, idleSlot)) ?? "" };
    await untilExited(await stream(cluster, leader, outsider));
    await untilReported(cluster, leader, outsider.name);
    cluster.start(down);
    await cluster.untilStatus(`${down} to stream`, ({ nodes }) => nodes.every(({ reachable }) => reachable));
    expect((await quorate(["resume", "-c", cluster.home.config])).code).toBe(0);
    await switchOver(cluster);
  });
});
