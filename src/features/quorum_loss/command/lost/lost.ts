/** `quorate lost-commits` lists the commits that a forced removal discarded. */

import type { Cluster } from "../../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../../admin_client/errors.js";
import { parseLsn } from "../../../../core/wal/lsn.js";
import {
  type LostJson,
  type LostRow,
  type LostTransaction,
  lostRowShape,
  lostTransactionShape,
  type SavedReport,
} from "../../schema/lost.js";
import { bestFirst, mergeTransactions, type ReadTransactions, summarize, type Totals, walProblems } from "./merge.js";
import { readLines } from "./requests.js";
import { fetchRemovals, fetchReports, type OnProgress, saveReport, saveRows } from "./save.js";

export interface LostOptions {
  /** The term of the forced removal. Null selects the latest. */
  readonly term: number | null;
  readonly rows: boolean;
  readonly onProgress: OnProgress;
}

export type LostHead = Pick<LostJson, "schema" | "term" | "complete" | "problems" | "nodes" | "summary">;

/** The lists may exceed the memory of this process, so they are read while they are printed. */
export interface Lost {
  readonly head: LostHead;
  readonly transactions: AsyncIterable<LostTransaction>;
  readonly rows: AsyncIterable<LostRow> | null;
}

export async function findLost(cluster: Cluster, options: LostOptions): Promise<Lost> {
  const problems: LostJson["problems"] = [];
  const { term, reports } = await collectReports(cluster, options, problems);
  const read: ReadTransactions = (report) => readLines(cluster, report, "transactions", lostTransactionShape);
  const totals = await summarize(reports, read);
  problems.push(...walProblems(reports));
  if (totals.partial > 0)
    problems.push({
      code: "partial_transactions",
      node: null,
      text: `transactions that may have begun before the oldest remaining WAL, and may have changed more than is listed: ${totals.partial}`,
    });
  const sources = reports.filter((report) => totals.ranges.has(report));
  const withRows: SavedReport[] = [];
  for (const report of options.rows ? sources : [])
    await saveRows(cluster, report, options.onProgress).then(
      () => withRows.push(report),
      noting(problems, report.node),
    );
  async function* transactions() {
    for await (const { transaction } of mergeTransactions(sources, read)) yield transaction;
  }
  const complete = problems.length === 0;
  return {
    head: { schema: "quorate.lost/1", term, complete, problems, nodes: reports, summary: totals.summary },
    transactions: transactions(),
    rows: options.rows ? rowsOf(cluster, withRows, totals) : null,
  };
}

/** Turns the failure of one node into a problem, so that the other nodes are still listed. */
function noting(problems: LostJson["problems"], node: string | null) {
  return (error: unknown): null => {
    if (!(error instanceof CommandFailed)) throw error;
    problems.push({ code: error.code, node, text: error.message });
    return null;
  };
}

/** Without a leader, only reports that were saved earlier are found. */
async function collectReports(cluster: Cluster, options: LostOptions, problems: LostJson["problems"]) {
  const known = await fetchRemovals(cluster).catch(noting(problems, null));
  const saved = known === null ? await savedReports(cluster) : [];
  const [noLeader] = problems;
  if (noLeader !== undefined && saved.length === 0)
    throw new CommandFailed(EXIT.unreachable, noLeader.code, noLeader.text);
  const terms = [...new Set(known?.removals.map(({ term }) => term) ?? saved.map((each) => each.removed_in_term))];
  if (options.term !== null && !terms.includes(options.term))
    throw new CommandFailed(
      EXIT.usage,
      "unknown_term",
      `no node was force-removed in term ${options.term}. Terms with a forced removal: ${terms.join(", ") || "none"}.`,
    );
  const term = options.term ?? (terms.length === 0 ? null : Math.max(...terms));
  if (known === null) return { term, reports: bestFirst(saved.filter((each) => each.removed_in_term === term)) };
  const reports = await Promise.all(
    known.removals
      .filter((removal) => removal.term === term)
      .map((removal) => saveReport(cluster, known, removal, options.onProgress).catch(noting(problems, removal.node))),
  );
  return { term, reports: bestFirst(reports.flatMap((report) => report ?? [])) };
}

async function savedReports(cluster: Cluster): Promise<SavedReport[]> {
  const nodes = cluster.config.nodes.map(({ id }) => id);
  return (await fetchReports(cluster, nodes)).flatMap(({ reports }) => reports);
}

async function* rowsOf(cluster: Cluster, reports: readonly SavedReport[], { ranges }: Totals) {
  for (const report of reports)
    for await (const row of readLines(cluster, report, "rows", lostRowShape)) {
      const lsn = parseLsn(row.lsn);
      if (ranges.get(report)?.some(([first, last]) => first <= lsn && lsn <= last)) yield row;
    }
}
