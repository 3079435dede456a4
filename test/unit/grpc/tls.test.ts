import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:net";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { Metadata, status } from "@grpc/grpc-js";
import { afterEach, beforeAll, describe, expect, it } from "vitest";
import { fetchReport, fetchStatus } from "../../../src/grpc/admin_client.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../src/grpc/admin_request_client.js";
import { notMemberMessage } from "../../../src/grpc/authorizer.js";
import { NODE_CALLS } from "../../../src/grpc/calls.js";
import { describeConnectionError, openChannel } from "../../../src/grpc/channel.js";
import { PROTOCOL } from "../../../src/grpc/envelope.js";
import { describeUntrustedPeer, describeVerifyError, NO_TLS } from "../../../src/grpc/tls.js";
import { recruitRequest } from "../../../src/grpc/wire/nodes.js";
import type { CertificatePair } from "../../../src/platform/tls/authority.js";
import type { TlsSource } from "../../../src/platform/tls/certificate_reloader.js";
import { describeClusterMismatch, describeNodeMismatch, type Identity } from "../../../src/platform/tls/identity.js";
import type { TlsMaterial } from "../../../src/platform/tls/material.js";
import { type BlackHole, blackHole } from "./black_hole.js";
import { ADMIN, authority, certManagerMaterial, DAY_MS, material, NODES, node, source } from "./certificates.js";
import {
  address,
  closeAll,
  createPeer,
  freePort,
  HOST,
  RECRUIT,
  recruit,
  sampleStatus,
  senderOf,
  type TestPeer,
  TIMINGS,
  until,
} from "./test_peers.js";

/** Only detects a hang: a handshake takes seconds on a busy machine. */
const DEADLINE_MS = 15_000;
const PAST_MS = Date.now() - 20 * DAY_MS;

/** The substrings that distinguish the causes. refusal_texts.test.ts tests their wording. */
const OTHER_AUTHORITY = `${describeVerifyError("UNABLE_TO_VERIFY_LEAF_SIGNATURE")}`;
const EXPIRED = `${describeVerifyError("CERT_HAS_EXPIRED")}`;
const notOf = (presented: string, id: string) =>
  `${describeNodeMismatch(`URI:quorate://shop/${presented}`, "shop", id)}`;
const otherCluster = ({ cert }: TlsMaterial) =>
  `${describeClusterMismatch(new X509Certificate(cert).subjectAltName, "shop")}`;

const membership = (id: string) => (id === "n3" ? "none" : "member");

let ca: CertificatePair;
let otherCa: CertificatePair;

beforeAll(async () => {
  ca = await authority();
  otherCa = await authority();
});
afterEach(closeAll);

interface Line {
  readonly fields: { readonly mark?: string; readonly reason?: string };
  readonly text: string;
}
interface LoggingPeer extends TestPeer {
  readonly warned: Line[];
  /** The proxy through which the node connects to its peer. It counts connection attempts. */
  readonly proxy: BlackHole;
}

const proxies: BlackHole[] = [];
afterEach(async () => {
  await Promise.all(proxies.map((proxy) => proxy.close()));
  proxies.length = 0;
});

async function start(
  id: string,
  port: number,
  peer: readonly [string, number],
  tls: TlsSource | null,
): Promise<LoggingPeer> {
  const warned: Line[] = [];
  const log = { info: () => {}, warn: (fields: object, text: string) => void warned.push({ fields, text }) };
  const proxy = await blackHole(peer[1]);
  proxies.push(proxy);
  // All nodes share this process. If their handshakes together outlast the timeout, they all start again, forever.
  const timings = { ...TIMINGS, silenceMs: 5_000 };
  const testPeer = createPeer({ id, port, peers: [address(peer[0], proxy.port)], tls, log, timings });
  testPeer.transport.publish(sampleStatus(id));
  await testPeer.transport.start();
  return { ...testPeer, warned, proxy };
}

