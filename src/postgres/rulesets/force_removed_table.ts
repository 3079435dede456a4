/** Stores the force-removed nodes of each ruleset record. */
import type { NodeIdentity, RulesetNumber, RulesetRecord } from "../../core/ruleset/ruleset.js";
import type { SqlRunner } from "../session/runner.js";

/**
 * A separate table, because older versions reject a ruleset with unknown fields and adding a column would block readers
 * (design/replication.md#rulesets-in-the-wal).
 */
export const FORCE_REMOVED_CREATE = `
  create table if not exists quorate.given_up (
    term bigint not null,
    subterm integer not null,
    node text not null,
    incarnation text not null,
    primary key (term, subterm, node, incarnation)
  )`;

const FORCE_REMOVED_INSERT = `
  insert into quorate.given_up (term, subterm, node, incarnation)
  select $1::bigint, $2::integer, node, incarnation from unnest($3::text[], $4::text[]) as given (node, incarnation)
      on conflict do nothing`;

/** Must run in the transaction that writes the record, so that both become durable together. */
export async function insertForceRemoved(
  session: SqlRunner,
  { term, subterm }: RulesetNumber,
  nodes: readonly NodeIdentity[],
): Promise<void> {
  await session.query(FORCE_REMOVED_CREATE);
  const columns = [nodes.map(({ id }) => id), nodes.map(({ incarnation }) => incarnation)];
  await session.query(FORCE_REMOVED_INSERT, [String(term), subterm, ...columns]);
}

const FORCE_REMOVED_SELECT = `
  select term::text, subterm, node, incarnation from quorate.given_up order by term, subterm, node, incarnation`;

/**
 * Must be called after reading the records, so that each record's nodes are already visible.
 * @throws if the table cannot be read, since the old rulesets would otherwise appear to still apply.
 */
export async function withForceRemoved<Row extends RulesetRecord>(
  session: SqlRunner,
  rows: readonly Row[],
): Promise<Row[]> {
  const removals = await session.query<{ term: string; subterm: number; node: string; incarnation: string }>(
    FORCE_REMOVED_SELECT,
  );
  return rows.map((row) => {
    const { term, subterm } = row.number;
    const forceRemoved = removals
      .filter((removal) => BigInt(removal.term) === term && removal.subterm === subterm)
      .map(({ node, incarnation }) => ({ id: node, incarnation }));
    return row.state === "proposed" && forceRemoved.length > 0 ? { ...row, forceRemoved } : row;
  });
}

const REMOVALS_SELECT = `
  select node, incarnation, min(term)::float8 as term from quorate.given_up group by node, incarnation order by 3, 1`;

/** Returns every force-removed incarnation, with the term in which it was removed. */
export async function readRemovals(session: SqlRunner) {
  const [table] = await session.query<{ found: boolean }>(
    "select to_regclass('quorate.given_up') is not null as found",
  );
  return table?.found ? session.query<{ node: string; incarnation: string; term: number }>(REMOVALS_SELECT) : [];
}
