import { constants } from "node:crypto";
import { createSecureContext, type PeerCertificate, type SecureContext, type SecureContextOptions } from "node:tls";
import { type ChannelCredentials, ChannelCredentials as Credentials } from "@grpc/grpc-js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { describeNodeMismatch } from "../platform/tls/identity.js";
import type { TlsMaterial } from "../platform/tls/material.js";

/** TLS parameters for connecting to a node. */
export interface DialTls {
  readonly cluster: string;
  /** The node whose certificate the server must present. */
  readonly expected: NodeId;
  readonly material: TlsMaterial;
}

/** Both ends are Quorate, so older TLS versions are not needed. */
const VERSION = "TLSv1.3";
/** Prefix that identifies our own messages inside the errors of grpc-js. */
export const UNTRUSTED_MARKER = "stranger: ";

export const NO_TLS = "the peer does not use TLS; set `tls` in its configuration too";

const contexts = new WeakMap<TlsMaterial, SecureContext>();

export function contextOptions({ ca, cert, key }: TlsMaterial): SecureContextOptions {
  // Disable session resumption: OpenSSL does not verify the certificate again, although it may have expired.
  return { ca, cert, key, minVersion: VERSION, secureOptions: constants.SSL_OP_NO_TICKET };
}

export function dialCredentials({ cluster, expected, material }: DialTls): ChannelCredentials {
  let context = contexts.get(material);
  if (context === undefined) {
    context = createSecureContext(contextOptions(material));
    contexts.set(material, context);
  }
  return Credentials.createFromSecureContext(context, {
    // Verify the node name instead of the host name, because a node can be reached at any address.
    checkServerIdentity: (_host: string, { subjectaltname }: PeerCertificate) => {
      const mismatch = describeNodeMismatch(subjectaltname, cluster, expected);
      return mismatch === undefined ? undefined : new Error(`${UNTRUSTED_MARKER}the peer certificate ${mismatch}`);
    },
  });
}

/** The SNI name for the handshake. It must be a DNS name, and `host` is often an IP address. */
export function serverName({ cluster, expected }: DialTls): string {
  return `${expected}.${cluster}`;
}

/** OpenSSL's verification errors. Node.js reports a code for incoming connections and a message for outgoing ones. */
const VERIFY_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/CERT_HAS_EXPIRED|certificate has expired/, "has expired; renew it"],
  [/CERT_NOT_YET_VALID|certificate is not yet valid/, "is not yet valid; check the clocks on both hosts"],
  [
    /UNABLE_TO_VERIFY_LEAF_SIGNATURE|UNABLE_TO_GET_ISSUER_CERT_LOCALLY|SELF_SIGNED|CERT_SIGNATURE_FAILURE|unable to verify the first certificate|unable to get (?:local )?issuer certificate|self.signed certificate|certificate signature failure/,
    "is signed by an untrusted certificate authority (CA); issue all certificates with the same CA, " +
      "or add both CAs to `tls.ca`",
  ],
  [
    /INVALID_PURPOSE|unsuitable certificate purpose|unsupported certificate purpose/,
    "has an unsuitable purpose; issue it with the extended key usages clientAuth and serverAuth",
  ],
];

/** Completes a sentence that begins with "the peer certificate". */
export function describeVerifyError(error: string): string | undefined {
  return VERIFY_ERRORS.find(([pattern]) => pattern.test(error))?.[1];
}

/** Explains the details of a failed gRPC connection if the peer is untrusted. Undefined for any other failure. */
export function describeUntrustedPeer(details: string): string | undefined {
  const mismatch = details.split(UNTRUSTED_MARKER)[1];
  if (mismatch !== undefined) return `peer not trusted: ${mismatch.replace(/\. Resolution note: *$/, "")}`;
  const verifyError = describeVerifyError(details);
  if (verifyError !== undefined) return `peer not trusted: the peer certificate ${verifyError}`;
  if (/wrong version number|packet length too long/i.test(details))
    return `peer not trusted: ${NO_TLS}, and restart it`;
  if (/\balert\b/.test(details))
    return `peer not trusted: TLS handshake failed (${details.slice(0, 200)}); see the peer's log`;
  return undefined;
}
