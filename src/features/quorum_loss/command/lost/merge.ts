/** Combines the reports of several nodes, whose WAL may end at different positions or on different branches. */

import { type Lsn, parseLsn } from "../../../../core/wal/lsn.js";
import type { LostJson, LostTransaction, SavedReport } from "../../schema/lost.js";

export type ReadTransactions = (report: SavedReport) => AsyncIterator<LostTransaction, undefined>;

/** The report with table names and the most WAL comes first, since it has the last version of each row. */
export function bestFirst(reports: readonly SavedReport[]): SavedReport[] {
  return [...reports].sort(
    (a, b) =>
      Number(b.has_catalog) - Number(a.has_catalog) ||
      b.end.timeline - a.end.timeline ||
      Number(parseLsn(b.end.lsn) - parseLsn(a.end.lsn)),
  );
}

/** Yields each transaction once, in LSN order, with the first report that has all of it. */
export async function* mergeTransactions(reports: readonly SavedReport[], read: ReadTransactions) {
  const next = async (report: SavedReport, lines: ReturnType<ReadTransactions>) => {
    const { value } = await lines.next();
    return value === undefined ? [] : [{ report, lines, transaction: value, lsn: parseLsn(value.lsn) }];
  };
  let heads = (await Promise.all(reports.map((report) => next(report, read(report))))).flat();
  while (heads.length > 0) {
    const lowest = heads.reduce((a, b) => (b.lsn < a.lsn ? b : a));
    const { xid, committed_at } = lowest.transaction;
    const same = heads.filter(
      ({ lsn, transaction }) =>
        lsn === lowest.lsn && transaction.xid === xid && transaction.committed_at === committed_at,
    );
    const { report, transaction, lsn } = same.find((head) => !head.transaction.partial) ?? lowest;
    yield { report, transaction, lsn };
    heads = (
      await Promise.all(heads.map((head) => (same.includes(head) ? next(head.report, head.lines) : [head])))
    ).flat();
  }
}

export interface Totals {
  readonly summary: LostJson["summary"];
  /** The number of transactions whose beginning may be missing. */
  readonly partial: number;
  /** For each report, the ranges of commit LSNs in which its transactions and rows are the ones to show. */
  readonly ranges: ReadonlyMap<SavedReport, readonly (readonly [Lsn, Lsn])[]>;
}

export async function summarize(reports: readonly SavedReport[], read: ReadTransactions): Promise<Totals> {
  const summary: LostJson["summary"] = {
    transactions: 0,
    with_ddl: 0,
    first_commit: null,
    last_commit: null,
    tables: [],
  };
  const tables = new Map<string, LostJson["summary"]["tables"][number]>();
  const ranges = new Map<SavedReport, [Lsn, Lsn][]>();
  const shownFrom = new Map<SavedReport, number>();
  let partial = 0;
  // Counts the transactions read from each report, so that one that was shown from another report ends a range.
  const readCount = new Map<SavedReport, number>();
  const counting: ReadTransactions = (report) => {
    const lines = read(report);
    return {
      next: () => {
        readCount.set(report, (readCount.get(report) ?? 0) + 1);
        return lines.next();
      },
    };
  };
  for await (const { report, transaction, lsn } of mergeTransactions(reports, counting)) {
    const { committed_at: at, database, database_oid } = transaction;
    summary.transactions++;
    summary.with_ddl += Number(transaction.ddl);
    partial += Number(transaction.partial);
    if (summary.first_commit === null || at < summary.first_commit) summary.first_commit = at;
    if (summary.last_commit === null || at > summary.last_commit) summary.last_commit = at;
    for (const table of transaction.tables) {
      const key = `${database_oid}/${table.table ?? table.oid}`;
      const total = tables.get(key);
      if (total === undefined) tables.set(key, { database, database_oid, ...table });
      else {
        for (const kind of ["inserts", "updates", "deletes", "truncates"] as const) total[kind] += table[kind];
        total.ddl ||= table.ddl;
      }
    }
    const [own, index] = [ranges.get(report) ?? [], readCount.get(report) ?? 0];
    const last = own.at(-1);
    if (last !== undefined && shownFrom.get(report) === index - 1) last[1] = lsn;
    else own.push([lsn, lsn]);
    ranges.set(report, own);
    shownFrom.set(report, index);
  }
  return { summary: { ...summary, tables: [...tables.values()] }, partial, ranges };
}

/** Omits recycled WAL that another node on the same branch still had. */
export function walProblems(reports: readonly SavedReport[]): LostJson["problems"] {
  const covers = (other: SavedReport, { branch, end, wal_from }: SavedReport) =>
    other.problems.length === 0 &&
    other.branch.lsn === branch.lsn &&
    other.end.timeline === end.timeline &&
    parseLsn(other.end.lsn) >= parseLsn(wal_from ?? end.lsn);
  return reports.flatMap((report) =>
    report.problems
      .filter(({ code }) => code !== "wal_recycled" || !reports.some((other) => covers(other, report)))
      .map((problem) => ({ ...problem, node: report.node })),
  );
}
