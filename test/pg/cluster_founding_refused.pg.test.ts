import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { PASSWORD_FILE } from "../../src/local_cluster/plan.js";
import { TestCluster } from "./cluster/cluster.js";
import { ownCluster } from "./cluster/scenarios.js";

/** More than five tries take. */
const TRIES_MS = 15_000;

test("a cluster whose first record an extension refuses says so in one term, and is founded once that is mended", async (context) => {
  const cluster = await ownCluster(context, await TestCluster.create(2, { password: "in a file" }));
  await cluster.configure({ shared_preload_libraries: "passwordcheck" });
  const password = (text: string) => writeFile(join(cluster.home.dir, PASSWORD_FILE), `${text}\n`, { mode: 0o600 });
  // This extension of Postgres refuses a password that is the role's name.
  await password("postgres");
  cluster.startAll();
  const refused = await cluster.untilStatus("the cause to be said", ({ nodes }) =>
    nodes.some(({ why_not }) => why_not?.includes("passwordcheck")),
  );
  await sleep(TRIES_MS);
  const later = await cluster.untilStatus("the same", ({ nodes }) =>
    nodes.some(({ why_not }) => why_not?.includes("postgres.settings")),
  );
  expect(later.term).toBe(refused.term);
  expect(cluster.ids.flatMap((id) => cluster.marks(id, "postgres_failed"))).toHaveLength(1);
  for (const id of cluster.ids) await cluster.stopSidecar(id, "SIGINT");
  await password("another one");
  cluster.startAll();
  await cluster.untilStatus("a leader that clients can write to", ({ established }) => established);
});
