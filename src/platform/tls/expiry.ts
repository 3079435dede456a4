/** When the expiry of a certificate is reported. */
import type { X509Certificate } from "node:crypto";
import { describeUpcomingExpiry, EXPIRY_WARNING_MS, parseCertificates, type TlsMaterial } from "./material.js";

const WEEK_MS = 7 * 86_400_000;

export interface Validity {
  readonly notAfterMs: number;
  readonly lifetimeMs: number;
}

export function validityOf({ validFrom, validTo }: X509Certificate): Validity {
  const notAfterMs = Date.parse(validTo);
  return { notAfterMs, lifetimeMs: notAfterMs - Date.parse(validFrom) };
}

/**
 * The thresholds are those of the alerts. They shrink with the lifetime, or a short-lived certificate would always be
 * reported.
 */
export function expiryCode({ notAfterMs, lifetimeMs }: Validity, nowMs: number) {
  const leftMs = notAfterMs - nowMs;
  if (leftMs < Math.min(WEEK_MS, lifetimeMs / 10)) return "certificate_expiring";
  return leftMs < Math.min(EXPIRY_WARNING_MS, lifetimeMs / 4) ? "certificate_renewal_due" : null;
}

/** Like `describeUpcomingExpiry`, but null for a short-lived certificate that is being renewed on schedule. */
export function describeExpiryOf({ cert, renewals, notAfterMs }: TlsMaterial, nowMs: number): string | null {
  const [leaf] = renewals === undefined ? [] : parseCertificates(cert);
  const isOnSchedule = leaf !== undefined && expiryCode(validityOf(leaf), nowMs) === null;
  return isOnSchedule ? null : describeUpcomingExpiry(notAfterMs, nowMs);
}