/** Starts n1 with a valid certificate, and another node at the address of n2. */
async function pair(second: TlsMaterial | null, asId = "n2"): Promise<[LoggingPeer, LoggingPeer]> {
  const [a, b] = [await freePort(), await freePort()];
  const n1 = await start("n1", a, ["n2", b], source(await material({ by: ca, identity: node("n1") })));
  const other = await start(asId, b, ["n1", a], second === null ? null : source(second));
  return [n1, other];
}

const eventsOf = ({ warned }: LoggingPeer, mark: string) => warned.filter(({ fields }) => fields.mark === mark);
const reasons = (lines: readonly Line[]) => lines.map(({ fields }) => fields.reason);

/** Waits for the first one, because the two nodes connect to each other independently. */
async function refusalsOf(peer: LoggingPeer) {
  await until(`${peer.id} to refuse a connection`, () => eventsOf(peer, "connection_refused").length > 0);
  return reasons(eventsOf(peer, "connection_refused"));
}

async function queryStatus(port: number, tls: TlsMaterial | null, expected = "n1") {
  return fetchStatus({ node: expected, host: HOST, port, cluster: "shop", deadlineMs: DEADLINE_MS, tls });
}

describe.each([
  ["Quorate", () => material({ by: ca, identity: NODES })],
  ["cert-manager", () => certManagerMaterial(ca)],
])("a certificate for all nodes, issued by %s", (_, issueShared) => {
  it("connects nodes to each other and to a node with its own certificate", async () => {
    const shared = await issueShared();
    const [a, b] = [await freePort(), await freePort()];
    const bothShared = [
      await start("n1", a, ["n2", b], source(shared)),
      await start("n2", b, ["n1", a], source(shared)),
    ];
    const nodes = [...bothShared, ...(await pair(shared))];
    await until("all nodes to connect", () => nodes.every((each) => each.of("peer_status").length > 0));
    expect(await queryStatus(b, shared, "n2")).toMatchObject({ ok: true, json: '{"asked":"n2"}' });
    expect(nodes.flatMap(({ warned }) => warned)).toEqual([]);
  });

  it("does not let one node answer in place of another", async () => {
    const shared = await issueShared();
    const [a, b] = [await freePort(), await freePort()];
    const n1 = await start("n1", a, ["n2", b], source(shared));
    await start("n3", b, ["n1", a], source(shared));
    await until("n1 to reject the peer", () => n1.warned.length > 0);
    expect(n1.of("peer_status")).toEqual([]);
  });
});

