/**
 * What the looks at a leader's Postgres find for people alone: no node acts on it.
 *
 * A finding is a line here, the look that reports it, a line in `cluster.proto` and in `transport/wire/status.ts`, and its
 * name in JSON in `api/schemas.ts`. All else takes it along.
 */
export const NOTHING_FOUND = Object.freeze({
  /** Unlogged tables with rows, which the next start of Postgres empties. */
  unloggedTables: 0,
});

export type Findings = Readonly<Record<keyof typeof NOTHING_FOUND, number>>;
