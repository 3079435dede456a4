import { expect, onTestFinished, type TestContext, test } from "vitest";
import { sendSignal } from "../../src/local_cluster/proc_files.js";
import { settingOf } from "../../src/postgres/session/conninfo.js";
import { HEAL_MS, type TestCluster } from "./cluster/cluster.js";
import { mayMount, OwnNames } from "./cluster/own_names.js";
import { loadOn, ownCluster } from "./cluster/scenarios.js";
import { waitFor, within } from "./cluster/waiting.js";
import { skipAllIf } from "./requirements.js";

/** Shorter than one blocked DNS lookup. */
const FAILOVER_MS = 60_000;

skipAllIf(!(await mayMount()), "cannot create a mount namespace");

async function founded(context: TestContext) {
  const cluster = await ownCluster(context);
  const names = await OwnNames.give(cluster);
  onTestFinished(() => names.end());
  cluster.startAll();
  const { leader, term } = await cluster.healed();
  return { cluster, names, leader, term };
}

/** Returns the IP address in the follower's primary_conninfo. */
async function upstreamOf(cluster: TestCluster, id: string): Promise<string | null> {
  return settingOf((await cluster.askPostgres(id, "show primary_conninfo")) ?? "", "hostaddr");
}

test("fails over during a DNS outage", async (context) => {
  const { cluster, names, leader } = await founded(context);
  const load = await loadOn(cluster);
  const unblockLookups = await names.blockLookups();
  await names.goAway();
  await load.goesOn();
  await cluster.killPostmaster(leader);
  const failover = cluster.untilLed([leader]).then(() => load.goesOn());
  await within("a failover without a DNS lookup", FAILOVER_MS, failover);
  unblockLookups();
  // The old leader also finds the new leader without DNS.
  await cluster.healed();
  await names.comeBack();
  await load.settle();
});

test("sidecars reconnect to each other during a DNS outage", async (context) => {
  const { cluster, names, leader, term } = await founded(context);
  const [follower = ""] = cluster.others(leader);
  await names.goAway();
  const ended = () => cluster.logs().filter(({ data }) => data.peer === follower && "reason" in data).length;
  const before = ended();
  const frozen = cluster.sidecarOf(follower);
  sendSignal(frozen, "SIGSTOP");
  await waitFor("the connections to the frozen sidecar to time out", HEAL_MS, () => ended() >= before + 2);
  sendSignal(frozen, "SIGCONT");
  expect(await cluster.healed()).toMatchObject({ leader, term });
});

test("followers stream from the new address of a leader whose DNS record changes", async (context) => {
  const { cluster, names, leader, term } = await founded(context);
  const [follower = ""] = cluster.others(leader);
  const load = await loadOn(cluster);
  await names.move(leader, "127.0.0.2");
  expect(await cluster.stopSidecar(leader)).toBe("exit code 0");
  cluster.start(leader);
  await waitFor("the new address", HEAL_MS, async () => (await upstreamOf(cluster, follower)) === "127.0.0.2");
  await load.settle();
  expect(await cluster.healed()).toMatchObject({ leader, term });
});
