import { fetchStatus } from "../../../src/grpc/admin_client.js";
import { address, createPeer, freePort, HOST, recruit, sampleStatus, until } from "./test_peers.js";

/**
 * Run by close.test.ts as a separate process. Opens two transports, configured with each other and with an absent third
 * node, closes them, and must then exit by itself.
 */
const [a, b, unusedPort] = [await freePort(), await freePort(), await freePort()];
const n1 = createPeer({ id: "n1", port: a, peers: [address("n2", b), address("n3", unusedPort)] });
const n2 = createPeer({ id: "n2", port: b, peers: [address("n1", a), address("n3", unusedPort)] });
for (const { id, transport } of [n1, n2]) {
  transport.publish(sampleStatus(id));
  await transport.start();
}
await until("both nodes to connect", () => n1.of("peer_status").length > 0 && n2.of("peer_status").length > 0);
recruit(n1, "n2");
await until("an open call", () => n2.of("recruit").length > 0);
const response = await fetchStatus({ node: "n1", host: HOST, port: a, cluster: "shop", deadlineMs: 15_000, tls: null });
await Promise.all([n1.transport.close(), n2.transport.close()]);
const timers = process.getActiveResourcesInfo().filter((resource) => resource === "Timeout").length;
process.stdout.write(JSON.stringify({ asked: response.ok, timers }));
