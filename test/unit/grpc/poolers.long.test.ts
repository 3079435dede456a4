import { afterEach, expect, onTestFinished, test } from "vitest";
import type { Pooler } from "../../../src/core/messages/poolers.js";
import { RouteClient } from "../../../src/grpc/route_client.js";
import { blackHole } from "./black_hole.js";
import { authority, material, node, source } from "./certificates.js";
import { closeAll, createPeer, freePort, HOST } from "./test_peers.js";

afterEach(closeAll);

// Pooler pods are replaced under new names, so an entry that stayed would delay every later switchover.
test("a sidecar drops an agent that has stopped, and one that has vanished without closing its connection", async () => {
  const by = await authority();
  const port = await freePort();
  let names: readonly string[] = [];
  const poolers = (all: readonly Pooler[]) => {
    names = all.map(({ name }) => name).sort();
  };
  const { transport } = createPeer({
    id: "n1",
    port,
    peers: [],
    tls: source(await material({ by, identity: node("n1") })),
    poolers,
  });
  await transport.start();
  transport.route({ state: "serves", term: 1n, askedMs: null, port: 5432 });
  const network = await blackHole(port);
  onTestFinished(() => network.close());
  const tls = await material({ by, identity: { kind: "pooler" } });
  const agent = (name: string, at: number) => {
    const ignore = () => undefined;
    const target = { node: "n1", host: HOST, port: at, cluster: "shop", tls: () => tls };
    const client = new RouteClient({ ...target, pooler: { id: name, name }, onRoute: ignore, lost: ignore });
    onTestFinished(() => client.close());
    return client;
  };
  agent("running", port);
  agent("vanished", network.port);
  const stopped = agent("stopped", port);
  await expect.poll(() => names).toEqual(["running", "stopped", "vanished"]);
  stopped.close();
  await expect.poll(() => names).toEqual(["running", "vanished"]);
  network.dropTraffic();
  await expect.poll(() => names, { timeout: 90_000 }).toEqual(["running"]);
});
