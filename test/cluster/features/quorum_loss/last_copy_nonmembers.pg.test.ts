/** The last copy is not a member, so its certificate permits no administrative commands. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { tlsPathsIn } from "../../../../src/features/installation/layout.js";
import { jsonCall, sendAdminRequest } from "../../../../src/grpc/admin_request_client.js";
import { HOST, type NodePlan } from "../../../../src/local_cluster/plan.js";
import { readMaterial } from "../../../../src/platform/tls/material.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { paste, untilAdvised } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { changeMembership } from "../membership/harness/membership_request.js";
import { ADD_ROWS, COUNT, forceRemove, untilRows } from "./harness/last_copy.js";

const WITNESS = "n3";
const KEPT = "n4";
const LOST = ["n1", "n2"];

/** Starts n1, n2, the witness and n4, and writes 100 rows. */
async function start(context: Parameters<typeof dedicatedCluster>[0], keys: NodePlan["keys"] = {}) {
  const created = await TestCluster.create(4, {}, (nodes) =>
    nodes.map((node) =>
      node.id === WITNESS ? { ...node, witness: true } : node.id === KEPT ? { ...node, keys } : node,
    ),
  );
  const cluster = await dedicatedCluster(context, created);
  cluster.startAll();
  await cluster.queryValue(await cluster.leader(), `create table kept (n int); ${ADD_ROWS}`);
  await untilRows(cluster, KEPT, "100");
  return cluster;
}

/** Leaves 100 more rows on the witness alone. */
async function loseMembers(cluster: TestCluster): Promise<void> {
  await cluster.killNode(KEPT);
  const leader = await cluster.untilLeader([KEPT]);
  await cluster.killNodes(LOST.filter((id) => id !== leader));
  await cluster.queryValue(leader, ADD_ROWS);
  await cluster.killNode(leader);
  cluster.losesCommits = true;
}

async function restart(cluster: TestCluster, id: string, entryPoint?: string): Promise<void> {
  await cluster.killNode(id);
  if (entryPoint === undefined) cluster.entryPoints.delete(id);
  else cluster.entryPoints.set(id, entryPoint);
  cluster.start(id);
  const survivors = [WITNESS, KEPT].filter((each) => cluster.sidecarRuns(each));
  await cluster.untilStatus(`${survivors} to respond`, ({ nodes }) =>
    survivors.every((each) => nodes.some((node) => node.id === each && node.reachable)),
  );
}

async function expectAllRows(cluster: TestCluster, args: string): Promise<void> {
  const result = await forceRemove(cluster, `${args} --yes`);
  expect(result, JSON.stringify(result)).toMatchObject({ ok: true, leader: KEPT });
  expect(result.last_copy?.sources).toContainEqual(expect.objectContaining({ name: WITNESS, use: "used" }));
  expect(await cluster.queryValue(KEPT, COUNT)).toBe("200");
}

/** Whether the sidecar of `to` accepts this request with the certificate of `from`. */
async function accepts(cluster: TestCluster, from: string, to: string, request: object): Promise<boolean> {
  const paths = tlsPathsIn(join(cluster.home.dir, "quorate-tls", "nodes", from));
  const read = await readMaterial(paths, { cluster: cluster.plan.cluster, node: from, nowMs: Date.now() });
  if (read.kind === "refused") throw new Error(JSON.stringify(read.problems));
  const target = { ...cluster.node(to), host: HOST, cluster: cluster.plan.cluster, deadlineMs: HEAL_MS };
  return (await sendAdminRequest({ ...target, tls: read.material }, jsonCall("lastCopy"), JSON.stringify(request))).ok;
}

const READ = { kind: "read", segment: 1, offset: 0 };
const PLAN = { kind: "plan", plan: "1", verifies: false, archive_ms: 0 };

test("a command on an observer opens it with the commits that only the witness has", {
  tags: ["gate"],
}, async (context) => {
  const cluster = await start(context, { observer: true });
  cluster.runCommandsOn(KEPT);
  expect(await paste(cluster, `quorate reload ${KEPT} --in-place`)).toMatchObject({ code: 0 });
  await loseMembers(cluster);
  await restart(cluster, KEPT);
  expect(await accepts(cluster, KEPT, WITNESS, PLAN)).toBe(false);
  for (const to of [KEPT, WITNESS]) expect(await accepts(cluster, WITNESS, to, READ)).toBe(false);
  await untilAdvised(cluster, `quorate force-remove --keep ${KEPT}`);
  await expectAllRows(cluster, `--keep ${KEPT}`);
});

test("a removed node can read WAL only once the cluster is lost", async (context) => {
  const cluster = await start(context);
  expect(await changeMembership(cluster, "remove", KEPT)).toMatchObject({ ok: true });
  const leader = await cluster.leader();
  for (const to of [leader, WITNESS])
    await expect.poll(() => accepts(cluster, KEPT, to, READ), { timeout: HEAL_MS }).toBe(false);
  await loseMembers(cluster);
  await restart(cluster, KEPT);
  cluster.runCommandsOn(KEPT);
  await expectAllRows(cluster, `--keep ${KEPT}`);
});
