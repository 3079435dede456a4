import { expect, test } from "vitest";
import type { TlsOffer } from "../../../../../src/core/messages/replication_tls.js";
import type { State } from "../../../../../src/core/state/state.js";
import { PeerOffers } from "../../../../../src/sidecar/node/replication_tls/peer_offers.js";

/** `old` is a sidecar that reports no offer, and `gone` one that is also disconnected. */
function peers(offers: Readonly<Record<string, TlsOffer | "old" | "gone">>): State["volatile"]["peers"] {
  const entries = Object.entries(offers).map(([id, offer]) => [
    id,
    { id, connected: offer !== "gone", status: offer === "old" || offer === "gone" ? {} : { replicationTls: offer } },
  ]);
  return Object.fromEntries(entries);
}

test("an offer is unknown until the node reports it, and survives a restart of its sidecar", () => {
  const offers = new PeerOffers(["n2"]);
  expect(offers.of("n2")).toBe("unknown");
  expect([offers.update(peers({ n2: "old" })), offers.of("n2")]).toEqual([["n2"], "off"]);
  expect([offers.update(peers({ n2: "ca" })), offers.of("n2")]).toEqual([["n2"], "ca"]);
  expect([offers.update(peers({ n2: "unknown" })), offers.of("n2")]).toEqual([[], "ca"]);
});

test.for([
  [{}, false],
  [{ n2: "gone" }, false],
  [{ n2: "off" }, true],
  [{ n2: "ca", joining: "old" }, false],
  [{ n2: "ca", removed: "gone" }, true],
] as const)("whether all nodes can encrypt: %j", ([reported, expected]) => {
  const offers = new PeerOffers(["n2"]);
  offers.update(peers(reported));
  expect(offers.canAllEncrypt).toBe(expected);
});
