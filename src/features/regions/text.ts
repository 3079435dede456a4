/** The text output of `quorate lost`. */

import { renderTable } from "../../cli/output/render.js";
import type { LostHead } from "./command/lost/lost.js";
import type { LostRow, LostTransaction } from "./schema/lost.js";

type Table = LostTransaction["tables"][number];

const KINDS = ["inserts", "updates", "deletes", "truncates"] as const;

export function formatLostSummary({ term, complete, problems, nodes, summary }: LostHead): string {
  if (term === null) return "no node has been force-removed, so no commit was discarded";
  const { transactions, with_ddl, first_commit, last_commit, tables } = summary;
  const count = `${complete ? "" : "at least "}${transactions}${with_ddl > 0 ? ` (${with_ddl} with DDL)` : ""}`;
  const rows = tables.map((table) => [
    databaseName(table),
    tableName(table),
    ...KINDS.map((kind) => String(table[kind])),
    table.ddl ? "yes" : "no",
  ]);
  return [
    `committed transactions discarded by the forced removal in term ${term}: ${count}`,
    ...(first_commit === null ? [] : [`committed from ${first_commit} to ${last_commit}`]),
    ...problems.map(
      ({ node, text }) => `incomplete: ${node === null || text.includes(node) ? "" : `${node}: `}${text}`,
    ),
    ...nodes.map(({ node, branch, end, wal_from, directory }) =>
      wal_from === null
        ? `${node}: no WAL after the branch point`
        : `${node}: branched from timeline ${branch.timeline} at ${branch.lsn}, and ends on timeline ${end.timeline} ` +
          `at ${end.lsn}; WAL and report saved in ${directory}`,
    ),
    ...(rows.length === 0
      ? []
      : ["", renderTable(["DATABASE", "TABLE", ...KINDS.map((kind) => kind.toUpperCase()), "DDL"], rows)]),
  ].join("\n");
}

export const TRANSACTIONS_HEAD = transactionLine("XID", "COMMITTED", "DATABASE", "CHANGES");

export function formatLostTransaction(transaction: LostTransaction): string {
  const { xid, committed_at, ddl, partial, tables } = transaction;
  const changes = tables.map((table) => {
    const counts = KINDS.filter((kind) => table[kind] > 0).map((kind) => `${kind} ${table[kind]}`);
    return `${tableName(table)}: ${[...counts, ...(table.ddl ? ["DDL"] : [])].join(", ")}`;
  });
  if (ddl && !tables.some((table) => table.ddl)) changes.push("DDL");
  if (partial) changes.push("earlier changes unknown");
  return transactionLine(String(xid), committed_at, databaseName(transaction), changes.join("; "));
}

export function formatLostRow({ xid, database, table, values, unread }: LostRow): string {
  return `${String(xid).padEnd(10)}  ${database}  ${table}  ${unread ? `not read: ${unread.text}` : JSON.stringify(values)}`;
}

function transactionLine(xid: string, time: string, database: string, changes: string): string {
  return `${xid.padEnd(10)}  ${time.padEnd(27)}  ${database.padEnd(8)}  ${changes}`;
}

function databaseName({ database, database_oid }: Pick<LostTransaction, "database" | "database_oid">): string {
  return database ?? (database_oid === 0 ? "-" : `OID ${database_oid}`);
}

function tableName({ table, oid, partition_of }: Table): string {
  return table === null
    ? `relfilenode ${oid}`
    : partition_of === null
      ? table
      : `${table} (partition of ${partition_of})`;
}
