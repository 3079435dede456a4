/** What the configuration file implies about the certificates that PostgreSQL presents to clients. */
import type { ClusterConfig } from "./cluster_config.js";

/**
 * Returns whose certificates the data nodes present: `cluster` for those of `tls`, `own` for `ssl_cert_file`, or null
 * if a node may offer no TLS.
 */
export function postgresCertificates({ nodes }: Pick<ClusterConfig, "nodes">): "cluster" | "own" | null {
  const servers = nodes.filter(({ witness }) => !witness);
  const isOff = (value = "on") => !/^(on|t|y|1)/i.test(value);
  if (servers.some(({ tls, postgres }) => tls == null || isOff(postgres.settings.ssl))) return null;
  return servers.some(({ postgres }) => postgres.settings.ssl_cert_file !== undefined) ? "own" : "cluster";
}