describe("two nodes with certificates from one CA", () => {
  it("connect to each other, and accept CLI queries with a node or administrator certificate", async () => {
    const [n1, n2] = await pair(await material({ by: ca, identity: node("n2") }));
    await until("both nodes to connect", () => n1.of("peer_status").length > 0 && n2.of("peer_status").length > 0);
    recruit(n1, "n2");
    await until("a call", () => n2.of("recruit").length === 1);
    expect(n2.first("recruit").from).toEqual(senderOf("n1"));
    for (const identity of [ADMIN, node("n2"), node("n1")]) {
      const response = await queryStatus(n1.transport.port(), await material({ by: ca, identity }));
      expect(response).toMatchObject({ ok: true, json: '{"asked":"n1"}' });
      expect(response.ok && response.certificateUntilMs).toBeGreaterThan(Date.now() + 364 * DAY_MS);
    }
    expect([...n1.warned, ...n2.warned]).toEqual([]);
  });

  it("verify the certificate on every connection, even if the client offers session resumption", async () => {
    const { ca: trusted, cert, key } = await material({ by: ca, identity: node("n2") });
    const tls = source(await material({ by: ca, identity: node("n1") }));
    const n1 = createPeer({ id: "n1", port: await freePort(), peers: [], tls });
    await n1.transport.start();
    const dial = (session?: Buffer): TLSSocket =>
      connectTls({
        host: HOST,
        port: n1.transport.port(),
        ca: trusted,
        cert,
        key,
        ALPNProtocols: ["h2"],
        checkServerIdentity: () => undefined,
        ...(session === undefined ? {} : { session }),
      });
    for (const replaced of [false, true]) {
      if (replaced) tls.replace(await material({ by: ca, identity: node("n1") }));
      const first = dial();
      const [session] = (await once(first, "session")) as [Buffer];
      const second = dial(session);
      await once(second, "secureConnect");
      expect(second.isSessionReused()).toBe(false);
      first.destroy();
      second.destroy();
    }
  });

  it("need no new certificate after an address change", async () => {
    const port = await freePort();
    const listen = { host: "127.0.0.2", port };
    const n1 = createPeer({
      id: "n1",
      port,
      peers: [],
      listen,
      tls: source(await material({ by: ca, identity: node("n1") })),
    });
    await n1.transport.start();
    const query = { node: "n1", host: "127.0.0.2", port, cluster: "shop", deadlineMs: DEADLINE_MS };
    expect(await fetchStatus({ ...query, tls: await material({ by: ca, identity: ADMIN }) })).toMatchObject({
      ok: true,
    });
  });

  it("can trust two CAs during a CA rotation", async () => {
    const trusts = `${ca.cert}\n${otherCa.cert}`;
    const [a, b] = [await freePort(), await freePort()];
    const n1 = await start("n1", a, ["n2", b], source(await material({ by: ca, identity: node("n1"), trusts })));
    const n2 = await start("n2", b, ["n1", a], source(await material({ by: otherCa, identity: node("n2"), trusts })));
    await until("both nodes to connect", () => n1.of("peer_status").length > 0 && n2.of("peer_status").length > 0);
  });
});

describe("TLS listener", () => {
  it("names the port if it is in use", async () => {
    const [n1] = await pair(await material({ by: ca, identity: node("n2") }));
    const tls = source(await material({ by: ca, identity: node("n3") }));
    const second = createPeer({ id: "n3", port: n1.transport.port(), peers: [], tls });
    await expect(second.transport.start()).rejects.toMatchObject({
      message: expect.stringContaining(`${n1.transport.port()}`),
      cause: { code: "EADDRINUSE" },
    });
  });

  it("stays reachable during a flood of clients without a certificate", async () => {
    const [n1] = await pair(await material({ by: ca, identity: node("n2") }));
    const idle = Array.from({ length: 200 }, () => connect(n1.transport.port(), HOST));
    let closed = 0;
    for (const socket of idle) socket.on("error", () => undefined).on("close", () => (closed += 1));
    await until("most of them to be closed", () => closed >= 136);
    expect(await queryStatus(n1.transport.port(), await material({ by: ca, identity: ADMIN }))).toMatchObject({
      ok: true,
    });
    for (const socket of idle) socket.destroy();
  });

  it("closes all connections on close, including unfinished handshakes", async () => {
    const port = await freePort();
    const n1 = await start(
      "n1",
      port,
      ["n2", await freePort()],
      source(await material({ by: ca, identity: node("n1") })),
    );
    let ended = false;
    const silent = connect(port, HOST).on("close", () => {
      ended = true;
    });
    silent.on("error", () => {});
    await once(silent, "connect");
    await n1.transport.close();
    await until("the connection to end", () => ended, 2_000);
    const late = await queryStatus(port, await material({ by: ca, identity: ADMIN }));
    expect(late).toMatchObject({ ok: false, reason: describeConnectionError(`connect ECONNREFUSED ${HOST}:${port}`) });
  });
});

