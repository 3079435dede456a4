/** Deadlines for queries. A frozen server or a failed host neither responds nor closes its connections. */

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { Client } from "pg";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { abortAfter, withTimeout } from "../../platform/polling.js";
import { destroyClient } from "./destroy_client.js";

/** For statements that wait for no quorum, checkpoint or application. */
const RESPONSE_MS = 10_000;

/** Settles like `work`, which uses this client. After `ms`, closes the connection and rejects with ETIMEDOUT. */
export function requireResponse<T>(client: Client, work: Promise<T>, ms = RESPONSE_MS): Promise<T> {
  return withTimeout(work, ms, () => {
    destroyClient(client);
    throw new Failure("ETIMEDOUT", `the server did not respond within ${ms / 1000} s`);
  });
}

const PROBE_MS = 10_000;
const FAILED_PROBES_MAX = 3;

/**
 * For a connected client whose statements may take hours. While a statement gets no data, this tests the server with
 * new connections, and fails the statement once three in a row get no response. TCP keepalives do not suffice: none are
 * sent while data is unacknowledged, and the kernel of a frozen server responds to them.
 */
export function requireLiveServer(client: Client, probeMs = PROBE_MS): void {
  const socket = client.connection.stream as Socket;
  const { remoteAddress: host, remotePort: port } = socket;
  if (host === undefined || port === undefined) return;
  let [bytesRead, failures] = [socket.bytesRead, 0];
  // `readyForQuery` is missing from the type declarations of `pg`.
  const isSilent = () =>
    (client as { readyForQuery?: boolean }).readyForQuery === false && socket.bytesRead === bytesRead;
  const check = async () => {
    failures = isSilent() && !(await responds(host, port, probeMs)) && isSilent() ? failures + 1 : 0;
    bytesRead = socket.bytesRead;
    if (failures >= FAILED_PROBES_MAX)
      socket.destroy(new Failure("ETIMEDOUT", `the server at ${host}:${port} has stopped responding`));
  };
  const timer = new Periodic(check, { intervalMs: probeMs }).start();
  socket.once("close", () => void timer.stop());
}

/** A running server closes an empty connection in return, without logging an error. A live host can also refuse it. */
async function responds(host: string, port: number, withinMs: number): Promise<boolean> {
  const socket = connect({ host, port }).unref().resume().end();
  try {
    await once(socket, "close", { signal: abortAfter(withinMs) });
    return true;
  } catch (error) {
    return hasCode(error, "ECONNREFUSED", "ECONNRESET");
  } finally {
    socket.destroy();
  }
}
