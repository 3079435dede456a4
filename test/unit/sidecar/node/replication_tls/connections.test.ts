/** The sidecar's client and probe against a witness's server. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { connect as connectTls, TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../../../../src/local_cluster/free_ports.js";
import type { TlsMaterial } from "../../../../../src/platform/tls/material.js";
import { replicationClient } from "../../../../../src/postgres/replication/connection.js";
import { connectRemote } from "../../../../../src/postgres/session/connect_remote.js";
import type { TlsRequirement } from "../../../../../src/postgres/session/replication_tls.js";
import { EXPIRY_MARGIN_MS, probeTls } from "../../../../../src/sidecar/node/replication_tls/probe.js";
import { frame } from "../../../../../src/witness/frames.js";
import type { WalStore } from "../../../../../src/witness/wal_store.js";
import { Walsender } from "../../../../../src/witness/walsender.js";
import { authority, certManagerMaterial, DAY_MS, material, node, source } from "../../../grpc/certificates.js";

const HOST = "127.0.0.1";
const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");
const LOGIN = { user: "replication", password: "secret", applicationName: "test", connectTimeoutMs: 30_000 };

const [ca, otherCa] = [await authority(), await authority("other")];
const own = await material({ by: ca, identity: node("n3") });
const foreign = await material({ by: otherCa, identity: node("n3") });
const BINDING: TlsRequirement = { ca: null, caFile: "", channelBinding: true, isAssumed: false };
const BOTH: TlsRequirement = { ...BINDING, ca: ca.cert };

async function witness(certificate: TlsMaterial | null, isRequired = false): Promise<number> {
  const [port = 0] = await freePorts(1);
  const walsender = new Walsender({
    host: HOST,
    port,
    user: LOGIN.user,
    password: () => LOGIN.password,
    wal: () => ({ serverVersion: "15" }) as WalStore,
    tls: certificate === null ? undefined : { certificates: source(certificate), isRequired },
    warn: () => undefined,
  });
  await walsender.start();
  onTestFinished(() => walsender.close());
  return port;
}

/** A server that accepts TLS with a certificate of another CA, and passes the connection to `serve`. */
async function foreignServer(serve: (socket: Socket) => unknown): Promise<number> {
  const server = createServer((plain) => {
    plain.on("error", () => undefined);
    plain.once("data", () => {
      plain.write("S");
      serve(
        new TLSSocket(plain, { isServer: true, cert: foreign.cert, key: foreign.key }).on("error", () => undefined),
      );
    });
  }).listen(0, HOST);
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function logIn(port: number, tls: TlsRequirement | undefined): Promise<void> {
  const { client } = await connectRemote({ host: HOST, port, tls }, (target) =>
    replicationClient({ ...LOGIN, ...target }),
  );
  await client.end();
}

test("a client accepts the cluster's certificate, and another one only by channel binding", async () => {
  await logIn(await witness(own), BOTH);
  await logIn(await witness(await certManagerMaterial(ca)), BOTH);
  await logIn(await witness(own), { ...BOTH, channelBinding: false });
  await logIn(await witness(foreign), BINDING);
  await expect(logIn(await witness(foreign), BOTH)).rejects.toMatchObject({ code: "UNABLE_TO_VERIFY_LEAF_SIGNATURE" });
});

test("a client does not fall back to an unencrypted connection", async () => {
  const port = await witness(null);
  await logIn(port, undefined);
  await expect(logIn(port, BINDING)).rejects.toThrow(/SSL/);
});

test("a witness accepts unencrypted connections until TLS is required", async () => {
  await logIn(await witness(own), undefined);
  await expect(logIn(await witness(own, true), undefined)).rejects.toMatchObject({ code: "28000" });
});

test("channel binding fails through a proxy that terminates TLS", async () => {
  const port = await witness(own);
  const proxy = await foreignServer(async (client) => {
    const socket = connect(port, HOST);
    socket.write(SSL_REQUEST);
    await once(socket, "data");
    client.pipe(connectTls({ socket, rejectUnauthorized: false }).on("error", () => undefined)).pipe(client);
  });
  await logIn(proxy, { ...BINDING, channelBinding: false });
  await expect(logIn(proxy, BINDING)).rejects.toMatchObject({ code: "28P01" });
});

test.for([
  ["requests no password", Buffer.concat([frame("R", Buffer.alloc(4)), frame("Z", Buffer.from("I"))])],
  ["offers no channel binding", frame("R", Buffer.from("\0\0\0\x0aSCRAM-SHA-256\0\0"))],
] as const)("a client refuses a server that %s", async ([, response]) => {
  const port = await foreignServer((socket) => socket.once("data", () => socket.write(response)));
  await expect(logIn(port, BINDING)).rejects.toMatchObject({ code: "SCRAM_REQUIRED" });
});

test("a witness closes a connection that sends data before the handshake", async () => {
  const socket = connect(await witness(own), HOST).on("error", () => undefined);
  socket.write(Buffer.concat([SSL_REQUEST, Buffer.from("early")]));
  await once(socket.resume(), "close");
  expect(socket.bytesRead).toBe(0);
});

test("the probe reports how a server can be verified", async () => {
  const offerOf = async (certificate: TlsMaterial | null) =>
    probeTls({ host: HOST, port: await witness(certificate) }, ca.cert);
  const expiringIn = (ms: number) =>
    material({ by: ca, identity: node("n3"), days: 1, nowMs: Date.now() - DAY_MS + ms });
  expect(await offerOf(null)).toBe("off");
  expect(await offerOf(own)).toBe("ca_and_channel_binding");
  expect(await offerOf(foreign)).toBe("channel_binding");
  expect(await offerOf(await expiringIn(EXPIRY_MARGIN_MS / 2))).toBe("channel_binding");
  expect(await offerOf(await expiringIn(-1_000))).toBe("channel_binding");
  const [closed = 0] = await freePorts(1);
  await expect(probeTls({ host: HOST, port: closed }, ca.cert)).rejects.toMatchObject({ code: "ECONNREFUSED" });
});
