/** Fetches the configuration that a sidecar is running with and compares it with a file. */

import type * as z from "zod";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { comparableValues, fileDigest } from "../../config/comparison.js";
import { loadConfig } from "../../config/load.js";
import { formatProblem } from "../../config/problems.js";
import { readText } from "../../config/text.js";
import { fetchConfiguration } from "../../grpc/admin_client.js";
import { type ConfigDiffJson, configurationShape } from "../../json_output/inspection_schemas.js";
import { redactText } from "../../platform/telemetry/redact.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { parseResponse } from "../sidecars/status_query.js";
import { diffConfigs } from "./differences.js";

export type NodeConfigDiff = ConfigDiffJson["nodes"][number];

export async function compareWithRunningConfig(
  { env }: Pick<AdminContext, "env">,
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
): Promise<NodeConfigDiff> {
  const reply = await fetchRunningConfig(config, node, tls);
  if (!reply.ok)
    return { node: node.id, file: null, read_at: null, changed_since: null, differs: [], reason: reply.reason };
  const { file, read_at, changed_since, file_digest, values } = reply.running;
  const result = { node: node.id, file, read_at, changed_since, reason: null };
  // The same content is no difference, even if a variable has another value in the sidecar's environment.
  const read = await readText(config.file);
  if (read.kind === "read" && fileDigest(read.text, redactText) === file_digest) return { ...result, differs: [] };
  // Resolve relative paths as the sidecar does: the file may be in another directory here, as on an administrator's
  // host.
  const nodeEnv = env.QUORATE_NODE === undefined ? env : { ...env, QUORATE_NODE: node.id };
  const loaded = await loadConfig({ file: config.file, asIfAt: file, env: nodeEnv, secrets: "skip" });
  if (loaded.kind === "refused")
    throw new CommandFailed(EXIT.configuration, "invalid_config", loaded.problems.map(formatProblem).join("\n"));
  return { ...result, differs: diffConfigs(comparableValues(loaded.config, redactText), values) };
}

const DEADLINE_MS = 3000;

export type RunningConfigResult =
  | { readonly ok: true; readonly running: z.infer<typeof configurationShape> }
  | { readonly ok: false; readonly reason: string };

export async function fetchRunningConfig(
  { cluster }: ClusterConfig,
  { id, host, port, data_dir: dataDir }: NodeConfig,
  tls: TlsMaterial | null,
): Promise<RunningConfigResult> {
  const target = { node: id, host, port, dataDir, cluster, tls };
  const reply = await fetchConfiguration({ ...target, deadlineMs: DEADLINE_MS, excludesOwnDelay: true });
  if (!reply.ok) return { ok: false, reason: reply.reason };
  const parsed = parseResponse(configurationShape, reply.json);
  return parsed.success ? { ok: true, running: parsed.data } : { ok: false, reason: "unrecognized response format" };
}
