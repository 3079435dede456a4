/** The replicated store of cluster-wide settings, through its RPCs. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { ChangeSettingsRequest } from "../../../../src/core/messages/cluster_settings.js";
import { SIDECAR_CALLS, sendAdminRequest } from "../../../../src/grpc/admin_request_client.js";
import type { Call } from "../../../../src/grpc/calls.js";
import { HOST } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { sharedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";

const HBA = ["host all all 127.0.0.0/8 trust", "host all all 10.9.8.0/24 reject"];

async function call<Q, A>(cluster: TestCluster, id: string, rpc: Call<Q, A>, body: Q): Promise<A> {
  const { port, dataDir } = cluster.node(id);
  const to = {
    id,
    host: HOST,
    port,
    dataDir,
    cluster: cluster.plan.cluster,
    deadlineMs: HEAL_MS,
    detectMs: 20_000,
    tls: cluster.adminTls,
  };
  const reply = await sendAdminRequest(to, rpc, body);
  if (!reply.ok) throw new Error(reply.reason);
  return reply.result;
}

function change(
  cluster: TestCluster,
  id: string,
  baseVersion: number,
  work_mem: string,
  confirmWithinMs: number | null = null,
) {
  const document = { settings: { work_mem }, hba: HBA, ident: null };
  const request: ChangeSettingsRequest = {
    kind: "change",
    baseVersion,
    document,
    author: "test",
    reason: "",
    confirmWithinMs,
    dryRun: false,
  };
  return call(cluster, id, SIDECAR_CALLS.changeSettings, request);
}

async function untilApplied(cluster: TestCluster, version: number, work_mem: string): Promise<void> {
  await cluster.untilStatus(`version ${version}`, ({ nodes }) =>
    nodes.every((node) => node.reachable && node.settings_version === version),
  );
  await cluster.untilHealthy();
  for (const id of cluster.ids) expect(await cluster.queryValue(id, "show work_mem")).toBe(work_mem);
}

describe("cluster-wide settings", () => {
  const shared = sharedCluster();

  test("survive a dropped table, a failover and a damaged cache, and stay in effect after leave", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const [follower = ""] = cluster.others(leader);
    expect(await change(cluster, follower, 0, "5MB")).toMatchObject({ code: "not_leader" });
    expect(await change(cluster, leader, 0, "much")).toMatchObject({ code: "settings_invalid", nodes: cluster.ids });
    expect(await change(cluster, leader, 0, "5MB")).toMatchObject({ kind: "decided", version: 1, unreachable: [] });
    await untilApplied(cluster, 1, "5MB");

    expect(await change(cluster, leader, 1, "6MB", 4_000)).toMatchObject({ kind: "decided", version: 2 });
    await waitFor(
      "a follower to apply version 2",
      HEAL_MS,
      async () => (await cluster.queryValue(follower, "show work_mem")) === "6MB",
    );
    await cluster.queryValue(leader, "drop table quorate.settings_history");
    await cluster.killNode(leader);
    const successor = await cluster.untilLeader([leader]);
    await writeFile(join(cluster.node(leader).dataDir, "state", "cluster_settings.json"), "");
    cluster.start(leader);
    await untilApplied(cluster, 3, "5MB");
    expect(cluster.logEvents(leader, "settings_cache_damaged")).toHaveLength(1);
    expect(cluster.logEvents(successor, "settings_restored")).toHaveLength(1);

    expect(await change(cluster, successor, 3, "7MB", 600_000)).toMatchObject({ kind: "decided", version: 4 });
    const confirm = { kind: "confirm", version: 4, author: "test" } as const;
    expect(await call(cluster, successor, SIDECAR_CALLS.changeSettings, confirm)).toMatchObject({ kind: "decided" });
    const { versions } = await call(cluster, successor, SIDECAR_CALLS.readSettings, { limit: 2, upTo: null });
    expect(versions).toMatchObject([
      { version: 4, confirmBy: null },
      { version: 3, author: "quorate" },
    ]);
    await untilApplied(cluster, 4, "7MB");

    expect((await quorate(["pause", "-c", cluster.home.config])).code).toBe(0);
    await cluster.stopSidecar(successor, "SIGINT");
    const left = await quorate(["uninstall", successor, "--yes", "-c", cluster.home.config], HEAL_MS);
    expect(left.code, left.stderr).toBe(0);
    const file = (name: string) => readFile(join(cluster.node(successor).dataDir, "pgdata", name), "utf8");
    expect(await file("pg_hba.conf")).toContain(HBA.join("\n"));
    expect(await file("postgresql.conf")).toContain("work_mem = '7MB'");
  });
});
