/**
 * Tells witnesses the rules by the WAL, since they have no table to read: docs/development/postgres.md#rulesets-on-witnesses
 *
 * Each transaction that writes a record also writes all records in force as a message. Any role may write such a message. So
 * a restore point stands beside it in the same transaction, and only a superuser may make one.
 */
import * as z from "zod";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { SqlRunner } from "../session/runner.js";
import { formatRuleset, parseRuleset } from "./ruleset_json.js";

export const MESSAGE_PREFIX = "quorate";
export const RESTORE_POINT = "quorate rules";

/**
 * The transaction gets its number first: the restore point carries it. Postgres would log each restore point. And a statement that
 * is a transaction of its own must not wait for the witness that it is meant for.
 */
const TELL = `
  select pg_current_xact_id(),
         set_config('log_min_messages', 'error', true),
         set_config('synchronous_commit', 'local', true),
         pg_create_restore_point('${RESTORE_POINT}'),
         pg_logical_emit_message(true, '${MESSAGE_PREFIX}', $1::text)`;

/** Call it in the transaction that writes the last of these records. Without a witness in them nothing is written. */
export async function tellWitnesses(session: SqlRunner, records: readonly RulesetRecord[]): Promise<void> {
  const named = records.some(({ ruleset }) => ruleset?.cohort.some(({ witness }) => witness === true) === true);
  if (named) await tellRules(session, records);
}

export async function tellRules(session: SqlRunner, records: readonly RulesetRecord[]): Promise<void> {
  await session.query(TELL, [rulesText(records)]);
}

const IDENTITY = z.object({ id: z.string(), incarnation: z.string() }).strict();

/** Strict, as the table: what this version does not know must not be left out. */
const RECORDS = z.array(
  z
    .object({
      term: z.string().regex(/^\d{1,10}$/),
      subterm: z.number().int().nonnegative(),
      state: z.enum(["proposed", "decided", "void"]),
      ruleset: z.string().nullable(),
      written_by: z.string(),
      given_up: z.array(IDENTITY).exactOptional(),
    })
    .strict(),
);

export function rulesText(records: readonly RulesetRecord[]): string {
  const rows: z.input<typeof RECORDS> = records.map(({ number, state, ruleset, writtenBy, givenUp }) => ({
    term: String(number.term),
    subterm: number.subterm,
    state,
    ruleset: ruleset === null ? null : formatRuleset(ruleset),
    written_by: writtenBy,
    ...(givenUp === undefined ? {} : { given_up: [...givenUp] }),
  }));
  return JSON.stringify(rows);
}

/** @throws if it says something that this version does not know. */
export function readRulesText(text: string): readonly RulesetRecord[] {
  return RECORDS.parse(JSON.parse(text)).map((row) => {
    const { term, subterm, state, written_by: writtenBy, given_up: givenUp } = row;
    const shared = { number: { term: BigInt(term), subterm }, state, writtenBy };
    if (state !== "proposed") return { ...shared, ruleset: null };
    if (row.ruleset === null) throw new Error("a proposed ruleset without a ruleset");
    const parsed = parseRuleset(row.ruleset);
    if ("fault" in parsed) throw new Error(parsed.fault);
    return { ...shared, ruleset: parsed.ruleset, ...(givenUp === undefined ? {} : { givenUp }) };
  });
}
