/** Tests new connections to PostgreSQL, without logging in. */
import { once } from "node:events";
import { createConnection, isIP, type Socket } from "node:net";
import { type ConnectionOptions, checkServerIdentity, connect, type SecureContext } from "node:tls";
import { errorMessage } from "../../../platform/errors.js";
import { hostResolver, socketLookup } from "../../../platform/host_resolver.js";
import { withTimeout } from "../../../platform/polling.js";
import type { HostPort } from "../decide/node_view.js";

export interface ServerTls {
  /** PgBouncer's `server_tls_sslmode`. */
  readonly mode: string;
  readonly context?: SecureContext;
}

/** An SSLRequest message. A running postmaster responds with one byte, before authentication. */
const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 4, 210, 22, 47]);

/**
 * Connects as PgBouncer does, and closes before the startup message, which only `log_connections` logs.
 * @param tls null for TCP only.
 * @returns why the connection failed, or null on success.
 */
export function probeServer(address: HostPort, tls: ServerTls | null, timeoutMs: number): Promise<string | null> {
  // A name with several addresses fails with an AggregateError, which has no message.
  return probe(address, tls, timeoutMs).catch((error: unknown) =>
    (error instanceof AggregateError ? error.errors : [error]).map(errorMessage).join(", ").trim(),
  );
}

/** Like `probeServer`, but also returns null if the server is not reachable, or is shutting down. */
export function probeCertificate(address: HostPort, tls: ServerTls | null, timeoutMs: number): Promise<string | null> {
  return probe(address, tls, timeoutMs).catch(() => null);
}

/** @returns why the server's TLS is unacceptable, or null. @throws if the exchange fails before that is known. */
async function probe({ host, port }: HostPort, tls: ServerTls | null, timeoutMs: number): Promise<string | null> {
  await hostResolver.prepare(host);
  const socket = createConnection({ host, port, lookup: socketLookup() });
  const result = once(socket, "connect").then(() =>
    tls === null ? closeCleanly(socket) : negotiate(socket, host, tls),
  );
  try {
    return await withTimeout(result, timeoutMs, () =>
      Promise.reject(new Error(`no response within ${timeoutMs / 1000} s`)),
    );
  } finally {
    socket.destroy();
  }
}

/** Only a running server closes its side in return: the kernel also accepts connections for a frozen one. */
async function closeCleanly(socket: Socket): Promise<null> {
  await once(socket.resume().end(), "close");
  return null;
}

export function tlsOptions(host: string, { mode, context }: ServerTls): ConnectionOptions {
  return {
    host,
    ...(isIP(host) === 0 ? { servername: host } : {}),
    ...(context === undefined ? {} : { secureContext: context }),
    // Unlike Node.js, PgBouncer also accepts an IP address as the common name.
    checkServerIdentity: (name, certificate) =>
      mode === "verify-full" && certificate.subject?.CN !== name ? checkServerIdentity(name, certificate) : undefined,
  };
}

async function negotiate(socket: Socket, host: string, tls: ServerTls): Promise<string | null> {
  const { mode } = tls;
  socket.write(SSL_REQUEST);
  const [response] = await Promise.race([once(socket, "data"), once(socket, "end")]);
  if (String(response) === "N") return mode === "prefer" ? null : "the server does not offer TLS";
  if (String(response) !== "S") throw new Error("the server rejected the connection");
  // The result is evaluated below, because the server would log an aborted connection.
  const secure = connect({ socket, ...tlsOptions(host, tls), rejectUnauthorized: false });
  // `once` reports the first error. Others may follow when the socket is destroyed.
  secure.on("error", () => undefined);
  await once(secure, "secureConnect");
  await closeCleanly(secure);
  if (secure.authorized || !mode.startsWith("verify")) return null;
  return `could not verify the server's certificate: ${secure.authorizationError}`;
}

/** Whether the server responds at all. One that offers TLS logs this probe. */
export function isPostgresReachable({ host, port }: HostPort, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ host, port, lookup: socketLookup() }, () => socket.write(SSL_REQUEST));
    const end = (reachable: boolean) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(reachable);
    };
    const timer = setTimeout(() => end(false), timeoutMs);
    socket.on("error", () => end(false));
    socket.on("close", () => end(false));
    socket.on("data", () => end(true));
  });
}
