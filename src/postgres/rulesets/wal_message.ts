/**
 * Sends rulesets through the WAL to nodes that cannot read the table:
 * design/replication.md#rulesets-without-sql
 *
 * Each transaction that writes a record also emits all effective records as a logical message. Any role can emit one,
 * so the transaction authenticates it with a restore point, which only a superuser can create.
 */
import * as z from "zod";
import type { RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { SqlRunner } from "../session/runner.js";
import { formatRuleset, parseRuleset } from "./ruleset_json.js";

export const MESSAGE_PREFIX = "quorate";
/** A second message, since 0.3.0, names the file of the ruleset table as `DATABASE/FILENODE`. */
export const TABLE_PREFIX = "quorate_table";
export const RESTORE_POINT = "quorate rules";

/**
 * The transaction ID is assigned first, so that the restore point carries it. `log_min_messages` suppresses the log
 * line for the restore point. `synchronous_commit` keeps a standalone statement from waiting for the witness that it is
 * meant for.
 */
export const EMIT_MESSAGE = `
  select pg_current_xact_id(),
         set_config('log_min_messages', 'fatal', true),
         set_config('synchronous_commit', 'local', true),
         pg_create_restore_point('${RESTORE_POINT}'),
         pg_logical_emit_message(true, '${MESSAGE_PREFIX}', $1::text),
         pg_logical_emit_message(true, '${TABLE_PREFIX}',
           (select oid from pg_database where datname = current_database()) || '/' ||
           pg_relation_filenode(to_regclass('quorate.ruleset_history')))`;

/** Must run in the transaction that writes the last of these records, or while no record can be written. */
export async function emitRulesetMessage(session: SqlRunner, records: readonly RulesetRecord[]): Promise<void> {
  await session.query(EMIT_MESSAGE, [formatRulesetMessage(records)]);
}

const IDENTITY = z.object({ id: z.string(), incarnation: z.string() }).strict();

/** Strict like the table's parser, because unknown fields must not be ignored. */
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

export function formatRulesetMessage(records: readonly RulesetRecord[]): string {
  const rows: z.input<typeof RECORDS> = records.map(({ number, state, ruleset, writtenBy, forceRemoved }) => ({
    term: String(number.term),
    subterm: number.subterm,
    state,
    ruleset: ruleset === null ? null : formatRuleset(ruleset),
    written_by: writtenBy,
    ...(forceRemoved === undefined ? {} : { given_up: [...forceRemoved] }),
  }));
  return JSON.stringify(rows);
}

/** @throws if the message is invalid or has fields that this version does not support. */
export function parseRulesetMessage(text: string): readonly RulesetRecord[] {
  return RECORDS.parse(JSON.parse(text)).map((row) => {
    const { term, subterm, state, written_by: writtenBy, given_up: forceRemoved } = row;
    const shared = { number: { term: BigInt(term), subterm }, state, writtenBy };
    if (state !== "proposed") return { ...shared, ruleset: null };
    if (row.ruleset === null)
      throw new Error("invalid ruleset message in the WAL: proposed record contains no ruleset");
    const parsed = parseRuleset(row.ruleset);
    if ("fault" in parsed) throw new Error(parsed.fault);
    return { ...shared, ruleset: parsed.ruleset, ...(forceRemoved === undefined ? {} : { forceRemoved }) };
  });
}
