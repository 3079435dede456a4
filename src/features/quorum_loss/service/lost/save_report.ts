/** Copies the WAL of a force-removed node from the branch point, and lists the transactions in that copy. */

import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Failure } from "../../../../core/failure.js";
import type { History } from "../../../../core/wal/history.js";
import { formatLsn, type Lsn } from "../../../../core/wal/lsn.js";
import type { Position, Term } from "../../../../core/wal/position.js";
import { syncDirectory } from "../../../../platform/durable_files.js";
import { formatBytes, formatMicros } from "../../../../platform/format.js";
import { forkPoint } from "../../../../postgres/data_directory/diverged_wal.js";
import { formatHistoryFile, historyAt, historyFileName } from "../../../../postgres/data_directory/history_file.js";
import type { LostTransaction, SavedReport } from "../../schema/lost.js";
import {
  Catalog,
  type DatabaseRelations,
  findRelations,
  type Relation,
  type WantedRelations,
  type WithDatabase,
} from "../lost_wal/catalog.js";
import { type LocalWal, openSegment, readRecords, segmentOf, startOf } from "../lost_wal/local_wal.js";
import { type Survey, surveyWal } from "../lost_wal/survey.js";
import { FIRST_USER_OID, type TransactionChanges, tableChanges } from "../lost_wal/table_changes.js";
import { type CommittedTransaction, TransactionTracker } from "../lost_wal/transactions.js";
import type { RowLocation } from "./save_rows.js";
import { FILES, jsonLines, writeInPieces } from "./saved_loss.js";

export interface SaveOptions {
  readonly node: string;
  readonly incarnation: string;
  readonly directory: string;
  readonly wal: LocalWal;
  /** The leader's history, and the term in which this node was force-removed. */
  readonly cluster: History;
  readonly term: Term;
  /** Null if this node has no running PostgreSQL. */
  readonly withDatabase: WithDatabase | null;
  /** From the leader's catalogs. Null until they have been requested. */
  readonly relations: readonly DatabaseRelations[] | null;
  /** Throws to cancel. */
  readonly progress: (text: string) => void;
}

export type SaveResult = { readonly report: SavedReport } | { readonly wanted: readonly WantedRelations[] };

/**
 * The last position that a node shares with the cluster. Timelines from the term of its removal on are never shared,
 * even if the removed nodes began one with the same number at the same LSN.
 */
export function branchPoint(own: History, end: Position, cluster: History, term: Term): Position {
  const before = (history: History, unshared: Term): History =>
    history.timeline < term
      ? history
      : { timeline: unshared, ancestors: history.ancestors.filter(({ timeline }) => timeline < term) };
  const fork = forkPoint(before(own, term + 1n), before(cluster, term));
  if (fork === null)
    throw new Failure("unrelated_history", "the timeline histories of this node and the leader have no branch point");
  return fork.lsn < end.lsn ? fork : end;
}

export async function saveReport(options: SaveOptions): Promise<SaveResult> {
  const { directory, withDatabase, progress } = options;
  const copies = join(directory, "wal");
  // An interrupted attempt may have copied segments that are gone now.
  const wal = { ...options.wal, directories: [...options.wal.directories, copies] };
  const branch = branchPoint(wal.history, wal.end, options.cluster, options.term);
  const remaining = (step: string) => (lsn: Lsn) =>
    progress(`${step}, ${formatBytes(Math.max(0, Number(wal.end.lsn - lsn)))} of WAL remaining`);
  const survey = branch.lsn < wal.end.lsn ? await surveyWal(wal, branch.lsn, remaining("reading")) : null;
  const local = survey === null || withDatabase === null ? [] : await findRelations(withDatabase, survey.wanted);
  const wanted = survey === null ? [] : unnamed(survey, new Catalog(local));
  if (wanted.length > 0 && options.relations === null) return { wanted };
  await mkdir(copies, { recursive: true, mode: 0o700 });
  for (const path of [dirname(directory), dirname(dirname(directory))]) await syncDirectory(path);
  if (survey !== null) await copyWal(wal, survey.first, copies, remaining("copying"));
  const catalog = new Catalog(local, options.relations ?? []);
  const listing = { wal: { ...wal, directories: [copies] }, first: survey?.first ?? null, branch, catalog };
  const listed = await listTransactions(directory, listing, remaining("listing transactions"));
  const from = survey === null ? null : startOf(wal, survey.first);
  const report: SavedReport = {
    format: 1,
    node: options.node,
    incarnation: options.incarnation,
    removed_in_term: Number(options.term),
    saved_at: new Date().toISOString(),
    directory,
    branch: positionJson(branch),
    end: positionJson(wal.end),
    wal_from: from === null ? null : formatLsn(from),
    transactions: listed.count,
    has_catalog: withDatabase !== null,
    problems: from === null ? [] : problemsOf(branch.lsn, from, wal.end.lsn, listed),
  };
  await writeInPieces(join(directory, FILES.report), (append) => append(`${JSON.stringify(report, null, 2)}\n`));
  return { report };
}

function positionJson({ timeline, lsn }: Position) {
  return { timeline: Number(timeline), lsn: formatLsn(lsn) };
}

