import { existsSync } from "node:fs";
import { join } from "node:path";
import { type ClusterConfig, type NodeConfig, postgresDirOf } from "../../config/cluster_config.js";
import type { State } from "../../core/state/state.js";
import { isFormerMember } from "../../core/view/adoption.js";

/**
 * Whether Patroni may still need the HTTP port. It cannot start if a sidecar has taken the port while it was stopped,
 * and its port is unknown at that time. A copy from another host has Patroni's files, but no Patroni.
 */
export function isPortReservedForPatroni({ adopt }: ClusterConfig, node: NodeConfig, { volatile }: State): boolean {
  const { unmanaged } = volatile.postgres;
  if (adopt === true || unmanaged === null || isFormerMember(unmanaged)) return false;
  return existsSync(join(postgresDirOf(node), "patroni.dynamic.json"));
}
