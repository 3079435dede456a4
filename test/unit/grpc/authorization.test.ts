import { afterEach, beforeAll, expect, onTestFinished, test } from "vitest";
import type { Pooler } from "../../../src/core/messages/poolers.js";
import { LAST_COPY_RPC } from "../../../src/features/quorum_loss/schema/last_copy.js";
import { fetchReport, fetchStatus } from "../../../src/grpc/admin_client.js";
import { ADMIN_CALLS, jsonCall, SIDECAR_CALLS, sendAdminRequest } from "../../../src/grpc/admin_request_client.js";
import type { Membership } from "../../../src/grpc/authorizer.js";
import { RouteClient, type RouteClientOptions } from "../../../src/grpc/route_client.js";
import { WIRE_LIMITS } from "../../../src/grpc/wire/limits.js";
import type { CertificatePair } from "../../../src/platform/tls/authority.js";
import type { Identity } from "../../../src/platform/tls/identity.js";
import type { TlsMaterial } from "../../../src/platform/tls/material.js";
import { handleRpc } from "../../../src/sidecar/node/service.js";
import { fakeSidecar as deskOnly } from "../features/pooler/service/fake_sidecar.js";
import { ADMIN, authority, material, node, source } from "./certificates.js";
import { address, closeAll, createPeer, freePort, HOST, sampleStatus, until } from "./test_peers.js";

const POOLER: Identity = { kind: "pooler" };
const SERVES = { state: "serves", term: 1n, askedMs: null, port: 5432 } as const;

let ca: CertificatePair;
beforeAll(async () => {
  ca = await authority();
});
afterEach(closeAll);

const certificate = (identity: Identity) => material({ by: ca, identity });

/** Resolves once the sidecar has sent a route or rejected the pooler. */
async function register(
  endpoint: Pick<RouteClientOptions, "node" | "host" | "port" | "cluster">,
  tls: TlsMaterial | null,
  name: string,
) {
  const pooler = { id: crypto.randomUUID(), name };
  let settle = (_: boolean) => {};
  const admitted = new Promise<boolean>((resolve) => {
    settle = resolve;
  });
  const [onRoute, lost] = [() => settle(true), () => settle(false)];
  const client = new RouteClient({ ...endpoint, tls: () => tls, pooler, onRoute, lost });
  onTestFinished(() => client.close());
  return { client, admitted: await admitted };
}

async function sidecar(id: string, peers: readonly ReturnType<typeof address>[] = []) {
  const port = await freePort();
  const roles: Record<string, Membership> = { n1: "member", n2: "member", n3: "configured", w: "witness" };
  const observed = { poolers: [] as readonly Pooler[] };
  const peer = createPeer({
    id,
    port,
    peers,
    tls: source(await certificate(node(id))),
    membership: (each) => roles[each] ?? "none",
    report: async () => "{}",
    rpcs: [
      ...(["backup", "restoredCopy"] as const).map((method) => ({ method, handle: async () => "{}" })),
      handleRpc(
        LAST_COPY_RPC,
        async () => ({ kind: "idle" as const }),
        (_, { kind }) => kind === "inspect",
      ),
    ],
    settings: {
      read: async () => ({ versions: [] }),
      validate: async () => ({ node: id, refusals: [], needsRestart: [], overridden: [], lockedOut: [] }),
      change: async () => ({ kind: "unknown", version: 1 }),
    },
    poolers: (poolers) => {
      observed.poolers = poolers;
    },
  });
  peer.transport.publish(sampleStatus(id));
  await peer.transport.start();
  peer.transport.route(SERVES);
  const target = async (identity: Identity) => ({
    id,
    node: id,
    host: HOST,
    port,
    cluster: "shop",
    deadlineMs: 5_000,
    tls: await certificate(identity),
  });
  const registerAs = async (identity: Identity, name: string) =>
    register(await target(identity), await certificate(identity), name);
  return { party: peer, port, roles, observed, target, register: registerAs };
}

test("a witness acts as a member and reads the status, but cannot run administrative commands", async () => {
  const n1 = await sidecar("n1");
  const witness = await sidecar("w", [address("n1", n1.port)]);
  await until("the witness to receive a status", () => witness.party.of("peer_status").length > 0);
  expect(await fetchStatus(await n1.target(node("w")))).toMatchObject({ ok: true });
  for (const each of [n1, witness]) {
    expect(await sendAdminRequest(await each.target(node("w")), ADMIN_CALLS.setPause, true)).toMatchObject({
      ok: false,
    });
    expect(each.party.of("set_pause")).toEqual([]);
  }
  expect(await fetchReport(await n1.target(node("w")))).toMatchObject({ ok: false });
  expect(await fetchReport(await witness.target(node("w")))).toMatchObject({ ok: true });
});

