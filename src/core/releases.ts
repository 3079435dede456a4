/** The releases of Quorate that may run beside this one. */

/** The version of a sidecar that reports none. */
export const UNREPORTED_VERSION = "0.1.0";

export const UPGRADE_HINT =
  "upgrade every node to Quorate 0.8.0 first: see docs/operations/minor-upgrades.md#releases-before-080";

/** Such a sidecar is treated as unreachable. */
export function isUnsupportedVersion(version: string): boolean {
  return /^0\.[0-7]\./.test(version);
}

export function describeUnsupportedVersion(node: string, version: string): string {
  return `${node} runs Quorate ${version}, which is older than 0.8.0 and cannot be used with this version`;
}

export function isPreviousRelease(version: string | undefined): boolean {
  return version?.startsWith("0.8.") === true;
}

/** The previous release does not define these warnings, and would report the cluster as degraded. */
export const NEW_WARNINGS: ReadonlySet<string> = new Set([
  "bootstrap_unrecorded",
  "certificate_renewal_due",
  "certificate_renewal_failed",
  "kubernetes_pooler_unreachable",
  "kubernetes_poolers_unreachable",
  "log_collector_failed",
  "slot_retains_wal",
  "superuser_password_changed",
]);

/** The warnings that only the previous release reports. */
export const FORMER_WARNINGS: ReadonlySet<string> = new Set(["commit_guard_unavailable"]);
