/** Fetches the leadership history from the sidecars. */
import { type ExplainJson, type HistoryJson, historyShape } from "../../api/inspection_schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import type { TlsMaterial } from "../../tls/material.js";
import { fetchHistory } from "../../transport/admin_client.js";
import { CommandFailed, EXIT } from "../errors.js";
import { readAnswer } from "../sidecars/status_query.js";

/** Longer than the status timeout, because the sidecar has to query PostgreSQL. */
const DEADLINE_MS = 5000;

type Answer =
  | { readonly kind: "told"; readonly history: HistoryJson }
  | { readonly kind: "refused" | "silent"; readonly line: string };

export async function askHistory(
  config: ClusterConfig,
  only: string | null,
  tls: TlsMaterial | null,
): Promise<HistoryJson> {
  const { cluster } = config;
  const nodes = config.nodes.filter(({ id }) => only === null || id === only);
  const answers = await Promise.all(
    nodes.map(async ({ id, host, port, data_dir: dataDir }): Promise<Answer> => {
      const reply = await fetchHistory({ node: id, host, port, dataDir, cluster, deadlineMs: DEADLINE_MS, tls });
      if (!reply.ok) return { kind: reply.refused ? "refused" : "silent", line: `${id}: ${reply.reason}` };
      const parsed = readAnswer(historyShape, reply.json);
      if (parsed.success) return { kind: "told", history: parsed.data };
      return { kind: "refused", line: `${id}: unrecognized response format` };
    }),
  );
  const newest = newestOf(answers.flatMap((answer) => (answer.kind === "told" ? [answer.history] : [])));
  if (newest !== null) return newest;
  const reasons = answers.flatMap((answer) => (answer.kind === "told" ? [] : [answer.line])).join("\n");
  const there = answers.some(({ kind }) => kind === "refused");
  throw new CommandFailed(
    there ? EXIT.failed : EXIT.nobodyAnswered,
    there ? "history_unavailable" : "no_sidecar_answered",
    reasons,
  );
}

/** Returns the history with the highest term. Ties go to the more detailed one. */
export function newestOf(histories: readonly HistoryJson[]): HistoryJson | null {
  const rank = ({ terms }: HistoryJson) => [
    terms.at(-1)?.term ?? 0,
    terms.length,
    terms.filter(({ phases }) => phases !== null).length,
    Number(terms.at(-1)?.established ?? false),
    terms.filter((term) => term.lsn !== null).length,
  ];
  const ranked = histories.map((history) => ({ history, rank: rank(history) }));
  ranked.sort((a, b) => a.rank.map((value, i) => (b.rank[i] ?? 0) - value).find((difference) => difference !== 0) ?? 0);
  return ranked[0]?.history ?? null;
}

const HISTORY_WITHIN_MS = 2000;

/**
 * Fetches from the leader how it was elected. Returns null on failure, so that the rest of the explanation is still
 * shown.
 */
export async function electedOf(
  { cluster, nodes }: ClusterConfig,
  { leader, term }: ExplainJson,
  tls: TlsMaterial | null,
): Promise<ExplainJson["elected"]> {
  const node = nodes.find(({ id }) => id === leader);
  if (node === undefined) return null;
  const { id, host, port, data_dir: dataDir } = node;
  const reply = await fetchHistory({ node: id, host, port, dataDir, cluster, deadlineMs: HISTORY_WITHIN_MS, tls });
  const parsed = reply.ok ? readAnswer(historyShape, reply.json) : null;
  const led = parsed?.success === true ? parsed.data.terms.find((one) => one.term === term) : undefined;
  if (led === undefined) return null;
  return { term: led.term, leader: led.leader, at: led.at, cause: led.cause, chosen: led.chosen ?? null };
}