describe("an untrusted node is rejected with a reason that is logged once", () => {
  /** Connection attempts continue, and none of them may add a log line. */
  async function expectOnce(party: LoggingPeer, mark: string, reason: string): Promise<void> {
    const matchingLines = () => eventsOf(party, mark).filter(({ fields }) => fields.reason?.includes(reason));
    await until(`${party.id} to log ${reason}`, () => matchingLines().length > 0);
    // Count only events of the configured peer. n3 is in no configuration and announces its own address.
    const events = () => party.recorded.filter(({ arrival }) => !("peer" in arrival && arrival.peer === "n3")).length;
    const [before, attempts] = [events(), party.proxy.connections()];
    await until("more attempts", () => party.proxy.connections() >= attempts + 2, 10_000);
    expect(matchingLines().length).toBe(1);
    expect(events()).toBe(before);
    expect(party.of("peer_status").filter(({ arrival }) => arrival.peer !== "n3")).toEqual([]);
  }

  it("another CA, on both ends", async () => {
    const [n1, n2] = await pair(await material({ by: otherCa, identity: node("n2") }));
    await expectOnce(n1, "untrusted", OTHER_AUTHORITY);
    await expectOnce(n2, "untrusted", OTHER_AUTHORITY);
  });

  it("another CA, on a node that trusts this one and receives the reason", async () => {
    const [n1, n2] = await pair(await material({ by: otherCa, identity: node("n2"), trusts: ca.cert }));
    await expectOnce(n2, "untrusted", OTHER_AUTHORITY);
    expect(reasons(eventsOf(n2, "untrusted"))).toEqual([expect.stringContaining("n1")]);
    expect(await refusalsOf(n1)).toEqual([expect.stringContaining(OTHER_AUTHORITY)]);
    expect(eventsOf(n1, "connection_refused")[0]?.fields).toMatchObject({ from: HOST });
  });

  it("an expired certificate, on both the client and the server side", async () => {
    const expired = await material({ by: ca, identity: node("n2"), nowMs: PAST_MS, days: 10 });
    const [n1, n2] = await pair(expired);
    await expectOnce(n1, "untrusted", EXPIRED);
    await expectOnce(n2, "untrusted", EXPIRED);
    // n1 rejects its peer's certificate. n2 is notified that n1 rejects it.
    const peerExpired = describeUntrustedPeer("certificate has expired");
    expect(reasons(eventsOf(n1, "untrusted"))).toEqual([peerExpired]);
    expect(reasons(eventsOf(n2, "untrusted"))).toEqual([expect.stringContaining("n1")]);
    expect(reasons(eventsOf(n2, "untrusted"))).not.toContainEqual(expect.stringContaining(`${peerExpired}`));
    expect(await refusalsOf(n1)).toEqual([expect.stringContaining(EXPIRED)]);
  });

  it("a certificate that is not yet valid", async () => {
    const [n1] = await pair(await material({ by: ca, identity: node("n2"), nowMs: Date.now() + 5 * DAY_MS }));
    await expectOnce(n1, "untrusted", `${describeVerifyError("CERT_NOT_YET_VALID")}`);
  });

  it("the certificate of another node at the address of n2", async () => {
    const [n1] = await pair(await material({ by: ca, identity: node("n3") }), "n3");
    await expectOnce(n1, "untrusted", notOf("node/n3", "n2"));
  });

  it("another cluster's certificate from the same CA", async () => {
    const presented = await material({ by: ca, identity: node("n2"), cluster: "bank" });
    const [n1, n2] = await pair(presented);
    await expectOnce(n1, "untrusted", otherCluster(presented));
    expect(await refusalsOf(n1)).toEqual([expect.stringContaining(otherCluster(presented))]);
    expect(n2.of("peer_status")).toEqual([]);
    // It is also rejected if the message names the right cluster.
    for (const identity of [ADMIN, node("n1")]) {
      const foreign = await material({ by: ca, identity, cluster: "bank" });
      expect(await queryStatus(n1.transport.port(), foreign)).toEqual({
        ok: false,
        refused: true,
        reason: expect.stringContaining(otherCluster(foreign)),
      });
    }
  });

  it("no TLS, in both directions", async () => {
    const [n1, plain] = await pair(null);
    await expectOnce(n1, "untrusted", NO_TLS);
    expect(await refusalsOf(n1)).toEqual([NO_TLS]);
    expect(plain.of("peer_status")).toEqual([]);
    expect(await queryStatus(n1.transport.port(), null)).toMatchObject({
      ok: false,
      reason: describeConnectionError("Failed to connect"),
    });
  });

  it("an administrator certificate used by a node", async () => {
    const [n1] = await pair(await material({ by: ca, identity: ADMIN }));
    // The certificate is not valid for server authentication.
    await expectOnce(n1, "untrusted", `${describeVerifyError("INVALID_PURPOSE")}`);
  });

  it("a new reason is logged again, and a valid certificate is accepted", async () => {
    const [a, b] = [await freePort(), await freePort()];
    const n1 = await start("n1", a, ["n2", b], source(await material({ by: ca, identity: node("n1") })));
    const presented = source(await material({ by: otherCa, identity: node("n2"), trusts: ca.cert }));
    await start("n2", b, ["n1", a], presented);
    await until("the warning about another CA", () =>
      reasons(eventsOf(n1, "untrusted")).some((r) => r?.includes(OTHER_AUTHORITY)),
    );
    presented.replace(await material({ by: ca, identity: node("n3") }));
    await until("the warning about another node", () =>
      reasons(eventsOf(n1, "untrusted")).some((r) => r?.includes(notOf("node/n3", "n2"))),
    );
    presented.replace(await material({ by: ca, identity: node("n2") }));
    await until("the peer to be trusted", () => n1.of("peer_status").length > 0);
    expect(eventsOf(n1, "untrusted").length).toBe(2);
  });
});

