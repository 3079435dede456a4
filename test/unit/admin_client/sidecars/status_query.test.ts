import { expect, onTestFinished, test } from "vitest";
import { fetchNodeStatus } from "../../../../src/admin_client/sidecars/status_query.js";
import { loadConfig } from "../../../../src/config/load.js";
import { servedCluster } from "../../cli/served_cluster.js";
import { statusOf } from "../../cli/statuses.js";
import { blackHole } from "../../grpc/black_hole.js";

const DEADLINE_MS = 1_000;

async function servedNode(beforeResponse: () => void = () => undefined) {
  const { file, serve } = await servedCluster();
  const snapshot = () => {
    beforeResponse();
    return JSON.stringify(statusOf());
  };
  await serve("n1", { snapshot });
  const read = await loadConfig({ file, env: {}, secrets: "skip" });
  const node = read.kind === "loaded" ? read.config.nodes[0] : undefined;
  if (read.kind !== "loaded" || node === undefined) throw new Error("could not load the test configuration");
  return { config: read.config, node };
}

test("the time in which the command does not run is not counted against the sidecar", async () => {
  const blockProcess = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1.5 * DEADLINE_MS);
  const { config, node } = await servedNode(blockProcess);
  expect(await fetchNodeStatus(config, node, null, undefined, DEADLINE_MS)).toMatchObject({ status: { leader: "n1" } });
});

test("a sidecar that does not respond still counts as unreachable", async () => {
  const { config, node } = await servedNode();
  const proxy = await blackHole(node.port);
  onTestFinished(() => proxy.close());
  proxy.dropTraffic();
  const response = await fetchNodeStatus(config, { ...node, port: proxy.port }, null, undefined, DEADLINE_MS);
  expect(response).toMatchObject({ status: null, refused: false });
});