test.each([
  ["an administrator", ADMIN, true, true],
  ["a member", node("n2"), true, true],
  ["an observer", node("n3"), true, false],
  ["a witness", node("w"), true, false],
  ["a pooler", POOLER, false, false],
])("access of %s to the cluster-wide settings and to backups", async (_, identity, reads, changes) => {
  const to = await (await sidecar("n1")).target(identity);
  const replies = [
    await sendAdminRequest(to, SIDECAR_CALLS.readSettings, { limit: 1, upTo: null }),
    await sendAdminRequest(to, SIDECAR_CALLS.validateSettings, { settings: {}, hba: null, ident: null }),
    await sendAdminRequest(to, SIDECAR_CALLS.changeSettings, { kind: "confirm", version: 1, author: "" }),
    await sendAdminRequest(to, jsonCall("backup"), "{}"),
    await sendAdminRequest(to, jsonCall("restoredCopy"), "{}"),
  ];
  expect(replies.map(({ ok }) => ok)).toEqual([reads, changes, changes, changes, changes]);
});

test.each([
  ["a member", node("n2"), [true, true, false]],
  ["a configured data node", node("n3"), [true, false, false]],
  ["an unknown node", node("n9"), [false, false, false]],
  ["a witness", node("w"), [false, false, false]],
  ["a pooler", POOLER, [false, false, false]],
])("access of %s to a method that admits some requests of other nodes", async (_, identity, expected) => {
  const to = await (await sidecar("n1")).target(identity);
  const requests = ['{"kind":"inspect"}', '{"kind":"progress"}', "{"];
  const replies = await Promise.all(requests.map((json) => sendAdminRequest(to, jsonCall("lastCopy"), json)));
  expect(replies.map(({ ok }) => ok)).toEqual(expected);
});

test("a configured data node that is not a member reads only its own log, and cannot pause itself", async () => {
  const [n1, n3] = [await sidecar("n1"), await sidecar("n3")];
  expect(await fetchReport(await n3.target(node("n3")))).toMatchObject({ ok: true });
  expect(await fetchReport(await n1.target(node("n3")))).toMatchObject({ ok: false });
  expect(await sendAdminRequest(await n3.target(node("n3")), ADMIN_CALLS.setPause, true)).toMatchObject({ ok: false });
});

test("only poolers, members and administrators can register as a pooler", async () => {
  const n1 = await sidecar("n1");
  const callers = { pooler: POOLER, admin: ADMIN, member: node("n2"), observer: node("n3") };
  for (const [name, identity] of Object.entries(callers))
    expect((await n1.register(identity, name)).admitted, name).toBe(name !== "observer");
  expect(n1.observed.poolers.map(({ name }) => name)).toEqual(["pooler", "admin", "member"]);
  n1.roles.n2 = "none";
  n1.party.transport.route({ ...SERVES, state: "leaves", askedMs: 1 });
  expect(n1.observed.poolers.map(({ name }) => name)).toEqual(["pooler", "admin"]);
});

test("control characters are removed from a pooler's strings", async () => {
  const n1 = await sidecar("n1");
  const { client } = await n1.register(POOLER, "app\nn2\u001b[8m");
  client.respond({ askedMs: 1, held: false, running: "1\r2" });
  await until("the response", () => n1.observed.poolers[0]?.answer != null);
  expect(n1.observed.poolers).toMatchObject([{ name: "app n2 [8m", answer: { running: "1 2" } }]);
});

test("the number of poolers per address is limited", async () => {
  const { desk, port, reports } = await deskOnly();
  desk.publish(SERVES);
  const endpoint = { node: "n1", host: HOST, port, cluster: "shop" };
  for (let n = 0; n < WIRE_LIMITS.poolersPerAddress; n++) await register(endpoint, null, `pooler ${n}`);
  expect((await register(endpoint, null, "one more")).admitted).toBe(false);
  expect(reports.at(-1)).toHaveLength(WIRE_LIMITS.poolersPerAddress);
});
