import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import { LSN_ZERO } from "../../../src/core/wal/lsn.js";
import { RouteClient } from "../../../src/grpc/route_client.js";
import type { BlackHole } from "./black_hole.js";
import { blackHole } from "./black_hole.js";
import type { TestPeer } from "./test_peers.js";
import {
  address,
  closeAll,
  createPeer,
  freePort,
  HOST,
  LONG_TIMEOUTS,
  recruit,
  sampleStatus,
  TIMINGS,
  until,
} from "./test_peers.js";

let hole: BlackHole | undefined;

afterEach(async () => {
  await closeAll();
  await hole?.close();
  hole = undefined;
});

/** n1 watches n2 through the proxy. n2 has no configured peers. */
async function watching(
  timings = LONG_TIMEOUTS,
): Promise<{ n1: TestPeer; n2: TestPeer; hole: BlackHole; port: number }> {
  const port = await freePort();
  hole = await blackHole(port);
  const n1 = createPeer({ id: "n1", port: await freePort(), peers: [address("n2", hole.port)], timings });
  const n2 = createPeer({ id: "n2", port, peers: [] });
  await n2.transport.start();
  n2.transport.publish(sampleStatus("n2"));
  await n1.transport.start();
  await until("the first status", () => n1.of("peer_status").length > 0);
  return { n1, n2, hole, port };
}

const newest = (watcher: TestPeer) => watcher.of("peer_status").at(-1)?.arrival.status;

describe("a node that announces its address", () => {
  it("is reached by a node whose configuration does not list it", async () => {
    const n1 = createPeer({ id: "n1", port: await freePort(), peers: [] });
    await n1.transport.start();
    const n4 = createPeer({ id: "n4", port: await freePort(), peers: [address("n1", n1.transport.port())] });
    n4.transport.publish(sampleStatus("n4"));
    await n4.transport.start();
    await until("a status from n4", () => n1.of("peer_status").length > 0);
    expect(newest(n1)?.node).toBe("n4");
  });

  it("is reached at that address once the old one stops responding", async () => {
    const n1 = createPeer({ id: "n1", port: await freePort(), peers: [address("n2", await freePort())] });
    await n1.transport.start();
    await until("n2 to be reported lost", () => n1.of("peer_lost").length > 0);
    const n2 = createPeer({ id: "n2", port: await freePort(), peers: [address("n1", n1.transport.port())] });
    n2.transport.publish(sampleStatus("n2"));
    await n2.transport.start();
    await until("a status from n2", () => n1.of("peer_status").length > 0, 10_000);
  });
});

