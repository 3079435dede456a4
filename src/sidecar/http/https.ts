/** HTTPS and plain HTTP share one port, so that clients can change over one at a time: docs/security/tls.md#https-on-the-health-port */
import { constants } from "node:crypto";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { createSecureContext, type SecureContext, TLSSocket } from "node:tls";
import type { HttpResponse, Request } from "./connection.js";
import type { RequestScheduler } from "./scheduling.js";

interface Certificate {
  readonly cert: string;
  readonly key: string;
}

export interface Https {
  readonly required: boolean;
  /** A renewal replaces the object. While it is null, handshakes fail. */
  readonly certificate: Certificate | null;
}

/** The first byte that a TLS client sends. No HTTP request begins with it. */
export const TLS_HANDSHAKE = 0x16;
export const TLS_OPTIONS = { minVersion: "TLSv1.2", secureOptions: constants.SSL_OP_NO_RENEGOTIATION } as const;
/** A container's probes cannot change while it runs, but its configuration can, and a failed probe kills it. */
export const PROBE_PATHS = ["/health", "/liveness", "/readiness"];
export const HTTPS_REQUIRED = { status: 403, type: "text/plain; charset=utf-8", body: "this port requires HTTPS\n" };

/** Responds to plain HTTP while HTTPS is required. */
export async function answerProbeOnly(
  request: Request,
  answer: (request: Request) => Promise<HttpResponse>,
): Promise<HttpResponse> {
  return PROBE_PATHS.includes(request.url.split("?", 1)[0] ?? "")
    ? { ...(await answer(request)), body: "" }
    : HTTPS_REQUIRED;
}

/** Consumes no input. Destroys a socket that sends nothing in time, and then never calls back. */
export function detectTls(socket: Socket, timeoutMs: number, detected: (isTls: boolean) => void): void {
  const close = () => socket.destroy();
  const timer = setTimeout(close, timeoutMs);
  socket
    .on("error", close)
    .once("end", close)
    .once("close", () => clearTimeout(timer));
  socket.once("data", (chunk: Buffer) => {
    clearTimeout(timer);
    socket.off("end", close).pause().unshift(chunk);
    detected(chunk[0] === TLS_HANDSHAKE);
  });
}

const contexts = new WeakMap<Certificate, SecureContext>();

/**
 * A handshake blocks the event loop, with an RSA key for several milliseconds, so a burst of them could outlast the
 * leader's lease. OpenSSL therefore receives each chunk of input in a turn of the scheduler.
 */
export function acceptTls(socket: Socket, certificate: Certificate, scheduler: RequestScheduler): TLSSocket {
  const secureContext =
    contexts.get(certificate) ?? createSecureContext({ ...TLS_OPTIONS, cert: certificate.cert, key: certificate.key });
  contexts.set(certificate, secureContext);
  const paced = new Duplex({
    read: () => void socket.resume(),
    write: (chunk, _encoding, done) => void socket.write(chunk, done),
    final: (done) => void socket.end(done),
  });
  const forward = (chunk: Buffer | null) => {
    socket.pause();
    void scheduler.next().then(() => socket.destroyed || paced.push(chunk));
  };
  const secure = new TLSSocket(paced, { isServer: true, secureContext });
  socket
    .on("data", forward)
    .once("end", () => forward(null))
    .once("close", () => secure.destroy());
  return secure.once("close", () => socket.destroy());
}
