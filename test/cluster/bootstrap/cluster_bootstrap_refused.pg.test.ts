import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { parseDocument } from "yaml";
import { EXIT } from "../../../src/admin_client/errors.js";
import { PASSWORD_FILE } from "../../../src/local_cluster/plan.js";
import { TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";

/** Long enough for more than five attempts. */
const RETRY_WINDOW_MS = 15_000;

test("reports an extension that rejects the first record without new terms, and bootstraps after the fix", async (context) => {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(2, { ...DEFAULT_TIMINGS, password: "in a file" }),
  );
  await cluster.configure({ shared_preload_libraries: "passwordcheck" });
  const writePassword = (text: string) =>
    writeFile(join(cluster.home.dir, PASSWORD_FILE), `${text}\n`, { mode: 0o600 });
  // passwordcheck rejects a password that equals the role name.
  await writePassword("postgres");
  cluster.startAll();
  const refused = await cluster.untilStatus("the cause to be reported", ({ nodes }) =>
    nodes.some(({ why_not }) => why_not?.includes("passwordcheck")),
  );
  await sleep(RETRY_WINDOW_MS);
  const later = await cluster.untilStatus("the cause to still be reported", ({ nodes }) =>
    nodes.some(({ why_not }) => why_not?.includes("postgres.settings")),
  );
  expect(later.term).toBe(refused.term);
  expect(cluster.ids.flatMap((id) => cluster.logEvents(id, "postgres_failed"))).toHaveLength(1);
  for (const id of cluster.ids) await cluster.stopSidecar(id, "SIGINT");
  await writePassword("another one");
  cluster.startAll();
  await cluster.untilStatus("an established leader", ({ established }) => established);
});

test("a new node does not start without bash, or with two spellings of a zone", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(2));
  const refusal = (word: string) => ({ code: EXIT.failed, stderr: expect.stringContaining(word) });
  vi.stubEnv("PATH", cluster.home.dir);
  expect(await cluster.run("n1").finally(() => vi.unstubAllEnvs())).toMatchObject(refusal("bash"));

  const config = parseDocument(await readFile(cluster.home.config, "utf8"));
  config.setIn(["nodes", "n1", "labels"], { zone: "eu-1a" });
  config.setIn(["nodes", "n2", "labels"], { zone: "EU-1a" });
  await writeFile(cluster.home.config, config.toString());
  expect(await cluster.run("n1")).toMatchObject(refusal("EU-1a"));

  config.setIn(["nodes", "n2", "labels"], { zone: "eu-1b" });
  await writeFile(cluster.home.config, config.toString());
  cluster.startAll();
  await cluster.untilHealthy();
});
