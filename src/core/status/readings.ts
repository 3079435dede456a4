/** Measurements that a node exports as metrics. They change too often to be part of its published status. */

import { operatorReason } from "../messages/admin_requests.js";
import type { State } from "../state/state.js";

/** An absent value is unknown, or does not apply to the node's role. */
export interface Readings {
  readonly ids?: readonly { readonly kind: string; readonly left: number }[];
  /** The age of the oldest transaction ID that each kind of holder keeps VACUUM from freezing. */
  readonly horizons?: readonly { readonly holder: string; readonly age: number }[];
  readonly capacities?: readonly Capacity[];
  readonly certificates?: readonly CertificateValidity[];
  /** Exact. A trend cannot be computed from the rounded value in the status. */
  readonly freeBytes?: number | undefined;
  readonly replayStalenessMs?: number;
  readonly failoverAgeMs?: number | null;
  readonly isFailsafeReady?: boolean;
  readonly hotBytes?: number | null;
  readonly cachedHotBytes?: number | null;
}

export interface Capacity {
  readonly parameter: "max_connections" | "max_prepared_transactions" | "max_wal_senders" | "max_replication_slots";
  readonly used: number;
  readonly limit: number;
}

export interface CertificateValidity {
  readonly certificate: "node" | "ca" | "postgres";
  /** Unix time. */
  readonly notAfterMs: number;
  readonly lifetimeMs: number;
}

/** The time since this node became leader. Null after a bootstrap, a requested leader change or a sidecar restart. */
export function failoverAgeMs({ volatile: { leading } }: State, nowMs: number): number | null {
  if (leading?.establishedMs == null) return null;
  const { bootstrapping, recruited, cause } = leading.request;
  return bootstrapping || recruited.length === 0 || operatorReason(cause) !== null
    ? null
    : nowMs - leading.establishedMs;
}
