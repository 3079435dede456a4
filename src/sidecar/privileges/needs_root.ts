import type { NodeConfig } from "../../config/cluster_config.js";
import type { FromRoot } from "./drop_privileges.js";
import { UNPRIVILEGED } from "./open_ports.js";

/**
 * Why a sidecar that was root once, and is Postgres' user for good, cannot begin anew with these values; null: it can.
 * Root has opened the low ports, and the process that reads the TLS files as root knows the old paths alone.
 */
export function needsRoot(now: NodeConfig, next: NodeConfig, { tlsFiles }: FromRoot): string | null {
  if (tlsFiles !== null && JSON.stringify(now.tls) !== JSON.stringify(next.tls))
    return "only root may read the TLS files, and the file names others than before";
  const low = [next.port, next.http.port].find((port) => port !== null && port < UNPRIVILEGED);
  return low == null ? null : `only root may open the port ${low}`;
}
