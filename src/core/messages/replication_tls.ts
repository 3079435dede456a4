/**
 * What a node's replication port offers, as its own sidecar observed in a TLS handshake:
 * design/replication.md#replication-tls
 *
 * - `unknown`: the server has not run since the sidecar started.
 * - `off`: no TLS.
 * - `ca`: a valid certificate of the cluster's CA.
 * - `channel_binding`: a certificate to which SCRAM authentication can be bound.
 * - `unverified`: a certificate with neither property.
 */
export type TlsOffer = "unknown" | "off" | "unverified" | "ca" | "channel_binding" | "ca_and_channel_binding";

export function offersTls(offer: TlsOffer | undefined): boolean {
  return offer !== undefined && offer !== "unknown" && offer !== "off";
}
