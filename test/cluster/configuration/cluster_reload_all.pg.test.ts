import { appendFile, copyFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type ReloadAllJson, reloadAllShape } from "../../../src/json_output/operation_schemas.js";
import { descriptorsOf } from "../../support/descriptors.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const COMMAND_TIMEOUT_MS = 240_000;

const shared = sharedCluster();

/** Runs the command with a separate configuration file, like the valid copy on an administrator's machine. */
async function reloadAll(cluster: TestCluster, file: string): Promise<{ code: number | null; json: ReloadAllJson }> {
  const { code, stdout, stderr } = await quorate(["reload", "--all", "-c", file, "-o", "json"], COMMAND_TIMEOUT_MS);
  expect(stdout, `${stderr}\n${cluster.logTail()}`).toContain("quorate.reload_all/1");
  return { code, json: reloadAllShape.parse(JSON.parse(stdout)) };
}

test("reload --all causes no election, client error or restart, and an invalid file changes nothing", async () => {
  const cluster = shared();
  const { leader, term } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  // Initially the clients search for the leader and the followers refuse them. Do not count those errors.
  await load.expectProgress();
  const countErrors = () => load.ledger.get("refused").length + load.ledger.get("unknown").length;
  const [errorsBefore, before] = [countErrors(), postmasters(cluster)];
  const adminConfig = join(cluster.home.dir, "administrator.yaml");
  await copyFile(cluster.home.config, adminConfig);

  await cluster.configure({ work_mem: "6MB", max_connections: "120" });
  const { code, json } = await reloadAll(cluster, adminConfig);
  expect([code, json.ok, json.nodes.at(-1)?.node], JSON.stringify(json)).toEqual([0, true, leader]);
  for (const { node, changed, pending, postgres_restarted } of json.nodes) {
    expect(changed).toEqual([{ path: "postgres.settings.work_mem", from: null, to: '"6MB"' }]);
    expect([pending, postgres_restarted]).toEqual([[{ name: "max_connections", from: "100", to: "120" }], false]);
    expect(await cluster.queryValue(node, "show work_mem")).toBe("6MB");
  }

  const validConfig = await readFile(cluster.home.config, "utf8");
  await appendFile(cluster.home.config, "\npolicy_: 2\n");
  const refused = await reloadAll(cluster, adminConfig);
  expect([refused.code, refused.json.nodes.map(({ refusal }) => refusal?.code)]).toEqual([
    4,
    cluster.ids.map(() => "configuration_refused"),
  ]);
  expect(refused.json.nodes[0]?.refusal?.reason).toContain("policy_");
  await writeFile(cluster.home.config, validConfig);

  // The administrator's copy still has the old settings, so a reload without changes is not a success.
  const again = await reloadAll(cluster, adminConfig);
  expect([again.code, again.json.nodes.map(({ changed, file_differs }) => [changed, file_differs])]).toEqual([
    1,
    cluster.ids.map(() => [[], true]),
  ]);
  await load.stopAndVerify();
  const after = await cluster.untilHealthy();
  expect([after.leader, after.term, postmasters(cluster), countErrors()]).toEqual([leader, term, before, errorsBefore]);
  // The descriptors of the replaced sidecars were closed.
  const stateDir = join(cluster.node(leader).dataDir, "state");
  await waitFor(
    "at most two descriptors",
    HEAL_MS,
    async () => (await descriptorsOf(cluster.sidecarOf(leader).pid, stateDir)) <= 2,
  );
});

function postmasters(cluster: TestCluster) {
  return cluster.ids.map((id) => cluster.postgresOf(id)[0]?.pid);
}
