import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import type { LocalStatus } from "../../../src/local_cluster/cluster_status.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { plainStandbyNames, writePolicy, zonesOf } from "../harness/policy_config.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";

/** Longer than a leader needs to choose another synchronous_standby_names. */
const BLOCKED_WAIT_MS = 10_000;

test("a three-zone policy tolerates losing one of two nodes in a zone, and blocks if a zone has none", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(4));
  const nodes = zonesOf("abbc");
  await writePolicy(cluster, { zones: 3 }, { ...nodes, n1: { ...nodes.n1, priority: 9 } });
  cluster.startAll();
  expect((await cluster.untilHealthy()).leader).toBe("n1");
  // No `ANY k` expresses "n4 and one of n2 and n3". The leader lists one of the two, and switches to the other if that
  // one fails.
  const requiresStandby =
    (id: string) =>
    ({ enforced }: LocalStatus) =>
      enforced?.exact === false && plainStandbyNames(enforced.names) === `ANY 2 ${id} n4`;
  const load = await loadOn(cluster);
  const needed = plainStandbyNames((await cluster.status())?.enforced?.names).includes("n2") ? "n2" : "n3";
  const other = needed === "n2" ? "n3" : "n2";

  const frozen = cluster.processesOf(needed);
  for (const entry of frozen) sendSignal(entry, "SIGSTOP");
  await load.expectProgress();
  await cluster.untilStatus(`a setting without the frozen ${needed}`, requiresStandby(other));
  for (const entry of frozen) sendSignal(entry, "SIGCONT");
  await cluster.untilStatus(`${needed} to be reachable again`, ({ nodes: all }) => all.every((node) => node.reachable));
  await cluster.killNode(other);
  await load.expectProgress();
  await cluster.untilStatus(`a setting without the dead ${other}`, requiresStandby(needed));

  // The last node of zone b is down, so PostgreSQL acknowledges no commit.
  await cluster.killNode(needed);
  const client = await connect({ host: HOST, port: cluster.node("n1").pgPort }, LONG_CONNECT_TIMEOUT_MS);
  let outcome = "";
  const write = { text: "create table public.blocked_commit ()", query_timeout: 2 * HEAL_MS };
  const commit = client.query(write).then(
    () => {
      outcome = "returned";
    },
    (error: unknown) => {
      outcome = String(error);
    },
  );
  await sleep(BLOCKED_WAIT_MS);
  expect(outcome).toBe("");
  const blocked = await cluster.untilStatus("the blocker to be reported", (status) => status.blocked !== null);
  expect(blocked.blocked?.missing).toEqual(expect.arrayContaining(["n2", "n3"]));

  cluster.start(needed);
  await commit;
  expect(outcome).toBe("returned");
  disconnect(client);
  cluster.start(other);
  await load.stopAndVerify();
});