describe("authorization by certificate", () => {
  /** Sends one call to n1 with the certificate `as`, claiming to be `sender`. */
  async function call(n1: TestPeer, as: TlsMaterial, sender: string) {
    const channel = openChannel({
      host: HOST,
      port: n1.transport.port(),
      tls: { cluster: "shop", expected: "n1", material: as },
    });
    const { path, requestSerialize, responseDeserialize } = NODE_CALLS.recruit.method;
    const bytes = recruitRequest.encode(
      { cluster: "shop", protocol: PROTOCOL, sender: senderOf(sender), to: "n1" },
      RECRUIT,
    );
    const fault = await new Promise<{ code?: status; details?: string } | null>((resolve) => {
      const deadline = { deadline: Date.now() + DEADLINE_MS };
      channel.makeUnaryRequest(path, requestSerialize, responseDeserialize, bytes, new Metadata(), deadline, resolve);
    });
    channel.close();
    return fault;
  }

  it("the certificate of n2 cannot call or subscribe as n3", async () => {
    const n2 = await material({ by: ca, identity: node("n2") });
    const [n1, impostor] = await pair(n2, "n3");
    // The peer claims to be n3 with the certificate of n2. It is authenticated as n2 and rejected as n3.
    await until("the rejection", () => impostor.of("peer_lost").some(({ arrival }) => arrival.refused));
    const reason = expect.stringContaining(notOf("node/n2", "n3"));
    expect(impostor.of("peer_lost").find(({ arrival }) => arrival.refused)?.arrival.reason).toEqual(reason);
    expect(await call(n1, n2, "n3")).toMatchObject({ code: status.FAILED_PRECONDITION, details: reason });
    expect(n1.of("recruit")).toEqual([]);
    expect(impostor.of("peer_status")).toEqual([]);
    expect(await refusalsOf(n1)).toEqual([reason]);

    // The same call under its own name is delivered. It stays open because no main loop responds.
    const unanswered = call(n1, n2, "n2");
    await until("the call", () => n1.of("recruit").length > 0);
    expect(n1.first("recruit").from).toEqual(senderOf("n2"));
    await n1.transport.close();
    await unanswered;
  });

  it("administrators and members can send requests, and a removed node can only query", async () => {
    const port = await freePort();
    const tls = source(await material({ by: ca, identity: node("n1") }));
    const n1 = createPeer({ id: "n1", port, peers: [], tls, membership });
    await n1.transport.start();
    const sendPause = async (identity: Identity) =>
      sendAdminRequest(
        {
          id: "n1",
          host: HOST,
          port,
          cluster: "shop",
          deadlineMs: DEADLINE_MS,
          tls: await material({ by: ca, identity }),
        },
        ADMIN_CALLS.setPause,
        true,
      );
    expect(await sendPause(node("n3"))).toMatchObject({
      ok: false,
      reason: expect.stringContaining(notMemberMessage("n3")),
    });
    expect(n1.of("set_pause")).toEqual([]);
    const unanswered = Promise.all([ADMIN, node("n2")].map(sendPause));
    await until("both requests", () => n1.of("set_pause").length === 2);
    expect(await queryStatus(port, await material({ by: ca, identity: node("n3") }))).toMatchObject({ ok: true });
    await n1.transport.close();
    await unanswered;
  });

  it("a node's log is available only to callers that can send administrative requests", async () => {
    const port = await freePort();
    const tls = source(await material({ by: ca, identity: node("n1") }));
    const handlers = { membership, report: async () => "{}" };
    await createPeer({ id: "n1", port, peers: [], tls, ...handlers }).transport.start();
    const read = async (identity: Identity) => {
      const clientTls = await material({ by: ca, identity });
      return fetchReport({ node: "n1", host: HOST, port, cluster: "shop", deadlineMs: DEADLINE_MS, tls: clientTls });
    };
    expect(await read(node("n3"))).toMatchObject({
      ok: false,
      reason: expect.stringContaining(notMemberMessage("n3")),
    });
    expect(await read(ADMIN)).toMatchObject({ ok: true, json: "{}" });
  });

  it("an administrator can query but cannot take part in elections", async () => {
    const [n1] = await pair(await material({ by: ca, identity: node("n2") }));
    const admin = await material({ by: ca, identity: ADMIN });
    expect(await call(n1, admin, "n2")).toMatchObject({
      code: status.FAILED_PRECONDITION,
      details: expect.stringContaining(notOf("admin", "n2")),
    });
    expect(n1.of("recruit")).toEqual([]);
    expect(await queryStatus(n1.transport.port(), admin)).toMatchObject({ ok: true });
  });

  it("the CLI talks only to the node that it addressed", async () => {
    const [n1] = await pair(await material({ by: ca, identity: node("n2") }));
    expect(await queryStatus(n1.transport.port(), await material({ by: ca, identity: ADMIN }), "n2")).toEqual({
      ok: false,
      refused: true,
      reason: expect.stringContaining(notOf("node/n1", "n2")),
    });
  });
});

describe("certificate renewal", () => {
  it("new connections use the new certificate, and open connections stay open", async () => {
    const [a, b] = [await freePort(), await freePort()];
    const presented = source(await material({ by: ca, identity: node("n1"), days: 5 }));
    const n1 = await start("n1", a, ["n2", b], presented);
    const n2 = await start("n2", b, ["n1", a], source(await material({ by: ca, identity: node("n2") })));
    await until("both nodes to connect", () => n1.of("peer_status").length > 0 && n2.of("peer_status").length > 0);
    const lost = n2.of("peer_lost").length;
    const admin = await material({ by: ca, identity: ADMIN });
    const before = await queryStatus(a, admin);
    presented.replace(await material({ by: ca, identity: node("n1"), days: 200 }));
    const after = await queryStatus(a, admin);
    if (!before.ok || !after.ok) throw new Error("could not fetch the status");
    expect(before.certificateUntilMs).toBeLessThan(Date.now() + 6 * DAY_MS);
    expect(after.certificateUntilMs).toBeGreaterThan(Date.now() + 199 * DAY_MS);
    const received = n2.of("peer_status").length;
    await until("more heartbeats", () => n2.of("peer_status").length > received + 2);
    expect(n2.of("peer_lost").length).toBe(lost);
  });
});
