/** Decides whether `quorate kubernetes secrets` replaces a certificate. */

import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

export function hasExactNames(leaf: X509Certificate, uri: string, hosts: readonly string[]): boolean {
  const names = leaf.subjectAltName?.split(", ") ?? [];
  // An IPv6 address has several spellings.
  const has = (host: string) => (isIP(host) === 0 ? names.includes(`DNS:${host}`) : leaf.checkIP(host) !== undefined);
  return names.length === hosts.length + 1 && names.includes(`URI:${uri}`) && hosts.every(has);
}

export function isDueForRenewal({ validFrom, validTo }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validTo) - nowMs < (Date.parse(validTo) - Date.parse(validFrom)) / 3;
}
