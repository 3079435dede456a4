/** Decides when `quorate kubernetes secrets` renews a certificate. */

import type { X509Certificate } from "node:crypto";

export function isDueForRenewal({ validFrom, validTo }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validTo) - nowMs < (Date.parse(validTo) - Date.parse(validFrom)) / 3;
}
