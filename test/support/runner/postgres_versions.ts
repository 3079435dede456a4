/** The major versions of PostgreSQL to which a test applies. */
export type PostgresVersions = { readonly since: number } | { readonly before: number };

/** The arguments of `context.skip` for a test that applies to these versions only. `test:all` accepts the reason. */
export function unlessPostgres(major: number, versions: PostgresVersions): [isSkipped: boolean, reason: string] {
  return "since" in versions
    ? [major < versions.since, `requires PostgreSQL ${versions.since}`]
    : [major >= versions.before, `applies only before PostgreSQL ${versions.before}`];
}

export const VERSION_REASON = /^(requires|applies only before) PostgreSQL \d+$/;
