import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import * as localUser from "../../../src/grpc/local_user.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../support/temp_dir.js";
import { closeAll, createPeer, type TestPeerOptions } from "../grpc/test_peers.js";

/** Writes a configuration of three nodes on loopback. The test calls `serve` for each node that should respond. */
export async function servedCluster() {
  const ports = await freePorts(3);
  const rootDir = await tempDir();
  const nodes = ports.map(
    (port, i) =>
      `  n${i + 1}: { host: 127.0.0.1, port: ${port}, data_dir: ${rootDir}/n${i + 1}, postgres: { port: ${50 + i} } }`,
  );
  const file = join(rootDir, "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("\n")}\npolicy: majority\n`);
  onTestFinished(closeAll);
  const portOf = (id: string) => ports[Number(id.slice(1)) - 1] ?? 0;
  const serve = (
    id: string,
    handlers: Pick<TestPeerOptions, "snapshot" | "history" | "tls" | "reload" | "configuration" | "settings" | "rpcs">,
  ) => {
    trustLocalPeers();
    return createPeer({ id, port: portOf(id), peers: [], ...handlers }).transport.start();
  };
  return { file, portOf, serve };
}

/**
 * Both ends of a connection look up the other's user in /proc/net/tcp, which takes longer than the request. The nodes
 * that a test serves belong to its own user.
 */
function trustLocalPeers(): void {
  const check = vi.spyOn(localUser, "checkPeerUser").mockResolvedValue(undefined);
  onTestFinished(() => check.mockRestore());
}
