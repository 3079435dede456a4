import type { PoolerCode } from "../../../core/messages/status_codes.js";

export const VERSION_CODES = ["old_version", "security_advisories", "no_suspend", "untested_version"] as const;

/** Only `quorate pooler --check` prints these. Most are advice on versions and tuning. */
const CHECK_ONLY = [
  ...VERSION_CODES,
  "max_prepared_statements",
  "server_connect_timeout",
  "server_check",
  "tcp_keepalive",
  "startup_parameters",
  "file_not_writable",
] as const;

export type FindingCode = PoolerCode | (typeof CHECK_ONLY)[number];

/** A problem of one PgBouncer, as `quorate pooler --check`, the agent's log and `quorate status` report it. */
export interface Finding {
  /**
   * `wrong` is an error: clients will fail. `better` is a recommendation: some will, after a fault or with certain
   * drivers.
   */
  readonly kind: "wrong" | "better";
  readonly code: FindingCode;
  readonly what: string;
  readonly next: string;
}

export type StatusFinding = Finding & { readonly code: PoolerCode };

export function isForStatus(finding: Finding): finding is StatusFinding {
  return !CHECK_ONLY.some((code) => code === finding.code);
}

export const errorFinding = (code: FindingCode, what: string, next: string): Finding => ({
  kind: "wrong",
  code,
  what,
  next,
});
export const warningFinding = (code: FindingCode, what: string, next: string): Finding => ({
  kind: "better",
  code,
  what,
  next,
});
