import type { PgBouncerCheckResult } from "./service/check.js";

export function formatCheck({ ok, version, findings, fixed }: PgBouncerCheckResult & { readonly ok: boolean }): string {
  const lines = findings.map(
    ({ kind, what, next }) => `${kind === "wrong" ? "error" : "recommendation"}: ${what}\n  next: ${next}`,
  );
  const names = fixed.map(({ name, host, port }) => `${name} (${host}:${port})`);
  const others = names.length === 0 ? [] : [`databases with a fixed address: ${names.join(", ")}`];
  const summary = ok
    ? `PgBouncer ${version} is configured to pause clients during a leader change`
    : `PgBouncer ${version} is not configured correctly: clients will receive errors during a leader change`;
  return [summary, ...lines, ...others].join("\n");
}
