/**
 * Detects and removes another cluster's rulesets. Restoring its dump with `--clean` inserts them under this cluster's
 * ruleset numbers, and an election would then require that cluster's nodes:
 * design/replication.md#rulesets-in-the-wal
 */
import { compact } from "../../core/ruleset/effective_rulesets.js";
import { compareNumbers, type RulesetRecord, sameRuleset } from "../../core/ruleset/ruleset.js";
import { oneRow, type SqlRunner } from "../session/runner.js";

/** Whether `rows` followed by `records` yields the same effective rulesets as `records` alone. */
export function isConsistentWith(rows: readonly RulesetRecord[], records: readonly RulesetRecord[]): boolean {
  const [actual, expected] = [compact([...rows, ...records]), compact(records)];
  return actual.length === expected.length && actual.every((record, i) => isSame(record, expected[i]));
}

function isSame(a: RulesetRecord, b: RulesetRecord | undefined): boolean {
  if (b === undefined || a.state !== b.state || compareNumbers(a.number, b.number) !== 0) return false;
  if (formatForceRemoved(a) !== formatForceRemoved(b)) return false;
  return a.ruleset === null || b.ruleset === null ? a.ruleset === b.ruleset : sameRuleset(a.ruleset, b.ruleset);
}

function formatForceRemoved({ forceRemoved = [] }: RulesetRecord): string {
  return forceRemoved
    .map(({ id, incarnation }) => `${id} ${incarnation}`)
    .sort()
    .join();
}

/** quorate.given_up exists only if nodes have been force-removed. */
const TABLE_EXISTS = "select to_regclass($1) is not null as present";
const LAST_SEQ = "select coalesce(max(seq), 0)::text as seq from quorate.ruleset_history";

/**
 * Empties the related tables and returns the highest `seq`. The new rows are inserted after it, so that readers notice
 * the change.
 */
export async function lastForeignRow(session: SqlRunner): Promise<string> {
  for (const table of ["quorate.given_up", "quorate.leadership_history"]) {
    const { present } = await oneRow<{ present: boolean }>(session, TABLE_EXISTS, [table]);
    if (present) await session.query(`delete from ${table}`);
  }
  return (await oneRow<{ seq: string }>(session, LAST_SEQ)).seq;
}

export async function removeUpTo(session: SqlRunner, seq: string): Promise<void> {
  await session.query("delete from quorate.ruleset_history where seq <= $1::bigint", [seq]);
}
