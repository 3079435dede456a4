/** TLS options for connections to another node's server: design/replication.md#replication-tls */
import type { ClientConfig } from "pg";

/** The connection must use TLS. A clone's child process receives this as JSON. */
export interface TlsRequirement {
  /** The CA certificates in PEM format that must have signed the server's certificate, or null to accept any. */
  readonly ca: string | null;
  /** A file with the cluster's CA certificates, for libpq. */
  readonly caFile: string;
  /** Whether SCRAM must prove that the holder of the certificate knows the password. */
  readonly channelBinding: boolean;
  /** The node has not reported what its server offers. */
  readonly isAssumed: boolean;
}

export interface PgTlsOptions extends Pick<ClientConfig, "ssl"> {
  /** An option of `ScramClient`. */
  readonly requireChannelBinding?: boolean;
}

/** Host names are not checked, because a node keeps its certificate when its address changes. */
export function pgTlsOptions(tls: TlsRequirement | undefined): PgTlsOptions {
  if (tls === undefined) return {};
  const ssl =
    tls.ca === null
      ? { rejectUnauthorized: false }
      : { rejectUnauthorized: true, ca: tls.ca, checkServerIdentity: () => undefined };
  return { ssl, requireChannelBinding: tls.channelBinding };
}

/** A path that cannot exist. By default libpq verifies against root.crt and root.crl in ~/.postgresql. */
const NO_FILE = "/dev/null/none";

/** https://www.postgresql.org/docs/current/libpq-ssl.html */
export function libpqTlsOptions(tls: TlsRequirement | undefined): Readonly<Record<string, string>> {
  if (tls === undefined) return {};
  return {
    sslmode: tls.ca === null ? "require" : "verify-ca",
    sslrootcert: tls.ca === null ? NO_FILE : tls.caFile,
    sslcrl: NO_FILE,
    channel_binding: tls.channelBinding ? "require" : "disable",
    // With a Kerberos ticket, libpq would use GSSAPI encryption instead, which has no channel binding.
    gssencmode: "disable",
  };
}
