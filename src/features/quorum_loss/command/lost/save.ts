/** Has force-removed nodes save their discarded WAL, transactions and rows. */
import { setTimeout as delay } from "node:timers/promises";
import type { Cluster } from "../../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../../admin_client/errors.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../../admin_client/sidecars/status_query.js";
import { progressPrinter } from "../../../../admin_client/waiting.js";
import { deadlineAfter } from "../../../../platform/polling.js";
import { type LostRequest, lostRowShape, type SavedReport } from "../../schema/lost.js";
import { askSidecar, type Response, readLines } from "./requests.js";

/** A node that has just returned is notified with the next status of a member. */
const NOTIFY_MS = 10_000;
const NOTIFY_POLL_MS = 200;
const UNSAVED_HINT =
  "if the error cannot be fixed, name this node and add --allow-unsaved. Its lost commits then remain only in its old data";

export type OnProgress = (line: string) => void;
export type Removals = Response<"removals"> & { readonly leader: string };

/** @throws CommandFailed if no leader responds. */
export async function fetchRemovals(cluster: Cluster): Promise<Removals> {
  const responses = await fetchAllStatuses(cluster.config, cluster.tls);
  // Force-removed nodes may have reached a higher term among themselves.
  const ofLeaders = responses.filter(({ id, status }) => status?.established === true && status.leader === id);
  const leader = mostCurrentStatus(ofLeaders)?.leader ?? null;
  if (leader === null)
    throw new CommandFailed(
      EXIT.unreachable,
      "no_leader",
      "no leader responded, and its timeline history is needed to find the branch point",
      { hint: "run quorate status" },
    );
  const known = await askSidecar(cluster, leader, { kind: "removals" }, ["removals"]);
  const removals = [...known.removals];
  const latest = removals.at(-1)?.term;
  // An observer with WAL after the branch point stops like a force-removed member, but no ruleset lists it.
  const responding = responses.filter(({ status }) => status !== null && latest !== undefined).map(({ id }) => id);
  for (const { node, incarnation, is_removed, reports } of await fetchReports(cluster, responding)) {
    const own = reports.map((report) => ({ node, incarnation: report.incarnation, term: report.removed_in_term }));
    if (is_removed && latest !== undefined) own.push({ node, incarnation, term: latest });
    for (const removal of own)
      if (!removals.some((each) => each.node === node && each.incarnation === removal.incarnation))
        removals.push(removal);
  }
  return { ...known, removals, leader };
}

/** Omits the nodes that do not respond. */
export async function fetchReports(cluster: Cluster, nodes: readonly string[]) {
  const ask = async (node: string) => ({
    ...(await askSidecar(cluster, node, { kind: "reports" }, ["reports"])),
    node,
  });
  const results = await Promise.allSettled(nodes.map(ask));
  return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

/** Returns the saved report, which an earlier command may have requested. @throws CommandFailed */
export async function saveReport(
  cluster: Cluster,
  { leader, history }: Removals,
  { node, incarnation, term }: Removals["removals"][number],
  onProgress: OnProgress,
): Promise<SavedReport> {
  const request = { kind: "save", incarnation, term, history, relations: null } as const;
  let response = await untilDone(cluster, node, request, onProgress);
  while (response.kind === "unnamed") {
    const { wanted } = response;
    const { databases } = await askSidecar(cluster, leader, { kind: "relations", wanted }, ["relations"]);
    response = await untilDone(cluster, node, { ...request, relations: databases }, onProgress);
  }
  return response.report;
}

/** @throws CommandFailed */
export async function saveRows(cluster: Cluster, { node, incarnation }: SavedReport, onProgress: OnProgress) {
  await untilDone(cluster, node, { kind: "save_rows", incarnation }, onProgress);
}

async function untilDone(cluster: Cluster, node: string, request: LostRequest, onProgress: OnProgress) {
  const notified = deadlineAfter(NOTIFY_MS);
  const print = progressPrinter((line) => onProgress(`${node}: ${line}`));
  for (;;) {
    const response = await askSidecar(cluster, node, request, ["working", "unnamed", "saved"]).catch(
      (error: unknown) => {
        if (error instanceof CommandFailed && error.code === "not_notified" && !notified.hasPassed()) return null;
        throw error;
      },
    );
    if (response === null) await delay(NOTIFY_POLL_MS);
    else if (response.kind !== "working") return response;
    else print(response.progress);
  }
}

export interface SavedLoss extends Pick<SavedReport, "node" | "directory" | "transactions"> {
  /** False if WAL was missing, or if a row could not be read. */
  readonly complete: boolean;
}

/**
 * Runs before the data of these nodes is set aside. The rows can be read only until then, so they are saved too if the
 * node has a running PostgreSQL server.
 * @param allowsUnsaved omits a node that reports an error, such as `wal_unreadable`, instead of failing.
 * @throws CommandFailed
 */
export async function saveLostCommits(
  cluster: Cluster,
  nodes: readonly string[],
  allowsUnsaved: boolean,
  onProgress: OnProgress,
): Promise<readonly SavedLoss[]> {
  const known = await fetchRemovals(cluster);
  const save = async (node: string): Promise<SavedLoss> => {
    const { incarnation } = await askSidecar(cluster, node, { kind: "reports" }, ["reports"]);
    const removal = known.removals.find((each) => each.node === node && each.incarnation === incarnation);
    if (removal === undefined)
      throw new CommandFailed(EXIT.refused, "not_force_removed", `${node} has not been force-removed`);
    const report = await saveReport(cluster, known, removal, onProgress);
    let complete = report.problems.length === 0;
    if (report.transactions > 0 && !(await saveAllRows(cluster, report, onProgress))) complete = false;
    for (const { text } of report.problems) onProgress(`${node}: ${text}`);
    return { node, directory: report.directory, transactions: report.transactions, complete };
  };
  const omit = (error: unknown): readonly SavedLoss[] => {
    if (!(error instanceof CommandFailed) || error.exitCode !== EXIT.refused) throw error;
    if (!allowsUnsaved)
      throw new CommandFailed(error.exitCode, error.code, error.message, { hint: UNSAVED_HINT, layout: "own_line" });
    onProgress(`continuing without all lost commits saved: ${error.message}`);
    return [];
  };
  return (await Promise.all(nodes.map((node) => save(node).catch(omit)))).flat();
}

/** Returns whether every row is known to be saved. */
async function saveAllRows(cluster: Cluster, report: SavedReport, onProgress: OnProgress): Promise<boolean> {
  try {
    await saveRows(cluster, report, onProgress);
  } catch (error) {
    if (!(error instanceof CommandFailed) || error.code !== "rows_unavailable") throw error;
    onProgress(`${error.message}; only its WAL and the list of transactions are saved`);
    return false;
  }
  try {
    for await (const { table, unread } of readLines(cluster, report, "rows", lostRowShape)) {
      if (unread === undefined) continue;
      onProgress(`${report.node}: a row of ${table} is not saved: ${unread.text}`);
      return false;
    }
    return true;
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    onProgress(`${report.node}: could not verify the saved rows: ${error.message}`);
    return false;
  }
}
