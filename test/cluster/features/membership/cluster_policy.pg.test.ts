import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseDocument } from "yaml";
import { policyShape } from "../../../../src/json_output/membership.js";
import { TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { plainStandbyNames, zonesOf } from "../../harness/policy_config.js";
import { dedicatedCluster, loadOn } from "../../harness/scenarios.js";

test("quorate policy changes to a two-zone policy and back while clients write", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(4, { detect: "5s" }));
  cluster.startAll();
  expect((await cluster.untilHealthy()).leader).toBe("n1");
  const load = await loadOn(cluster);

  const file = await writeZonedConfig(cluster);
  expect(await runPolicyCommand("check", file)).toMatchObject({ code: 0, ok: true, dry_run: true, number: null });
  const before = load.ledger.get("acked").length;
  const zones = await runPolicyCommand("set", file);
  expect(zones).toMatchObject({ code: 0, ok: true, plan: { after: { copies: 2, setting: { exact: true } } } });
  expect(load.ledger.get("acked").length).toBeGreaterThan(before);
  const { enforced, ruleset } = await cluster.untilHealthy();
  expect(plainStandbyNames(enforced?.names)).toBe("ANY 1 n3 n4");
  expect(ruleset).toMatchObject({ decided: true, policy: { spread: "zone", at_least: 2 } });

  await load.expectProgress();

  expect(await runPolicyCommand("set", "at_least:2", "-c", file)).toMatchObject({ code: 0, ok: true });
  const back = await cluster.untilHealthy();
  expect(plainStandbyNames(back.enforced?.names)).toMatch(/^ANY 1 n\d n\d n\d$/);
  await load.stopAndVerify();
});

/** Writes the configuration as an administrator edits it before the change. The running sidecars have not read it. */
async function writeZonedConfig(cluster: TestCluster): Promise<string> {
  const document = parseDocument(await readFile(cluster.home.config, "utf8"));
  document.set("policy", { zones: 2 });
  for (const [id, { labels }] of Object.entries(zonesOf("aabb"))) document.setIn(["nodes", id, "labels"], labels);
  const file = join(cluster.home.dir, "zones.yaml");
  await writeFile(file, document.toString());
  return file;
}

async function runPolicyCommand(...args: string[]) {
  const { code, stdout, stderr } = await quorate(["policy", ...args, "-o", "json"]);
  if (stdout === "") throw new Error(`quorate policy ${args.join(" ")} exited with code ${code}: ${stderr}`);
  return { code, ...policyShape.parse(JSON.parse(stdout)) };
}
