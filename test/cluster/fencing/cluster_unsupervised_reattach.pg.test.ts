/** A server outlives its sidecar also after a rolled-back change, or while the leader changes. */
import { setTimeout as delay } from "node:timers/promises";
import { expect, test } from "vitest";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { openSession } from "../harness/sessions.js";
import { waitFor } from "../harness/waiting.js";
import { isFailsafeReady } from "./unsupervised.js";

const POLL = { timeout: HEAL_MS, interval: 100 };
/** Longer than the leader's lease. */
const ABSENT_MS = 10_000;

const command = (cluster: TestCluster, ...args: string[]) => quorate([...args, "-c", cluster.home.config]);
const requireAllNodes = (cluster: TestCluster) => command(cluster, "policy", "set", "{at_least: 3}", "--yes");

/** Cancels a change that cannot become durable, because one standby has stopped flushing. */
async function voidChange(cluster: TestCluster, leader: string): Promise<void> {
  const [follower = ""] = cluster.others(leader);
  const logged = (event: string) => waitFor(event, HEAL_MS, async () => cluster.logEvents(leader, event).length > 0);
  const receiver = Number(await cluster.queryValue(follower, "select pid from pg_stat_wal_receiver"));
  process.kill(receiver, "SIGSTOP");
  const change = requireAllNodes(cluster);
  try {
    await logged("change_proposed");
    await command(cluster, "cancel");
    await logged("change_voided");
  } finally {
    process.kill(receiver, "SIGCONT");
  }
  expect((await change).code).not.toBe(0);
  await cluster.untilHealthy();
}

test("a primary outlives its sidecar after a voided change, whose number is not used again", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  await cluster.queryValue(leader, "create table t(i int)");
  await voidChange(cluster, leader);
  const session = await openSession(cluster.node(leader).pgPort, "idle", ["select 1"]);
  await expect.poll(() => isFailsafeReady(cluster, leader), POLL).toBe(true);

  await cluster.killSidecar(leader);
  await delay(ABSENT_MS);
  expect(await cluster.queryValue(leader, "insert into t values (1) returning i")).toBe("1");
  cluster.start(leader);
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  expect(session.closed()).toBe(false);

  expect((await requireAllNodes(cluster)).code).toBe(0);
  expect(cluster.logEvents(leader, "change_done")).toMatchObject([{ data: { subterm: 2 } }]);
});

test("a standby that has received the next timeline through its former leader is reattached", async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  const [successor = "", standby = ""] = cluster.others(leader);
  await expect.poll(() => isFailsafeReady(cluster, standby), POLL).toBe(true);
  const session = await openSession(cluster.node(standby).pgPort, "idle", ["select 1"]);

  await cluster.killSidecar(standby);
  expect((await command(cluster, "switchover", "--to", successor, "--yes")).code).toBe(0);
  await cluster.queryValue(successor, "create table t(i int)");
  await expect.poll(() => cluster.queryValue(standby, "select to_regclass('t')"), POLL).toBe("t");
  cluster.start(standby);
  expect(await cluster.untilHealthy()).toMatchObject({ leader: successor });
  expect(cluster.logEvents(standby, "adopted")).toMatchObject([{ data: { term: Number(term) } }]);
  expect(session.closed()).toBe(false);
});
