/** Checks that PgBouncer verifies the servers of a cluster with TLS, and that each of them would pass. */
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { iniLines, PGBOUNCER_SETTINGS, serverTlsSettings } from "../../../config/pgbouncer_settings.js";
import { postgresCertificates } from "../../../config/postgres_tls.js";
import type { HostPort } from "../decide/node_view.js";
import { errorFinding, type Finding, warningFinding } from "./finding.js";
import type { Inspection } from "./inspect.js";
import type { NodeAddress } from "./node_addresses.js";
import { probeCertificate } from "./server_probe.js";
import { readServerTls } from "./tls_files.js";

const TIMEOUT_MS = PGBOUNCER_SETTINGS.server_connect_timeout * 1000;

const modeOf = (config: Inspection["config"]) => String(config.get("server_tls_sslmode") ?? "disable");

/**
 * The setting applies to all of PgBouncer's servers, so nothing is expected of it while one may lack TLS.
 * @param from the standalone source of a migration.
 */
export function checkServerVerification(
  config: Inspection["config"],
  clusters: readonly ClusterConfig[],
  from?: HostPort,
): readonly Finding[] {
  const mode = modeOf(config);
  const certificates = clusters.map(postgresCertificates);
  if (mode.startsWith("verify") || from !== undefined || clusters.length === 0 || certificates.includes(null))
    return [];
  const effect = ["disable", "allow"].includes(mode) ? "does not encrypt its connections to" : "does not verify";
  const caFile = certificates.includes("own") ? undefined : clusters[0]?.nodes[0]?.tls?.ca;
  const what = `server_tls_sslmode is ${mode}: PgBouncer ${effect} PostgreSQL, although the cluster uses TLS`;
  return [warningFinding("server_not_verified", what, iniLines(serverTlsSettings(caFile ?? "CA_FILE")).join(", "))];
}

/** Connects to each server as PgBouncer would once it leads. A server that is down is left to `quorate status`. */
export async function checkServerCertificates(
  { config, pid }: Pick<Inspection, "config" | "pid">,
  nodes: readonly NodeAddress[],
): Promise<readonly Finding[]> {
  if (!modeOf(config).startsWith("verify")) return [];
  const { tls, findings } = await readServerTls(config, pid);
  const check = async (node: NodeAddress) => {
    const failure = await probeCertificate(node, tls, TIMEOUT_MS);
    if (failure === null) return [];
    const what = `PgBouncer cannot connect to ${node.node} at ${node.host}:${node.port}: ${failure}`;
    const next =
      "add the server's CA to server_tls_ca_file, and give the server a certificate for that host. To accept any " +
      "host name, set server_tls_sslmode = verify-ca";
    return [errorFinding("server_tls_failed", what, next)];
  };
  // PgBouncer runs as the same user, and fails every connection without these files.
  const unreadable = findings.map(({ code, what, next }) => errorFinding(code, what, next));
  return [...unreadable, ...(await Promise.all(nodes.map(check))).flat()];
}
