import { lookUp } from "../../../core/lookup.js";
import type { TlsOffer } from "../../../core/messages/replication_tls.js";
import type { NodeId } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";

type Peers = State["volatile"]["peers"];

/** What the servers of the other nodes offer. Only their statuses, which are authenticated, can change it. */
export class PeerOffers {
  private readonly offers = new Map<NodeId, TlsOffer>();
  private peers: Peers | null = null;
  /** Whether every other node has reported that it connects with TLS where that is offered. */
  canAllEncrypt: boolean;

  /** @param configured the other nodes in the configuration. */
  constructor(private readonly configured: readonly NodeId[]) {
    this.canAllEncrypt = configured.length === 0;
  }

  of(node: NodeId): TlsOffer {
    return this.offers.get(node) ?? "unknown";
  }

  /** Returns the nodes whose offer has changed. */
  update(peers: Peers): readonly NodeId[] {
    if (peers === this.peers) return [];
    this.peers = peers;
    const changed: NodeId[] = [];
    let canAllEncrypt = this.configured.every((id) => lookUp(peers, id)?.status?.replicationTls !== undefined);
    for (const { id, status, connected } of Object.values(peers)) {
      if (status === null) continue;
      // A removed node stays among the peers, but is not connected.
      if (status.replicationTls === undefined && connected) canAllEncrypt = false;
      const offer = status.replicationTls ?? "off";
      // A restarted sidecar has not checked its server yet. Keeping the last offer avoids two reconnections.
      if (offer === "unknown" || offer === this.offers.get(id)) continue;
      this.offers.set(id, offer);
      changed.push(id);
    }
    this.canAllEncrypt = canAllEncrypt;
    return changed;
  }
}
