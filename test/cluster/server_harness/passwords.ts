import type { Credentials } from "../../../src/core/ports.js";
import type { LocalPostgresOptions } from "../../../src/postgres/local_options.js";

/** Constant passwords, for a PostgreSQL adapter without a sidecar. */
export function fixedPasswords(passwords: Credentials): LocalPostgresOptions["credentials"] {
  return {
    current: () => passwords,
    ensure: async () => ({ ...passwords, replicationGenerated: true }),
    learn: async () => undefined,
    onChange: () => undefined,
    changed: {},
    requested: {},
    padded: () => [],
    outdated: () => [],
    replicationGenerated: true,
  };
}
