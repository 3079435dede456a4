/** Fetches the status, history, configuration and report of a sidecar. Each part that fails is listed as missing. */
import type * as z from "zod";
import { configurationShape, type HistoryJson, historyShape } from "../../api/inspection_schemas.js";
import { type Missing, type NodeReportJson, nodeReportShape } from "../../api/support_bundle_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import type { TlsMaterial } from "../../tls/material.js";
import {
  fetchConfiguration,
  fetchHistory,
  fetchReport,
  type StatusQuestion,
  type StatusReply,
} from "../../transport/admin_client.js";
import { parseJson } from "../sidecars/requests.js";
import { type Answer, askNode } from "../sidecars/status_query.js";

/** Generous, because support bundles are often collected from slow hosts. */
const DEADLINE_MS = 10_000;

export interface NodeTold {
  readonly id: string;
  readonly answer: Answer;
  readonly history: HistoryJson | null;
  readonly configuration: z.infer<typeof configurationShape> | null;
  readonly report: NodeReportJson | null;
  /** How far the node's clock is ahead of the local clock, in ms. Null if unknown. */
  readonly clockAheadMs: number | null;
  readonly missing: readonly Missing[];
}

export async function askAll(config: ClusterConfig, node: NodeConfig, tls: TlsMaterial | null): Promise<NodeTold> {
  const { id, host, port, data_dir: dataDir } = node;
  const question = { node: id, host, port, dataDir, cluster: config.cluster, deadlineMs: DEADLINE_MS, tls };
  const askedMs = Date.now();
  const [answer, history, configuration, report] = await Promise.all([
    askNode(config, node, tls, undefined, DEADLINE_MS),
    node.witness ? NOTHING_TO_TELL : askFor(fetchHistory, question, historyShape),
    askFor(fetchConfiguration, question, configurationShape),
    askFor(fetchReport, question, nodeReportShape),
  ]);
  const parts = {
    status: answer,
    history,
    configuration,
    "log, host information and versions": report,
  };
  const lacks = Object.entries(parts).flatMap(([what, { reason }]) =>
    reason === null ? [] : [{ what: `${id}: ${what}`, reason, next: null }],
  );
  const silent = { what: `${id}: all data from the sidecar`, reason: answer.reason ?? "", next: null };
  return {
    id,
    answer,
    history: history.value,
    configuration: configuration.value,
    report: report.value,
    clockAheadMs: report.value === null ? null : aheadMs(report.value, askedMs, report.atMs),
    missing: lacks.length === Object.keys(parts).length ? [silent] : lacks,
  };
}

interface Part<T> {
  readonly value: T | null;
  readonly reason: string | null;
  readonly atMs: number;
}

/** A witness has no leadership history table. */
const NOTHING_TO_TELL: Part<never> = { value: null, reason: null, atMs: 0 };

async function askFor<T>(
  fetch: (question: StatusQuestion) => Promise<StatusReply>,
  question: StatusQuestion,
  shape: z.ZodType<T>,
): Promise<Part<T>> {
  const reply = await fetch(question);
  const atMs = Date.now();
  if (!reply.ok) {
    return {
      value: null,
      reason: reply.unimplemented ? "not supported by this node's version of Quorate" : reply.reason,
      atMs,
    };
  }
  const parsed = shape.safeParse(parseJson(reply.json));
  if (parsed.success) return { value: parsed.data, reason: null, atMs };
  return { value: null, reason: "unrecognized response format", atMs };
}

/** The remote clock was read between request and response, so an offset within that interval is reported as 0. */
function aheadMs({ machine }: NodeReportJson, askedMs: number, answeredMs: number): number {
  const thereMs = Date.parse(machine.clock);
  if (thereMs < askedMs) return thereMs - askedMs;
  return Math.max(0, thereMs - answeredMs);
}
