import type pg from "pg";

const DEADLINE_MS = 60_000;

/** Runs statements in one session. @returns the first value of the last result. */
export async function runStatements(client: pg.Client, statements: readonly string[]): Promise<string | null> {
  let value: unknown = null;
  for (const text of statements) {
    const query = { text, rowMode: "array" as const, query_timeout: DEADLINE_MS };
    const { rows } = await client.query<[unknown]>(query);
    value = rows[0]?.[0];
  }
  return value === null || value === undefined ? null : String(value);
}
