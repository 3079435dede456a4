import { fetchStatus } from "../../src/transport/admin_client.js";
import { address, freePort, HOST, party, recruit, sampleStatus, until } from "./cluster_of_transports.js";

/**
 * Run by close.test.ts as a separate process. Opens two transports, configured with each other and with an absent third
 * node, closes them, and must then exit by itself.
 */
const [a, b, nobody] = [await freePort(), await freePort(), await freePort()];
const n1 = party({ id: "n1", port: a, peers: [address("n2", b), address("n3", nobody)] });
const n2 = party({ id: "n2", port: b, peers: [address("n1", a), address("n3", nobody)] });
for (const { id, transport } of [n1, n2]) {
  transport.publish(sampleStatus(id));
  await transport.start();
}
await until("both nodes to connect", () => n1.of("peer_status").length > 0 && n2.of("peer_status").length > 0);
recruit(n1, "n2");
await until("an open call", () => n2.of("recruit").length > 0);
const asked = await fetchStatus({ node: "n1", host: HOST, port: a, cluster: "shop", deadlineMs: 1_000, tls: null });
const startedMs = performance.now();
await Promise.all([n1.transport.close(), n2.transport.close()]);
process.stdout.write(JSON.stringify({ asked: asked.ok, closedMs: performance.now() - startedMs }));
