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

/** The address to which Postgres of this follower connects. */
async function upstreamOf(cluster: TestCluster, id: string): Promise<string | null> {
  return settingOf((await cluster.askPostgres(id, "show primary_conninfo")) ?? "", "hostaddr");
}

test("the name server is away, and the leader's Postgres dies: another node takes writes", async (context) => {
  const { cluster, names, leader } = await founded(context);
  const load = await loadOn(cluster);
  const unblockLookups = await names.blockLookups();
  await names.goAway();
  await load.goesOn();
  await cluster.killPostmaster(leader);
  const failover = cluster.untilLed([leader]).then(() => load.goesOn());
  await within("a failover without a DNS lookup", FAILOVER_MS, failover);
  unblockLookups();
  // The old leader finds the new one too.
  await cluster.healed();
  await names.comeBack();
  await load.settle();
});

test("connections between sidecars end while names are away, and are made again", async (context) => {
  const { cluster, names, leader, term } = await founded(context);
  const [follower = ""] = cluster.others(leader);
  await names.goAway();
  const ended = () => cluster.logs().filter(({ data }) => data.peer === follower && "reason" in data).length;
  const before = ended();
  const frozen = cluster.sidecarOf(follower);
  sendSignal(frozen, "SIGSTOP");
  await waitFor("its connections to be given up", HEAL_MS, () => ended() >= before + 2);
  sendSignal(frozen, "SIGCONT");
  expect(await cluster.healed()).toMatchObject({ leader, term });
});

test("a leader comes back under another address, and its followers stream from there", async (context) => {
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
