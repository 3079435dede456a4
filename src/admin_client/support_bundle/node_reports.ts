/** Fetches the status, history, configuration and report of a sidecar. Each part that fails is listed as missing. */
import type * as z from "zod";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import {
  type AdminQuery,
  fetchConfiguration,
  fetchHistory,
  fetchReport,
  type StatusReply,
} from "../../grpc/admin_client.js";
import { configurationShape, type HistoryJson, historyShape } from "../../json_output/inspection_schemas.js";
import { type MissingPart, type NodeReportJson, nodeReportShape } from "../../json_output/support_bundle_schemas.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import { parseJson } from "../sidecars/requests.js";
import { fetchNodeStatus, type StatusResponse } from "../sidecars/status_query.js";

/** Generous, because support bundles are often collected from slow hosts. */
const DEADLINE_MS = 10_000;

export interface NodeBundleData {
  readonly id: string;
  readonly answer: StatusResponse;
  readonly history: HistoryJson | null;
  readonly configuration: z.infer<typeof configurationShape> | null;
  readonly report: NodeReportJson | null;
  /** How far the node's clock is ahead of the local clock, in ms. Null if unknown. */
  readonly clockAheadMs: number | null;
  readonly missing: readonly MissingPart[];
}

export async function fetchNodeData(
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
): Promise<NodeBundleData> {
  const { id, host, port, data_dir: dataDir } = node;
  const target = { node: id, host, port, dataDir, cluster: config.cluster, tls };
  const request = { ...target, deadlineMs: DEADLINE_MS, excludesOwnDelay: true };
  const requestedMs = Date.now();
  const [answer, history, configuration, report] = await Promise.all([
    fetchNodeStatus(config, node, tls, undefined, DEADLINE_MS),
    node.witness ? NOT_APPLICABLE : fetchPart(fetchHistory, request, historyShape),
    fetchPart(fetchConfiguration, request, configurationShape),
    fetchPart(fetchReport, request, nodeReportShape),
  ]);
  const parts = {
    status: answer,
    history,
    configuration,
    "log, host information and versions": report,
  };
  const missingParts = Object.entries(parts).flatMap(([what, { reason }]) =>
    reason === null ? [] : [{ what: `${id}: ${what}`, reason, next: null }],
  );
  const allMissing = { what: `${id}: all data from the sidecar`, reason: answer.reason ?? "", next: null };
  return {
    id,
    answer,
    history: history.value,
    configuration: configuration.value,
    report: report.value,
    clockAheadMs: report.value === null ? null : clockOffsetMs(report.value, requestedMs, report.atMs),
    missing: missingParts.length === Object.keys(parts).length ? [allMissing] : missingParts,
  };
}

interface Part<T> {
  readonly value: T | null;
  readonly reason: string | null;
  readonly atMs: number;
}

/** A witness has no leadership history table. */
const NOT_APPLICABLE: Part<never> = { value: null, reason: null, atMs: 0 };

async function fetchPart<T>(
  fetch: (request: AdminQuery) => Promise<StatusReply>,
  request: AdminQuery,
  shape: z.ZodType<T>,
): Promise<Part<T>> {
  const reply = await fetch(request);
  const atMs = Date.now();
  if (!reply.ok) {
    return {
      value: null,
      reason: reply.reason,
      atMs,
    };
  }
  const parsed = shape.safeParse(parseJson(reply.json));
  if (parsed.success) return { value: parsed.data, reason: null, atMs };
  return { value: null, reason: "unrecognized response format", atMs };
}

/** The remote clock was read between request and response, so an offset within that interval is reported as 0. */
function clockOffsetMs({ machine }: NodeReportJson, requestedMs: number, respondedMs: number): number {
  const remoteMs = Date.parse(machine.clock);
  if (remoteMs < requestedMs) return remoteMs - requestedMs;
  return Math.max(0, remoteMs - respondedMs);
}
