import { expect, test } from "vitest";
import { waitForSidecarRestart } from "../../../../src/admin_client/restart/reload.js";
import { loadConfig } from "../../../../src/config/load.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf } from "../../cli/statuses.js";

test("a sidecar that awaits adoption counts as restarted as soon as it responds", async () => {
  const { file, serve } = await servedCluster();
  const blocked = { code: "not_adopted", reason: "n1 holds a Postgres", missing: [], next_step: "quorate adopt" };
  const awaitingAdoption = statusOf(
    { leader: null, established: false, ruleset: null, blocked },
    { n1: { postgres: "starting" } },
  );
  await serve("n1", { snapshot: () => JSON.stringify(awaitingAdoption) });
  const read = await loadConfig({ file, env: {}, secrets: "skip" });
  const node = read.kind === "loaded" ? read.config.nodes[0] : undefined;
  if (read.kind !== "loaded" || node === undefined) throw new Error("could not load the test configuration");
  expect(await waitForSidecarRestart(read.config, node, null, awaitingAdoption, () => true)).toMatchObject({
    row: { id: "n1" },
    leader: null,
  });
});
