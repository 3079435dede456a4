import { expect, onTestFinished, type TestContext, test } from "vitest";
import type { LocalStatusNode } from "../../../src/local_cluster/cluster_status.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { conninfoValue } from "../../../src/postgres/session/conninfo.js";
import { skipUnless } from "../../support/runner/skip.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { canCreateMountNamespace, PrivateDns } from "../harness/private_dns.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";
import { waitFor, within } from "../harness/waiting.js";

/** Shorter than one blocked DNS lookup. */
const FAILOVER_MS = 60_000;

const NEEDS_NAMESPACE = skipUnless(await canCreateMountNamespace(), "cannot create a mount namespace");

async function bootstrapWithDns(context: TestContext) {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, DEFAULT_TIMINGS));
  const dns = await PrivateDns.create(cluster);
  onTestFinished(() => dns.end());
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  return { cluster, dns, leader, term };
}

/** Returns the IP address in the follower's primary_conninfo. */
async function upstreamOf(cluster: TestCluster, id: string): Promise<string | null> {
  return conninfoValue((await cluster.queryValue(id, "show primary_conninfo")) ?? "", "hostaddr");
}

test("fails over during a DNS outage", NEEDS_NAMESPACE, async (context) => {
  const { cluster, dns, leader, term } = await bootstrapWithDns(context);
  const load = await loadOn(cluster);
  const unblockLookups = await dns.blockLookups();
  await dns.breakResolution();
  await load.expectProgress();
  await cluster.killPostmaster(leader);
  const failover = cluster.untilLeaderAfter(term).then(() => load.expectProgress());
  await within("a failover without a DNS lookup", FAILOVER_MS, failover);
  unblockLookups();
  // All nodes, including the crashed one, find the leader without DNS.
  await cluster.untilHealthy();
  await dns.restoreResolution();
  await load.stopAndVerify();
});

test("sidecars reconnect to each other during a DNS outage", NEEDS_NAMESPACE, async (context) => {
  const { cluster, dns, leader, term } = await bootstrapWithDns(context);
  const [follower = ""] = cluster.others(leader);
  await dns.breakResolution();
  const countDisconnects = () => cluster.logs().filter(({ data }) => data.peer === follower && "reason" in data).length;
  const before = countDisconnects();
  const frozen = cluster.sidecarOf(follower);
  sendSignal(frozen, "SIGSTOP");
  await waitFor("the connections to the frozen sidecar to time out", HEAL_MS, () => countDisconnects() >= before + 2);
  sendSignal(frozen, "SIGCONT");
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
});

test("followers stream from the new address of a leader whose DNS record changes", NEEDS_NAMESPACE, async (context) => {
  const { cluster, dns, leader, term } = await bootstrapWithDns(context);
  const [follower = ""] = cluster.others(leader);
  const load = await loadOn(cluster);
  await dns.setAddress(leader, "127.0.0.2");
  expect(await cluster.stopSidecar(leader)).toBe("exit code 0");
  cluster.start(leader);
  await waitFor("the new address", HEAL_MS, async () => (await upstreamOf(cluster, follower)) === "127.0.0.2");
  await load.stopAndVerify();
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
});

test("restarts, fails over and runs commands while the first DNS server is down", {
  ...NEEDS_NAMESPACE,
  timeout: 360_000,
}, async (context) => {
  const { cluster, dns } = await bootstrapWithDns(context);
  const load = await loadOn(cluster);
  await dns.loseFirstServer();
  await cluster.killNodes(cluster.ids);
  cluster.startAll();
  const { leader, term } = await cluster.untilHealthy();
  await load.expectProgress();

  await cluster.killNode(leader);
  await cluster.untilLeaderAfter(term);
  await load.expectProgress();
  cluster.start(leader);
  await cluster.untilHealthy();

  const { stdout, stderr } = await dns.command(leader, "status", "-o", "json");
  expect(stderr).toBe("");
  expect(JSON.parse(stdout).warnings).toContainEqual(expect.stringContaining("n1.db.example"));
  await dns.command(leader, "switchover", "--to", leader);
  expect(await cluster.untilHealthy()).toMatchObject({ leader });

  const isSlow = ({ troubles }: LocalStatusNode) => troubles?.some(({ code }) => code === "dns_slow");
  await cluster.untilStatus("the warning", ({ nodes }) => nodes.every(isSlow));
  await dns.restoreResolution();
  await load.stopAndVerify();
  await cluster.untilStatus("the end of the warning", ({ nodes }) => !nodes.some(isSlow));
});
