import { afterEach, expect, test } from "vitest";
import { parsePeerIp } from "../../../src/grpc/channel.js";
import { closeAll, createPeer, freePort, HOST, LONG_TIMEOUTS, sampleStatus, until } from "./test_peers.js";

afterEach(closeAll);

test.each([
  ["10.0.0.1:7432", "10.0.0.1"],
  ["[fd00::1]:7432", "fd00::1"],
  ["[fe80::1%eth0]:7432", "fe80::1%eth0"],
  ["dns:db1:7432", null],
  ["db1:7432", null],
  ["unknown", null],
])("extracts the IP address from the peer string %s", (peer, ip) => {
  expect(parsePeerIp(peer)).toBe(ip);
});

test("learns a peer's IP address from its connection and keeps it after a disconnect", async () => {
  const port = await freePort();
  const n2 = createPeer({ id: "n2", port, peers: [], timings: LONG_TIMEOUTS });
  await n2.transport.start();
  n2.transport.publish(sampleStatus("n2"));
  const n1 = createPeer({
    id: "n1",
    port: await freePort(),
    peers: [{ id: "n2", host: "localhost", port }],
    timings: LONG_TIMEOUTS,
  });
  expect(n1.transport.addressOf("n2", "localhost")).toBeNull();
  await n1.transport.start();
  await until("a status from n2", () => n1.of("peer_status").length > 0);
  expect(n1.transport.addressOf("n2", "localhost")).toEqual({ ip: HOST, current: true });
  expect(n1.transport.addressOf("n2", "another.example")).toBeNull();
  expect(n1.transport.addressOf("constructor", "localhost")).toBeNull();
  const lost = n1.of("peer_lost").length;
  await n2.transport.close();
  await until("n2 to be reported lost", () => n1.of("peer_lost").length > lost);
  expect(n1.transport.addressOf("n2", "localhost")).toEqual({ ip: HOST, current: false });
});

test("the address of a peer that is reached by IP also stands for the host name that it advertises", async () => {
  const port = await freePort();
  const n2 = createPeer({ id: "n2", port, peers: [], timings: LONG_TIMEOUTS });
  await n2.transport.start();
  const status = sampleStatus("n2");
  n2.transport.publish({ ...status, facts: { ...status.facts, host: "n2.example" } });
  const n1 = createPeer({
    id: "n1",
    port: await freePort(),
    peers: [{ id: "n2", host: HOST, port }],
    timings: LONG_TIMEOUTS,
  });
  await n1.transport.start();
  await until("a status from n2", () => n1.of("peer_status").length > 0);
  expect(n1.transport.addressOf("n2", "n2.example")).toEqual({ ip: HOST, current: true });
  expect(n1.transport.addressOf("n2", HOST)).toBeNull();
});
