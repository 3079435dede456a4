/**
 * A local proxy between psql and the nodes that permits no password authentication method other than SCRAM. Before
 * version 16, psql has no `require_auth` and sends the cleartext password to any server that requests it.
 */

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { withHint } from "../../core/failure.js";
import { splitHostPort } from "../../platform/host_port.js";
import { hostResolver, socketLookup } from "../../platform/host_resolver.js";
import { abortAfter } from "../../platform/polling.js";

const LOOPBACK = "127.0.0.1";
const CONNECT_TIMEOUT_MS = 5_000;
/** https://www.postgresql.org/docs/current/protocol-message-formats.html */
const SSL_REQUEST = 80877103;
const GSS_REQUEST = 80877104;
const AUTHENTICATION = { ok: 0, sasl: 10, saslContinue: 11, saslFinal: 12 };
/** No authentication message is longer. */
const MESSAGE_MAX = 1 << 20;
/** This SQLSTATE makes libpq try the next host. */
const CANNOT_CONNECT_NOW = "57P03";
const NOT_AUTHORIZED = "28000";

export interface ScramProxy {
  /** The original URI, routed through the proxy. */
  readonly uri: string;
  close(): void;
}

/** A socket directory needs no proxy: PostgreSQL requests no password there, and no other process can listen on it. */
const SOCKET = /^%2F/;
const URI = /^(postgresql:\/\/[^@/]*@)([^/]+)(\/.*)$/;

/** @param uri with the host and port of each node, as built by `clientUri`. */
export async function startScramProxy(uri: string): Promise<ScramProxy> {
  const [, login = "", hosts = "", database = ""] = URI.exec(uri) ?? [];
  const servers: Server[] = [];
  const addresses: string[] = [];
  for (const address of hosts.split(",")) {
    if (SOCKET.test(address)) {
      addresses.push(address);
      continue;
    }
    const server = await listenFor(address);
    servers.push(server);
    addresses.push(`${LOOPBACK}:${(server.address() as AddressInfo).port}`);
  }
  return {
    uri: `${login}${addresses.join(",")}${database}`,
    close: () => {
      for (const server of servers) server.close();
    },
  };
}

async function listenFor(address: string): Promise<Server> {
  const { host = "", port = 0 } = splitHostPort(address) ?? {};
  const server = createServer((psql) => {
    psql.on("error", () => psql.destroy());
    const proxied = proxyConnection(psql, address, () => dial(host, port));
    proxied.catch((error: Error) => psql.end(errorResponse(CANNOT_CONNECT_NOW, `${address}: ${error.message}`)));
  }).listen(0, LOOPBACK);
  await once(server, "listening");
  return server;
}

async function proxyConnection(psql: Socket, address: string, open: () => Promise<Socket>): Promise<void> {
  const first = await readStartupPacket(psql);
  if (first === null) return;
  const postgres = await open();
  const end = () => {
    psql.destroy();
    postgres.destroy();
  };
  postgres.on("error", end).on("close", () => psql.end());
  psql.on("close", end);
  postgres.write(first);
  psql.pipe(postgres);
  let received: Buffer = Buffer.alloc(0);
  const onServerData = (chunk: Buffer): void => {
    const result = login(Buffer.concat([received, chunk]));
    received = result.rest;
    psql.write(result.forward);
    if (result.state === "pending") return;
    postgres.off("data", onServerData);
    if (result.state === "in") {
      psql.write(received);
      postgres.pipe(psql);
      return;
    }
    psql.unpipe(postgres);
    postgres.destroy();
    const hint = withHint(
      "only SCRAM is allowed",
      "check the address, or use scram-sha-256 in that server's pg_hba.conf",
    );
    psql.end(
      errorResponse(
        NOT_AUTHORIZED,
        `server ${address} requested a cleartext password or another weak authentication method: ${hint}`,
      ),
    );
  };
  postgres.on("data", onServerData);
}

/**
 * Reads psql's startup packet. Declines encryption requests, because the proxy negotiates TLS itself. Null if psql
 * disconnected.
 */
async function readStartupPacket(psql: Socket): Promise<Buffer | null> {
  let received: Buffer = Buffer.alloc(0);
  for await (const chunk of psql.iterator({ destroyOnReturn: false })) {
    received = Buffer.concat([received, chunk as Buffer]);
    while (received.length >= 8 && [SSL_REQUEST, GSS_REQUEST].includes(received.readInt32BE(4))) {
      received = received.subarray(8);
      psql.write("N");
    }
    if (received.length >= 8) return received;
  }
  return null;
}

/**
 * Connects with TLS if the server supports it, without verifying the certificate, like psql's default sslmode=prefer.
 */
async function dial(host: string, port: number): Promise<Socket> {
  await hostResolver.prepare(host);
  const signal = abortAfter(CONNECT_TIMEOUT_MS);
  const socket = connect({ host, port, lookup: socketLookup() });
  try {
    await once(socket, "connect", { signal });
    const request = Buffer.alloc(8);
    request.writeInt32BE(8, 0);
    request.writeInt32BE(SSL_REQUEST, 4);
    socket.write(request);
    const [response] = (await once(socket, "data", { signal })) as [Buffer];
    if (response.toString("latin1") !== "S") return socket;
    const encrypted = connectTls({ socket, rejectUnauthorized: false });
    await once(encrypted, "secureConnect", { signal });
    return encrypted;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

interface AuthProgress {
  /** The messages to forward to psql. */
  readonly forward: Buffer;
  /** An incomplete message, or the data that follows authentication. */
  readonly rest: Buffer;
  readonly state: "pending" | "in" | "refused";
}

/** Inspects the server's messages until authentication completes. */
export function login(received: Buffer): AuthProgress {
  const forward: Buffer[] = [];
  for (let rest = received; ;) {
    const size = rest.length < 5 ? 0 : 1 + rest.readInt32BE(1);
    const result = (state: AuthProgress["state"]): AuthProgress => ({ forward: Buffer.concat(forward), rest, state });
    if (size > MESSAGE_MAX) return result("refused");
    if (size === 0 || rest.length < size) return result("pending");
    const message = rest.subarray(0, size);
    const authType = message[0] === 0x52 /* R */ && size >= 9 ? message.readInt32BE(5) : null;
    if (authType !== null && !Object.values(AUTHENTICATION).includes(authType)) return result("refused");
    forward.push(authType === AUTHENTICATION.sasl ? SCRAM_ONLY_MESSAGE : message);
    rest = rest.subarray(size);
    if (authType === AUTHENTICATION.ok) return { forward: Buffer.concat(forward), rest, state: "in" };
  }
}

/** Offers SCRAM without channel binding, because the connection between psql and the proxy is not encrypted. */
const SCRAM_ONLY_MESSAGE = message("R", Buffer.from([0, 0, 0, AUTHENTICATION.sasl]), Buffer.from("SCRAM-SHA-256\0\0"));

function errorResponse(code: string, text: string): Buffer {
  return message("E", Buffer.from(`SFATAL\0VFATAL\0C${code}\0M${text}\0\0`));
}

function message(kind: string, ...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  const head = Buffer.alloc(5);
  head.write(kind);
  head.writeInt32BE(4 + body.length, 1);
  return Buffer.concat([head, body]);
}
