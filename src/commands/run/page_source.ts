/**
 * Collects the content of the web page with the code of `quorate status` and `quorate history`, so that they agree.
 * Peers are queried only while the page is requested, and at a rate that does not depend on the number of viewers.
 */

import { setMaxListeners } from "node:events";
import { newestHistory, outagesOf } from "../../admin_client/analysis/history.js";
import { statusWithWarnings } from "../../admin_client/analysis/warnings.js";
import { parseResponse, type StatusResponse } from "../../admin_client/sidecars/status_query.js";
import { paintFor } from "../../cli/output/terminal.js";
import type { NodeConfig } from "../../config/cluster_config.js";
import { redactSetting } from "../../config/redaction.js";
import { fetchHistory, fetchStatus } from "../../grpc/admin_client.js";
import { type HistoryJson, historyShape } from "../../json_output/inspection_schemas.js";
import { type StatusJson, statusShape } from "../../json_output/schemas.js";
import type { Snapshot } from "../../json_output/status_snapshot.js";
import { withTimeout } from "../../platform/polling.js";
import type { PageReport } from "../../sidecar/http/page_body.js";
import type { NodeContext } from "../../sidecar/node/service.js";
import { adviceLines, nodeDetails, postgresText, summaryFields } from "../output/status_text.js";

const QUERY_INTERVAL_MS = 2_000;
const QUERY_DEADLINE_MS = 3_000;
/** How long a request waits for the queries. A later response is shown with the next refresh. */
const WAIT_MS = 1_000;
const RESPONSE_VALID_MS = 10_000;

/** The latest result of a query that never runs twice at once. */
class Polled<T> {
  private latest: { readonly value: T | null; readonly atMs: number } | null = null;
  private isRunning = false;

  constructor(
    private readonly query: () => Promise<T | null>,
    private readonly nowMs: () => number,
  ) {}

  get value(): T | null {
    return this.latest !== null && this.nowMs() - this.latest.atMs < RESPONSE_VALID_MS ? this.latest.value : null;
  }

  async refresh(): Promise<void> {
    if (this.isRunning || (this.latest !== null && this.nowMs() - this.latest.atMs < QUERY_INTERVAL_MS)) return;
    this.isRunning = true;
    try {
      this.latest = { value: await this.query(), atMs: this.nowMs() };
    } finally {
      this.isRunning = false;
    }
  }
}

export class PageSource {
  private readonly peers;
  private readonly localHistory: Polled<HistoryJson>;
  private readonly closing = new AbortController();

  constructor(
    private readonly context: NodeContext,
    readHistory: () => Promise<HistoryJson>,
  ) {
    const nowMs = () => context.clock.nowMs();
    const unavailable = (err: unknown) => {
      context.log.logger.debug({ err }, "could not read the leadership history for the web page");
      return null;
    };
    setMaxListeners(0, this.closing.signal);
    this.localHistory = new Polled(() => readHistory().catch(unavailable), nowMs);
    this.peers = context.config.nodes
      .filter(({ id }) => id !== context.node.id)
      .map((node) => ({
        id: node.id,
        status: new Polled(() => this.fetchStatus(node), nowMs),
        history: new Polled(() => this.fetchHistory(node), nowMs),
      }));
  }

  async refresh(local: Snapshot): Promise<void> {
    const polled = [this.localHistory, ...this.reachable(local).flatMap(({ status, history }) => [status, history])];
    await withTimeout(Promise.all(polled.map((each) => each.refresh())), WAIT_MS, () => [], { ref: false });
  }

  report(local: Snapshot): PageReport {
    const { config, node, certificates } = this.context;
    const tls = certificates?.current() ?? null;
    const peers = this.reachable(local);
    const own = {
      id: node.id,
      status: statusShape.parse(local),
      reason: null,
      certificateUntilMs: tls?.notAfterMs ?? null,
    };
    // An earlier response must not hide a failure of the leader that this node has observed since.
    const others = peers
      .flatMap(({ status }) => status.value ?? [])
      .filter(({ status }) => status?.leader === local.leader);
    const histories = [this.localHistory, ...peers.map(({ history }) => history)].flatMap(({ value }) => value ?? []);
    // Unlike a command, the page has no certificate of its own to warn about.
    const client = tls && { ...tls, notAfterMs: Number.POSITIVE_INFINITY };
    return pageReport(statusWithWarnings(config, [own, ...others], client), newestHistory(histories));
  }

  close(): void {
    this.closing.abort();
  }

  private reachable({ nodes }: Snapshot) {
    return this.peers.filter((peer) => nodes.some(({ id, reachable }) => id === peer.id && reachable));
  }

  private async fetchStatus(node: NodeConfig): Promise<StatusResponse | null> {
    const reply = await fetchStatus(this.query(node));
    if (!reply.ok) return null;
    const status = parseResponse(statusShape, reply.json).data ?? null;
    return { id: node.id, status, reason: null, certificateUntilMs: reply.certificateUntilMs };
  }

  private async fetchHistory(node: NodeConfig): Promise<HistoryJson | null> {
    if (node.witness) return null;
    const reply = await fetchHistory(this.query(node));
    return reply.ok ? (parseResponse(historyShape, reply.json).data ?? null) : null;
  }

  private query({ id: node, host, port, data_dir: dataDir }: NodeConfig) {
    const { config, certificates } = this.context;
    const tls = certificates?.current() ?? null;
    return {
      node,
      host,
      port,
      dataDir,
      cluster: config.cluster,
      tls,
      deadlineMs: QUERY_DEADLINE_MS,
      signal: this.closing.signal,
    };
  }
}

const DETAILS_HINT = "run quorate status for the details";

/**
 * The page needs no authentication. The text of a problem can quote catalog names or a command's output, and the value
 * of a parameter can be a secret.
 */
function withoutDetails(status: StatusJson): StatusJson {
  const codeOnly = <T extends { readonly code: string }>(problem: T): T => ({
    ...problem,
    text: problem.code,
    next: DETAILS_HINT,
  });
  return {
    ...status,
    nodes: status.nodes.map((node) => ({
      ...node,
      troubles: node.troubles?.map(codeOnly) ?? null,
      pending_restart:
        node.pending_restart?.map(({ name, from, to }) => ({
          name,
          from: redactSetting(name, from),
          to: redactSetting(name, to),
        })) ?? null,
      held_settings:
        node.held_settings?.map(({ name, wanted, runs }) => ({
          name,
          wanted: redactSetting(name, wanted),
          runs: redactSetting(name, runs),
          why: DETAILS_HINT,
        })) ?? null,
    })),
    poolers: status.poolers?.map((pooler) => ({ ...pooler, problems: pooler.problems?.map(codeOnly) })),
    orders: status.orders?.map((request) => ({ ...request, waits_for: null })),
  };
}

export function pageReport(full: StatusJson, history: HistoryJson | null): PageReport {
  const status = withoutDetails(full);
  return {
    status,
    // The remaining lease changes with every refresh, which would clear the reader's selection.
    fields: summaryFields({ ...status, lease: status.lease?.lacks.length === 0 ? null : status.lease }),
    advice: adviceLines(status, paintFor({}, false)),
    nodes: status.nodes.map((node) => ({ node, postgres: postgresText(node), details: nodeDetails(node, []) })),
    history: history && { terms: history.terms, outages: outagesOf(history) },
  };
}