describe("a node whose address is forwarded by another node", () => {
  const members = ["n1", "n4", "n5"].map((id) => ({ id, incarnation: `inc-${id}`, labels: {}, eligible: true }));
  const rulesetWith = (...ids: string[]) => ({
    rulesets: [
      {
        number: { term: 2n, subterm: 1 },
        state: "proposed" as const,
        ruleset: { policy: "majority" as const, members: members.filter(({ id }) => ids.includes(id)) },
        writtenBy: "n1",
      },
    ],
  });
  const lastStatusFrom = (by: TestPeer, id: string) =>
    by.of("peer_status").findLast(({ arrival }) => arrival.peer === id)?.arrival.status;

  const peerWithLongTimeouts = async (id: string, ...peers: ReturnType<typeof address>[]) =>
    createPeer({ id, port: await freePort(), peers, timings: LONG_TIMEOUTS });

  /** n1 has no configured peers. The others have only n1, and announce their addresses to it. */
  async function joined(...ids: string[]): Promise<{ n1: TestPeer; others: TestPeer[] }> {
    const n1 = await peerWithLongTimeouts("n1");
    await n1.transport.start();
    const others: TestPeer[] = [];
    for (const id of ids) {
      const other = await peerWithLongTimeouts(id, address("n1", n1.transport.port()));
      other.transport.publish(sampleStatus(id));
      await other.transport.start();
      await until(`a status from ${id}`, () => lastStatusFrom(n1, id) !== undefined);
      others.push(other);
    }
    return { n1, others };
  }

  it("is reported to pooler agents while it is a member", async () => {
    const { n1, others } = await joined("n4", "n5");
    n1.transport.route({ state: "serves", term: 1n, askedMs: null, port: 5432 });
    let members: unknown;
    const agent = new RouteClient({
      node: "n1",
      host: HOST,
      port: n1.transport.port(),
      cluster: "shop",
      tls: () => null,
      pooler: { id: "a", name: "a" },
      onRoute: (route) => {
        members = route.members;
      },
      lost: () => undefined,
    });
    onTestFinished(() => agent.close());
    n1.transport.publish(sampleStatus("n1", { promise: 1n, ...rulesetWith("n1", "n4") }));
    await expect.poll(() => members).toEqual([{ id: "n4", host: HOST, port: others[0]?.transport.port() }]);
    n1.transport.publish(sampleStatus("n1", { promise: 2n, ...rulesetWith("n1") }));
    await expect.poll(() => members).toBeUndefined();
  });

  it("is contacted there only if a ruleset in that status lists it", async () => {
    const { n1, others } = await joined("n4", "n5");
    const [n4, n5] = others as [TestPeer, TestPeer];
    n1.transport.publish(sampleStatus("n1", { promise: 1n, ...rulesetWith("n1", "n4") }));
    await until("the first status", () => [n4, n5].every((other) => lastStatusFrom(other, "n1") !== undefined));
    // n1 sends n5 the address of n4, which is in the ruleset. n4 learns of n5 when n5 connects.
    await until(
      "n4 and n5 to connect",
      () => lastStatusFrom(n4, "n5") !== undefined && lastStatusFrom(n5, "n4") !== undefined,
    );
    const n6 = await peerWithLongTimeouts("n6", address("n1", n1.transport.port()));
    n6.transport.publish(sampleStatus("n6"));
    await n6.transport.start();
    await until("a status from n6", () => lastStatusFrom(n1, "n6") !== undefined);
    n1.transport.publish(sampleStatus("n1", { promise: 2n, ...rulesetWith("n1", "n4", "n5") }));
    await until(
      "n6 to connect to the members",
      () => lastStatusFrom(n6, "n4") !== undefined && lastStatusFrom(n6, "n5") !== undefined,
    );
  });

  it("is reached at its configured address, even if others forward a different one", async () => {
    const { n1, others } = await joined("n5");
    const n5 = createPeer({ id: "n5", port: await freePort(), peers: [] });
    n5.transport.publish(sampleStatus("n5", { sidecarStart: "configured" }));
    await n5.transport.start();
    const configured = [address("n1", n1.transport.port()), address("n5", n5.transport.port())];
    const n4 = createPeer({ id: "n4", port: await freePort(), peers: configured });
    n4.transport.publish(sampleStatus("n4"));
    await n4.transport.start();
    n1.transport.publish(sampleStatus("n1", { promise: 1n, ...rulesetWith("n1", "n4", "n5") }));
    await until(
      "a status from n1 and n5",
      () => lastStatusFrom(n4, "n1") !== undefined && lastStatusFrom(n4, "n5") !== undefined,
    );
    expect(lastStatusFrom(n4, "n5")?.sidecarStart).toBe("configured");
    // Nothing connected to the forwarded address. Otherwise the node there would have a status from n4.
    expect(others.flatMap((other) => lastStatusFrom(other, "n4") ?? [])).toEqual([]);
  });

  it("is reached at its own address once it announces it", async () => {
    const { n1, others } = await joined("n5");
    await others[0]?.transport.close();
    const n4 = createPeer({ id: "n4", port: await freePort(), peers: [address("n1", n1.transport.port())] });
    n4.transport.publish(sampleStatus("n4"));
    await n4.transport.start();
    n1.transport.publish(sampleStatus("n1", { promise: 1n, ...rulesetWith("n1", "n4", "n5") }));
    await until("n5 to be reported lost at its old address", () =>
      n4.of("peer_lost").some(({ arrival }) => arrival.peer === "n5"),
    );
    const n5 = createPeer({ id: "n5", port: await freePort(), peers: [address("n4", n4.transport.port())] });
    n5.transport.publish(sampleStatus("n5", { sidecarStart: "moved" }));
    await n5.transport.start();
    await until("a status from n5", () => lastStatusFrom(n4, "n5")?.sidecarStart === "moved");
  });
});