/** The relations that existed at the branch point, and that this node's catalogs lack. */
function unnamed({ wanted, created }: Survey, catalog: Catalog): WantedRelations[] {
  return wanted.flatMap(({ database, numbers: all }) => {
    const numbers = all.filter(
      (n) => n >= FIRST_USER_OID && !created.has(`${database}/${n}`) && catalog.byFile(database, n) === undefined,
    );
    return database === 0 || numbers.length === 0 ? [] : [{ database, numbers }];
  });
}

async function copyWal(wal: LocalWal, first: bigint, to: string, onProgress: (lsn: Lsn) => void): Promise<void> {
  for (let number = first; number <= segmentOf(wal, wal.end.lsn - 1n); number++) {
    onProgress(startOf(wal, number));
    const segment = await openSegment(wal, number);
    if (segment === null)
      throw new Failure("wal_unreadable", `the WAL at ${formatLsn(startOf(wal, number))} was removed while saving it`);
    await writeInPieces(join(to, segment.name), async (append) => {
      const pieces = segment.handle.createReadStream({ start: 0, highWaterMark: 2 ** 20, autoClose: false });
      for await (const piece of pieces) await append(piece);
    }).finally(() => segment.handle.close());
  }
  const { timeline, ancestors } = wal.history;
  for (const [index, each] of [...ancestors.map((ancestor) => ancestor.timeline), timeline].entries()) {
    const text = formatHistoryFile({ timeline: each, ancestors: ancestors.slice(0, index) }, wal.major);
    if (index > 0) await writeInPieces(join(to, historyFileName(each)), (append) => append(text));
  }
}

interface Listing {
  readonly wal: LocalWal;
  /** Null if there is nothing to read. */
  readonly first: bigint | null;
  readonly branch: Position;
  readonly catalog: Catalog;
}

interface Listed {
  readonly count: number;
  /** The times of the first and the last commit, listed or not. */
  readonly times: readonly [string, string] | null;
  readonly reached: Lsn;
}

function listTransactions(directory: string, listing: Listing, onProgress: (lsn: Lsn) => void): Promise<Listed> {
  const { wal, first, branch, catalog } = listing;
  const transactions: LostTransaction[] = [];
  const locations: RowLocation[] = [];
  const written = new Set<Relation>();
  let count = 0;
  let times: Listed["times"] = null;
  const { keeps, onRecord } = new TransactionTracker(wal.major, branch.lsn, (transaction) => {
    const changes = tableChanges(transaction, catalog);
    const json = transactionJson(transaction, changes, listing);
    times = [times?.[0] ?? json.committed_at, json.committed_at];
    if (isInternal(json)) return;
    count++;
    transactions.push(json);
    for (const { relation, number: oid, inserts, updates, blocks, isRewritten } of changes.tables) {
      const { xid, lsn, database } = json;
      if (relation === undefined || !catalog.has(relation) || database === null) continue;
      if (inserts + updates > 0) written.add(relation);
      else if (!isRewritten || !written.has(relation)) continue;
      locations.push({ xid, lsn, database, table: relation.name, oid, xids: transaction.xids, blocks, isRewritten });
    }
  });
  return writeInPieces(join(directory, FILES.transactions), (appendTransactions) =>
    writeInPieces(join(directory, FILES.locations), async (appendLocations) => {
      const afterPiece = async (lsn: Lsn) => {
        onProgress(lsn);
        await appendTransactions(jsonLines(transactions.splice(0)));
        await appendLocations(jsonLines(locations.splice(0)));
      };
      const reader = { keeps, onRecord, afterPiece };
      const reached = first === null ? wal.end.lsn : await readRecords(wal, first, wal.end.lsn, reader);
      return { count, times, reached };
    }),
  );
}

function transactionJson(
  { xid, micros, lsn, isPartial }: CommittedTransaction,
  { database, ddl, tables }: TransactionChanges,
  { wal, catalog }: Listing,
): LostTransaction {
  return {
    xid,
    committed_at: formatMicros(micros),
    timeline: Number(historyAt(wal.history, lsn).timeline),
    lsn: formatLsn(lsn),
    database: catalog.databaseName(database),
    database_oid: database,
    ddl,
    partial: isPartial,
    tables: tables.map(({ relation, number, blocks: _blocks, isRewritten: _isRewritten, ...counts }) => ({
      table: relation?.name ?? null,
      oid: number,
      partition_of: relation?.partition_of ?? null,
      ...counts,
    })),
  };
}

/** Whether it changed only statistics, or the sidecars' own tables. Cluster-wide settings are an operator's data. */
function isInternal({ database, ddl, partial, tables }: LostTransaction): boolean {
  const isSidecars = ({ table }: (typeof tables)[number]) =>
    database === "postgres" && table !== null && /^quorate\.(?!settings)/.test(table);
  return !ddl && !partial && tables.every(isSidecars);
}

function problemsOf(branch: Lsn, from: Lsn, end: Lsn, { times, reached }: Listed): SavedReport["problems"] {
  const problems: SavedReport["problems"] = [];
  if (from > branch)
    problems.push({
      code: "wal_recycled",
      text:
        `the WAL from the branch point ${formatLsn(branch)} to ${formatLsn(from)} has been recycled, so commits ` +
        `${times === null ? "in that range" : `before ${times[0]}`} are not listed`,
    });
  if (reached < end)
    problems.push({
      code: "wal_damaged",
      text:
        `the WAL from ${formatLsn(reached)} to ${formatLsn(end)} could not be read, so commits ` +
        `${times === null ? "in that range" : `after ${times[1]}`} are not listed`,
    });
  return problems;
}
