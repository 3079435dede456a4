/**
 * A sidecar must start within the default suspension limit. A priority counts only within a host, so the sidecars of
 * other clusters must not compete with it.
 */
import { test } from "vitest";
import { sharedCluster } from "../harness/scenarios.js";
import { DEFAULT_TIMINGS } from "../harness/timings.js";
import { openTransactions, untilSuspended } from "./suspension.js";

const shared = sharedCluster(DEFAULT_TIMINGS);

test("a new sidecar takes over a suspended primary", { tags: ["gate"] }, async () => {
  const cluster = shared();
  const { leader, expectKept } = await openTransactions(cluster);
  await cluster.killSidecarAndFailsafe(leader);
  await untilSuspended(cluster, leader);
  cluster.start(leader);
  await expectKept();
});
