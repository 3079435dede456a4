/** Translates what a transaction did to files into what it did to tables. */

import type { RelationFile } from "../../../../postgres/data_directory/record_formats.js";
import type { Catalog, Relation } from "./catalog.js";
import { type BlockRange, type CommittedTransaction, joinRanges } from "./transactions.js";

/** Lower OIDs belong to system catalogs. */
export const FIRST_USER_OID = 16_384;
/** pg_statistic and pg_statistic_ext_data, which ANALYZE writes, and their TOAST tables. */
const STATISTICS: ReadonlySet<number> = new Set([2619, 2840, 3429, 3430]);
export const LARGE_OBJECTS = 2613;
/** Tables, partitioned tables and materialized views. */
const TABLE_KINDS = ["r", "p", "m"];

export interface TableChanges {
  /** Undefined if no catalog has the file. */
  readonly relation: Relation | undefined;
  /** The relation's OID, or else its relfilenode. */
  readonly number: number;
  inserts: number;
  updates: number;
  deletes: number;
  truncates: number;
  /** It was created, altered, rewritten, dropped or explicitly locked. */
  ddl: boolean;
  /** All its rows were copied, and now carry the ID of this transaction. */
  isRewritten: boolean;
  /** Where the new row versions are in the table's present file. Null if they may have moved. */
  blocks: BlockRange[] | null;
}

export interface TransactionChanges {
  /** 0 if only shared catalogs were changed. */
  readonly database: number;
  readonly ddl: boolean;
  readonly tables: readonly TableChanges[];
}

type Work = CommittedTransaction["work"][number];

/** Must be called in commit order, since it adds the files that TRUNCATE creates to the catalog. */
export function tableChanges({ work, dropped }: CommittedTransaction, catalog: Catalog): TransactionChanges {
  const tables = new Map<number, TableChanges>();
  const entry = (relation: Relation | undefined, number: number): TableChanges => {
    const none = { relation, number, inserts: 0, updates: 0, deletes: 0, truncates: 0, ddl: false, blocks: [] };
    const table = tables.get(number) ?? { ...none, isRewritten: false };
    tables.set(number, table);
    return table;
  };
  const locks = work.flatMap((each) => each.locks);
  const locked = new Set(locks.map(({ oid }) => oid));
  // A rewrite fills a temporary table, whose OID names the new file. Those rows are not new.
  const copies = new Set<number>();
  for (const each of work) {
    nameFirstFile(each, locked, catalog);
    for (const { file } of each.created) {
      const relation = catalog.byFile(file.database, file.filenode);
      if (!isTable(relation) || relation.oid === file.filenode) continue;
      if (locked.has(file.filenode)) copies.add(file.filenode);
      else if (locked.has(relation.oid) && replacesFile(file, dropped)) entry(relation, relation.oid).truncates++;
    }
  }
  let [database, ddl] = [locks.find((lock) => lock.database !== 0)?.database ?? 0, false];
  for (const { file, inserts, updates, deletes, blocks } of work.flatMap(({ changes }) => [...changes.values()])) {
    database ||= file.database;
    const relation = catalog.byFile(file.database, file.filenode);
    const number = relation?.oid ?? file.filenode;
    if (file.database === 0 || (number < FIRST_USER_OID && number !== LARGE_OBJECTS)) ddl ||= !STATISTICS.has(number);
    else if (relation === undefined || isTable(relation)) {
      const table = entry(relation, number);
      if (copies.has(file.filenode)) table.isRewritten = true;
      else table.inserts += inserts;
      table.updates += updates;
      table.deletes += deletes;
      const isSameFile = relation?.filenode === file.filenode;
      table.blocks = isSameFile && table.blocks !== null ? joinRanges([...table.blocks, ...blocks]) : null;
    }
  }
  for (const lock of ddl ? locks : []) {
    const relation = catalog.byOid(lock.database, lock.oid);
    if (isTable(relation)) entry(relation, relation.oid).ddl = true;
  }
  return { database, ddl, tables: [...tables.values()] };
}

function isTable(relation: Relation | undefined): relation is Relation {
  return relation !== undefined && TABLE_KINDS.includes(relation.kind);
}

/** SET TABLESPACE also creates a file, but drops one in another tablespace. */
function replacesFile({ tablespace }: RelationFile, dropped: readonly RelationFile[]): boolean {
  return dropped.some((file) => file.tablespace === tablespace);
}

/**
 * No catalog has a file that was replaced again. TRUNCATE of one table locks it and then creates its new file first,
 * whereas a new relation is locked under the number of its file.
 */
function nameFirstFile({ created: [first], locks: [lock] }: Work, locked: ReadonlySet<number>, catalog: Catalog): void {
  if (first?.locks !== 1 || lock === undefined || locked.has(first.file.filenode)) return;
  const { database, filenode } = first.file;
  const relation = catalog.byOid(lock.database, lock.oid);
  if (isTable(relation) && catalog.byFile(database, filenode) === undefined)
    catalog.addFile(database, filenode, relation);
}
