/** Status fields and actions for relays (design/regions.md#relays). */

import type { NodeId } from "../ruleset/ruleset.js";
import type { Term } from "../wal/position.js";

export interface RelayAssignment {
  readonly node: NodeId;
  readonly relay: NodeId;
}

/** All fields are absent on a node without a region, and in versions without relays. */
export interface RelayStatus {
  /** Follower only: the relay from which it is configured to stream. Absent if it streams from the leader. */
  readonly upstream?: NodeId;
  /** Leader only: the nodes that should stream from a relay. */
  readonly relays?: readonly RelayAssignment[];
  /** The nodes that have a slot on this relay in the current term. */
  readonly relaying?: readonly NodeId[];
  /** This node's walreceiver streams from the leader, so PostgreSQL forwards WAL as soon as it is flushed. */
  readonly canRelay?: boolean;
  /** This node would stream from a relay. */
  readonly acceptsRelay?: boolean;
}

/**
 * Forward the WAL of this term to exactly these nodes. Creates their relay slots, and drops all others with their
 * connections. Reports `relayed_set`. `revoke` drops all relay slots.
 */
export interface SetRelayed {
  readonly kind: "set_relayed";
  readonly term: Term;
  readonly nodes: readonly NodeId[];
}
