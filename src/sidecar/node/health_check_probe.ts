/** Sends one health check to another node. */

import { once } from "node:events";
import { request } from "node:http";
import { connect, type LookupFunction } from "node:net";
import { connect as connectTls } from "node:tls";
import type { HttpConfig } from "../../config/cluster_config.js";
import type { HttpAddress } from "../../core/messages/informational.js";
import { errorMessage } from "../../platform/errors.js";
import { abortAfter } from "../../platform/polling.js";
import type { PathResult } from "../../postgres/monitoring/client_path_monitor.js";

const CONNECT_TIMEOUT_MS = 2_000;

export interface HealthCheckAddress {
  readonly host: string;
  readonly port: number;
  readonly isHttps: boolean;
  readonly lookup?: LookupFunction;
}

export interface HealthCheck {
  readonly path: "/primary" | "/liveness";
  /** How long a host that has accepted the connection may take, as when it is overloaded. */
  readonly responseMs: number;
  /** The result after that time. */
  readonly ifSlow: "failed" | "unknown";
}

export function httpAddressOf({ host, port, https }: HttpConfig): HttpAddress {
  return { host, port, isHttps: https === "required" };
}

/**
 * Never rejects. The request contains no secret, and a forged success at most moves the primary, so the certificate is
 * not verified.
 */
export async function probeHealthCheck(
  { isHttps, ...address }: HealthCheckAddress,
  { path, responseMs, ifSlow }: HealthCheck,
): Promise<PathResult> {
  const failed = (error: string): PathResult => ({ kind: "failed", error, failsLogin: false });
  const socket = connect({ ...address, timeout: CONNECT_TIMEOUT_MS });
  let signal: AbortSignal | undefined;
  try {
    socket.once("timeout", () => socket.destroy(new Error("the connection timed out")));
    await once(socket, "connect");
    socket.setTimeout(0);
    signal = abortAfter(responseMs);
    const createConnection = () => (isHttps ? connectTls({ socket, rejectUnauthorized: false }) : socket);
    const sent = request({ host: address.host, port: address.port, method: "OPTIONS", path, createConnection });
    // `once` reports the first error. Another follows when the socket is destroyed.
    const [response] = await once(sent.on("error", () => undefined).end(), "response", { signal });
    await once(response.resume(), "end", { signal });
    return response.statusCode === 200 ? { kind: "passed" } : failed(`HTTP status ${response.statusCode}`);
  } catch (error) {
    if (signal?.aborted)
      return ifSlow === "failed" ? failed(`no response within ${responseMs / 1000} s`) : { kind: ifSlow };
    // A name with several addresses fails with an AggregateError, which has no message.
    return failed((error instanceof AggregateError ? error.errors : [error]).map(errorMessage).join(", "));
  } finally {
    socket.destroy();
  }
}
