import { HOST } from "../../../src/local_cluster/plan.js";
import { identifySystem } from "../../../src/postgres/replication/connection.js";

const TIMEOUT_MS = 5_000;

/** Whether the replication role can log in on this port with this password, over TLS. */
export async function replicationLogsIn(port: number, password: string): Promise<boolean> {
  const target = { host: HOST, port, user: "quorate_replication", password, ssl: { rejectUnauthorized: false } };
  return identifySystem({ ...target, applicationName: "tried", connectTimeoutMs: TIMEOUT_MS }).then(
    () => true,
    () => false,
  );
}