describe("status stream", () => {
  it("sends every change at once and repeats the last status as a heartbeat", async () => {
    const { n1, n2 } = await watching();
    n2.transport.publish(sampleStatus("n2", { promise: 9n, whyNot: "no data" }));
    await until("the change", () => newest(n1)?.promise === 9n);
    expect(newest(n1)).toEqual(sampleStatus("n2", { promise: 9n, whyNot: "no data" }));
    const before = n1.of("peer_status").length;
    await until("three heartbeats", () => n1.of("peer_status").length >= before + 3, TIMINGS.heartbeatMs * 20);
    const repeated = n1
      .of("peer_status")
      .slice(before)
      .map(({ arrival }) => arrival.status);
    // The same object, because a heartbeat is not decoded again.
    expect(new Set(repeated).size).toBe(1);
    expect(n1.of("peer_lost")).toEqual([]);
  });

  it("sends a slow reader the newest status instead of every missed one", async () => {
    const { n1, n2, hole: proxy } = await watching();
    proxy.stall();
    // Use large statuses, so that the socket buffers fill up quickly.
    const initial = "x".repeat(60_000);
    const published = 400;
    for (let i = 1; i <= published; i += 1) {
      n2.transport.publish(sampleStatus("n2", { initial, flushLsn: LSN_ZERO + BigInt(i) }));
      if (i % 10 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    const before = n1.of("peer_status").length;
    proxy.resume();
    await until("the newest status", () => newest(n1)?.flushLsn === BigInt(published));
    expect(n1.of("peer_status").length - before).toBeLessThan(published / 2);
    expect(n1.of("peer_lost")).toEqual([]);
  });

  it("reports a restarting peer as lost once and reconnects", async () => {
    const { n1, n2, port } = await watching();
    await n2.transport.close();
    await until("the peer to be reported lost", () => n1.of("peer_lost").length === 1);
    const again = createPeer({ id: "n2", port, peers: [] });
    again.transport.publish(sampleStatus("n2", { sidecarStart: "b2" }));
    await again.transport.start();
    await until("the reconnect", () => newest(n1)?.sidecarStart === "b2");
    expect(n1.of("peer_lost").length).toBe(1);
  });

  it("reconnects to a peer that returns and connects", async () => {
    const [a, b] = [await freePort(), await freePort()];
    const n1 = createPeer({ id: "n1", port: a, peers: [address("n2", b)] });
    await n1.transport.start();
    n1.transport.publish(sampleStatus("n1"));
    await until("the peer to be reported lost", () => n1.of("peer_lost").length === 1);
    const n2 = createPeer({ id: "n2", port: b, peers: [address("n1", a)] });
    n2.transport.publish(sampleStatus("n2"));
    await n2.transport.start();
    await until("both nodes to connect", () => n1.of("peer_status").length > 0 && n2.of("peer_status").length > 0);
    expect(n1.of("peer_lost").length).toBe(1);
  });

  it("detects a half-open connection by missing heartbeats and replaces it after the partition", async () => {
    const { n1, hole: proxy } = await watching(TIMINGS);
    recruit(n1, "n2");
    proxy.dropTraffic();
    const ms = await until(
      "the peer to be reported lost",
      () => n1.of("peer_lost").length === 1,
      TIMINGS.silenceMs * 5,
    );
    expect(n1.first("peer_lost")).toEqual({
      kind: "peer_lost",
      peer: "n2",
      reason: expect.any(String),
      refused: false,
    });
    expect(ms).toBeGreaterThan(TIMINGS.silenceMs - TIMINGS.heartbeatMs * 2);
    // A call on this connection fails before its own long deadline.
    await until("the call to fail", () => n1.of("recruit_result").length === 1, TIMINGS.recruitDeadlineMs / 2);
    const before = n1.of("peer_status").length;
    await until("a new connection attempt", () => proxy.connections() >= 2);
    proxy.heal();
    // The proxy accepted the connection and forwards nothing. Such a connection is kept for 2 s, since it may still
    // succeed.
    await until("the reconnect", () => n1.of("peer_status").length > before);
    expect(n1.of("peer_lost").length).toBe(1);
  });

  it("emits no event after close, and does not wait for a half-open connection to time out", async () => {
    const { n1, n2, hole: proxy } = await watching(LONG_TIMEOUTS);
    proxy.dropTraffic();
    await Promise.all([n1.transport.close(), n2.transport.close()]);
    const count = n1.recorded.length;
    n2.transport.publish(sampleStatus("n2", { promise: 1n }));
    await new Promise((resolve) => setImmediate(resolve));
    expect(n1.recorded.length).toBe(count);
  });
});
