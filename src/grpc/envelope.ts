/** The header of every message, and the checks that reject messages meant for another cluster or node. */

import { withHint } from "../core/failure.js";
import type { Sender } from "../core/messages/nodes.js";
import type { NodeId } from "../core/ruleset/ruleset.js";

/** An inclusive range of supported protocol versions. */
export interface ProtocolRange {
  readonly min: number;
  readonly max: number;
}

/** The protocol versions that this build supports. 0.8.0 announces only 1, like the releases before it. */
export const PROTOCOL: ProtocolRange = Object.freeze({ min: 1, max: 2 });

export interface Envelope {
  readonly cluster: string;
  readonly protocol: ProtocolRange;
  /** Null in requests from the CLI. */
  readonly sender: Sender | null;
  /** Null in responses, and in requests that any node may handle. */
  readonly to: NodeId | null;
}

export interface ClusterIdentity {
  readonly cluster: string;
  readonly protocol: ProtocolRange;
}

/**
 * Returns an error if the message belongs to another cluster or an incompatible protocol version. System identifiers
 * and incarnations are checked by the core: a node whose bootstrap failed halfway has its own data, and the others must
 * still be able to recruit it.
 */
export function checkCompatibility(envelope: Envelope, local: ClusterIdentity): string | undefined {
  if (envelope.cluster !== local.cluster) {
    return withHint(
      `cluster name mismatch: the receiver belongs to cluster ${local.cluster}, the sender to cluster ` +
        `${envelope.cluster}`,
      "check the node addresses in both configurations",
    );
  }
  const { min, max } = envelope.protocol;
  if (max < local.protocol.min || min > local.protocol.max) {
    return withHint(
      `protocol version mismatch: the receiver supports ${formatRange(local.protocol)}, the sender ` +
        `${formatRange(envelope.protocol)}`,
      "upgrade the older of the two",
    );
  }
  return undefined;
}

/** Returns an error if a request is not addressed to `self`, or claims to come from it. */
export function checkRecipient(envelope: Envelope, self: NodeId): string | undefined {
  const { sender, to } = envelope;
  if (to !== self) {
    return withHint(
      `node name mismatch: a message for ${to ?? "no node"} reached node ${self}`,
      `correct the address of ${to ?? "the receiver"} in the configuration`,
    );
  }
  if (sender?.node === self) {
    return withHint(
      `duplicate node name: both the sender and the receiver are named ${self}`,
      "give every node a unique name",
    );
  }
  return undefined;
}

function formatRange({ min, max }: ProtocolRange): string {
  return min === max ? `${min}` : `${min} to ${max}`;
}
