/** @module-tag gate */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fetchStatus } from "../../../src/grpc/admin_client.js";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { configText } from "../../../src/local_cluster/plan.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

/** Compares terms, not leaders: a leader that lost its postmaster may recover in time to be reelected. */
async function untilHealthy(cluster: TestCluster, afterTerm = 0): Promise<StatusJson & { readonly leader: string }> {
  return waitForValue("`quorate status` to exit with code 0", HEAL_MS, async () => {
    const { code, stdout } = await quorate(["status", "-c", cluster.home.config, "-o", "json"]);
    if (code !== 0) return null;
    const status = JSON.parse(stdout) as StatusJson;
    const { leader, term } = status;
    return leader === null || (term ?? 0) <= afterTerm ? null : { ...status, leader };
  });
}

test("a cluster with mTLS fails over, renews certificates online and rejects a peer without a certificate", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { tls: false }));
  // Here `quorate tls init` creates the certificates, and the commands use the administrator's.
  await writeFile(cluster.home.config, configText({ ...cluster.plan, tls: true }));
  const init = (...args: string[]) => quorate(["tls", "init", "-c", cluster.home.config, ...args]);

  // Without certificates no sidecar starts, and the error names the file and the command.
  const [first = ""] = cluster.ids;
  const refused = await cluster.run(first);
  expect(refused.code).toBe(78);
  expect(refused.stderr).toMatch(/tls\.cert.*tls\.crt.*quorate tls init/);

  expect((await init()).code).toBe(0);
  cluster.startAll();
  const { leader, term } = await untilHealthy(cluster);

  const { port } = cluster.node(leader);
  const request = { node: leader, host: "127.0.0.1", port, cluster: cluster.plan.cluster, deadlineMs: 3_000 };
  expect(await fetchStatus({ ...request, tls: null })).toMatchObject({ ok: false });

  const [renewed = ""] = cluster.others(leader);
  expect((await init("--renew", "--node", renewed, "--days", "20")).code).toBe(0);
  await cluster.killPostmaster(leader);
  const after = await untilHealthy(cluster, term ?? 0);
  cluster.expectOneLeaderPerTerm();
  await waitFor(
    "the renewed certificate to be loaded",
    HEAL_MS,
    () => cluster.logEvents(renewed, "tls_reloaded").length === 1,
  );
  const { warnings } = await untilHealthy(cluster);
  expect(warnings).toContainEqual(expect.stringMatching(new RegExp(`${renewed}.* (19|20) `)));

  // All nodes have the passwords that the bootstrap node generated.
  const passwords = cluster.ids.map((id) =>
    readFile(join(cluster.node(id).dataDir, "state", "credentials.json"), "utf8"),
  );
  expect(new Set(await Promise.all(passwords)).size).toBe(1);
  expect(cluster.logs().filter(({ mark }) => mark === "untrusted")).toEqual([]);
  expect(after.warnings?.length ?? 0).toBeLessThanOrEqual(1);

  // `quorate uninstall` notifies the other sidecars with the certificate of the stopped node.
  const run = (...args: string[]) => quorate([...args, "-c", cluster.home.config], HEAL_MS);
  expect(await run("pause")).toMatchObject({ code: 0 });
  await cluster.stopSidecar(after.leader, "SIGINT");
  const uninstalled = await run("uninstall", after.leader, "--yes");
  expect(uninstalled.code, uninstalled.stderr).toBe(0);
  const resumed = await run("resume");
  expect([resumed.code, errorCode(resumed)]).toEqual([4, "uninstalled"]);
});
