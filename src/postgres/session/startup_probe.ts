/**
 * Sends a startup packet as a client would and reads the first response. A reload of pg_hba.conf reports no result, so
 * this is how the sidecar verifies client access: design/sessions.md#client-access
 */

import { connect, type Socket } from "node:net";
import { type StarvationProbe, withTimeoutUnlessStarved } from "../../platform/scheduling/starvation.js";
import { UnixSocket } from "../../platform/unix_socket.js";
import { socketFile } from "./socket_dir.js";

/** A host that starts with `/` is a socket directory, as in libpq. */
export interface ProbeTarget {
  readonly host: string;
  readonly port: number;
}

/**
 * `closed`: rejected by pg_hba.conf (28000). `open`: the server requested a password. `unknown`: anything else, such as
 * a server that is starting up, has too many connections or does not respond.
 */
export type ProbeResponse =
  | { readonly kind: "closed" }
  | { readonly kind: "open" }
  | {
      readonly kind: "unknown";
      readonly reason: string;
      /** The SQLSTATE, if the server returned an error. */
      readonly code?: string | undefined;
      readonly timedOut?: true;
    };

/** This role does not exist, but PostgreSQL requests a password for unknown roles too. */
export const PROBE_ROLE = "quorate_probe";

const PROTOCOL_3 = 196608;
const REFUSED_BY_HBA = "28000";
const TOO_MANY_CONNECTIONS = "53300";
const AUTHENTICATION_SASL = 10;
/** Far larger than an ErrorResponse with detail and hint. */
const RESPONSE_BYTES_MAX = 16_384;

/** Never rejects. Failures yield `unknown`. */
export async function probe(
  target: ProbeTarget,
  timeoutMs: number,
  starvation?: StarvationProbe,
): Promise<ProbeResponse> {
  const attempt = async (packet: Buffer) => {
    const socket = target.host.startsWith("/")
      ? new UnixSocket().connect(socketFile(target.host, target.port))
      : connect({ host: target.host, port: target.port });
    const timedOut = (): ProbeResponse => ({
      kind: "unknown",
      reason: `no response within ${timeoutMs} ms`,
      timedOut: true,
    });
    return withTimeoutUnlessStarved(exchange(socket, packet), timeoutMs, starvation, timedOut).finally(() =>
      socket.destroy(),
    );
  };
  const response = await attempt(startupPacket());
  if (response.kind !== "unknown" || response.code !== TOO_MANY_CONNECTIONS) return response;
  // The same hba lines apply to a logical replication connection, but `max_connections` does not.
  return attempt(startupPacket("replication\0database\0"));
}

function exchange(socket: Socket, packet: Buffer): Promise<ProbeResponse> {
  return new Promise((finish) => {
    let received = Buffer.alloc(0);
    socket.on("connect", () => socket.write(packet));
    socket.on("data", (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      const response = parseProbeResponse(received);
      if (response !== null) finish(response);
    });
    socket.on("error", (error) => finish(unknown(error.message)));
    socket.on("close", () => finish(unknown("connection closed without a response")));
  });
}

export function startupPacket(more = ""): Buffer {
  const body = Buffer.from(`user\0${PROBE_ROLE}\0database\0postgres\0application_name\0${PROBE_ROLE}\0${more}\0`);
  const head = Buffer.alloc(8);
  head.writeInt32BE(head.length + body.length, 0);
  head.writeInt32BE(PROTOCOL_3, 4);
  return Buffer.concat([head, body]);
}

/** Parses the bytes received so far. Returns null while the first message is incomplete. */
export function parseProbeResponse(received: Buffer): ProbeResponse | null {
  if (received.length < 5) return null;
  const kind = String.fromCharCode(received.readUInt8(0));
  const length = received.readInt32BE(1);
  if (length < 4 || length > RESPONSE_BYTES_MAX) return unknown("the response is not from a PostgreSQL server");
  if (received.length < 1 + length) return null;
  const body = received.subarray(5, 1 + length);
  if (kind === "R" && body.length >= 4) {
    const request = body.readInt32BE(0);
    return request === AUTHENTICATION_SASL ? { kind: "open" } : unknown(`unexpected authentication request ${request}`);
  }
  if (kind !== "E") return unknown(`unexpected message type ${JSON.stringify(kind)}`);
  const fields = body.toString("utf8").split("\0");
  const code = fields.find((field) => field.startsWith("C"))?.slice(1);
  const message = fields.find((field) => field.startsWith("M"))?.slice(1);
  if (code === REFUSED_BY_HBA) return { kind: "closed" };
  return { kind: "unknown", reason: `${code ?? "no SQLSTATE"}: ${message ?? "no message"}`, code };
}

function unknown(reason: string): ProbeResponse {
  return { kind: "unknown", reason };
}
