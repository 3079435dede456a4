/** Fetches the leadership history from the sidecars. */

import type { ClusterConfig } from "../../config/cluster_config.js";
import { fetchHistory } from "../../grpc/admin_client.js";
import { type ExplainJson, type HistoryJson, historyShape } from "../../json_output/inspection_schemas.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { CommandFailed, EXIT } from "../errors.js";
import { parseResponse } from "../sidecars/status_query.js";

/** Longer than the status timeout, because the sidecar has to query PostgreSQL. */
const DEADLINE_MS = 5000;

type HistoryResponse =
  | { readonly kind: "history"; readonly history: HistoryJson }
  | { readonly kind: "refused" | "unreachable"; readonly line: string };

export async function fetchClusterHistory(
  config: ClusterConfig,
  only: string | null,
  tls: TlsMaterial | null,
): Promise<HistoryJson> {
  const { cluster } = config;
  const nodes = config.nodes.filter(({ id }) => only === null || id === only);
  const responses = await Promise.all(
    nodes.map(async ({ id, host, port, data_dir: dataDir }): Promise<HistoryResponse> => {
      const target = { node: id, host, port, dataDir, cluster, tls };
      const reply = await fetchHistory({ ...target, deadlineMs: DEADLINE_MS, excludesOwnDelay: true });
      if (!reply.ok) return { kind: reply.refused ? "refused" : "unreachable", line: `${id}: ${reply.reason}` };
      const parsed = parseResponse(historyShape, reply.json);
      if (parsed.success) return { kind: "history", history: parsed.data };
      return { kind: "refused", line: `${id}: unrecognized response format` };
    }),
  );
  const newest = newestHistory(
    responses.flatMap((response) => (response.kind === "history" ? [response.history] : [])),
  );
  if (newest !== null) return newest;
  const reasons = responses.flatMap((response) => (response.kind === "history" ? [] : [response.line])).join("\n");
  const anyReachable = responses.some(({ kind }) => kind === "refused");
  throw new CommandFailed(
    anyReachable ? EXIT.failed : EXIT.unreachable,
    anyReachable ? "history_unavailable" : "no_sidecar_answered",
    reasons,
  );
}

/** Returns the history with the highest term. Ties go to the more detailed one. */
export function newestHistory(histories: readonly HistoryJson[]): HistoryJson | null {
  const rank = ({ terms, node, outages, cached_at }: HistoryJson) => [
    terms.at(-1)?.term ?? 0,
    Number(cached_at === undefined),
    terms.length,
    Number(outages !== undefined),
    // A node that is cut off or was restarted reports an outage that began too early, or does not exist.
    outages?.at(-1)?.to_unix_ms === null ? (outages.at(-1)?.from_unix_ms ?? 0) : Number.MAX_SAFE_INTEGER,
    // The leader also reports the outages that it has not stored yet.
    Number(outages !== undefined && node === terms.at(-1)?.leader),
    terms.filter(({ phases }) => phases !== null).length,
    Number(terms.at(-1)?.established ?? false),
    terms.filter((term) => term.lsn !== null).length,
  ];
  const ranked = histories.map((history) => ({ history, rank: rank(history) }));
  ranked.sort((a, b) => a.rank.map((value, i) => (b.rank[i] ?? 0) - value).find((difference) => difference !== 0) ?? 0);
  return ranked[0]?.history ?? null;
}

export function outagesOf({ outages = [] }: HistoryJson): NonNullable<HistoryJson["outages"]> {
  return outages;
}

const ELECTION_FETCH_TIMEOUT_MS = 2000;

/**
 * Fetches from the leader how it was elected. Returns null on failure, so that the rest of the explanation is still
 * shown.
 */
export async function fetchLeaderElection(
  { cluster, nodes }: ClusterConfig,
  { leader, term }: ExplainJson,
  tls: TlsMaterial | null,
): Promise<ExplainJson["elected"]> {
  const node = nodes.find(({ id }) => id === leader);
  if (node === undefined) return null;
  const { id, host, port, data_dir: dataDir } = node;
  const reply = await fetchHistory({
    node: id,
    host,
    port,
    dataDir,
    cluster,
    deadlineMs: ELECTION_FETCH_TIMEOUT_MS,
    tls,
  });
  const parsed = reply.ok ? parseResponse(historyShape, reply.json) : null;
  const entry = parsed?.success === true ? parsed.data.terms.find((candidate) => candidate.term === term) : undefined;
  if (entry === undefined) return null;
  return { term: entry.term, leader: entry.leader, at: entry.at, cause: entry.cause, chosen: entry.chosen ?? null };
}
