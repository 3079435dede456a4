import { isIP } from "node:net";
import { isDeepStrictEqual } from "node:util";
import { libpqTlsOptions, type TlsRequirement } from "./replication_tls.js";

/** The address of a node's PostgreSQL server. */
export interface ServerAddress {
  readonly host: string;
  readonly port: number;
  /** Absent or null if no IP address is known, or if `host` is one. */
  readonly known?: KnownAddress | null;
  /** The last IP addresses of `host` while DNS is slow. They spare libpq and child processes a lookup. */
  readonly resolved?: readonly string[] | undefined;
  /** Undefined if the cluster has no `tls`, or the node has reported that its server offers none. */
  readonly tls?: TlsRequirement | undefined;
}

/** The IP address at which the host's sidecar was last reachable. */
export interface KnownAddress {
  readonly ip: string;
  /** The sidecar is reachable there now, so no DNS lookup is needed. Otherwise the host's address may have changed. */
  readonly current: boolean;
}

/**
 * Where the IP address of a host comes from.
 *
 * Example: db2 is `dns` until its sidecar responds at 10.0.0.2, and then `sidecar`. When that connection is lost, db2 is
 * `dns_or_last`: it may have moved, but a DNS outage must not make it unreachable.
 */
export type Resolution =
  | { readonly kind: "dns" }
  | { readonly kind: "sidecar"; readonly ip: string }
  | { readonly kind: "dns_or_last"; readonly ip: string };

export function resolutionOf({ known }: ServerAddress): Resolution {
  if (known == null) return { kind: "dns" };
  return { kind: known.current ? "sidecar" : "dns_or_last", ip: known.ip };
}

/** Returns the address with DNS taking precedence. The known IP address remains as a fallback. */
export function preferDns(address: ServerAddress): ServerAddress {
  return address.known == null ? address : { ...address, known: { ...address.known, current: false } };
}

export function isHostName(host: string): boolean {
  return isIP(host) === 0;
}

export function sameServerAddress(a: ServerAddress, b: ServerAddress): boolean {
  return a.host === b.host && a.port === b.port && a.known?.ip === b.known?.ip && isDeepStrictEqual(a.tls, b.tls);
}

/**
 * Returns the libpq parameters for an address. libpq connects to `hostaddr` and uses `host` for TLS. It tries the
 * entries of a list in turn, and resolves the name where `hostaddr` is empty.
 * https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-MULTIPLE-HOSTS
 */
export function libpqTarget(address: ServerAddress): Readonly<Record<string, string>> {
  const { host, port, resolved, tls } = address;
  const base = { host, port: String(port), ...libpqTlsOptions(tls) };
  const inTurn = (candidates: readonly string[]) => {
    const ips = [...new Set(candidates)];
    return { ...base, host: ips.map(() => host).join(","), hostaddr: ips.join(",") };
  };
  const resolution = resolutionOf(address);
  switch (resolution.kind) {
    case "dns":
      return resolved === undefined ? base : inTurn(resolved);
    case "sidecar":
      return inTurn([resolution.ip]);
    case "dns_or_last":
      return inTurn([...(resolved ?? [""]), resolution.ip]);
  }
}

/** Returns the first name in a libpq `host` list. */
export function firstHost(value: string): string {
  return value.split(",")[0] ?? "";
}

/** Hint for a host name that cannot be resolved. */
export const DNS_HINT = "fix the DNS server, or add the host name to /etc/hosts";
