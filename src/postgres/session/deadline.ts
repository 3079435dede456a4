/** Deadlines for queries. A frozen server or a failed host neither responds nor closes its connections. */
import type { Client } from "pg";
import { CodedError } from "../../platform/errors.js";
import { withTimeout } from "../../platform/polling.js";
import { destroyClient } from "./destroy_client.js";

/** For statements that wait for no quorum, checkpoint or application. */
const RESPONSE_MS = 10_000;

/** Settles like `work`, which uses this client. After `ms`, closes the connection and rejects with ETIMEDOUT. */
export function requireResponse<T>(client: Client, work: Promise<T>, ms = RESPONSE_MS): Promise<T> {
  return withTimeout(work, ms, () => {
    destroyClient(client);
    throw new CodedError("ETIMEDOUT", `the server did not respond within ${ms / 1000} s`);
  });
}
