/** Fetches the configuration that a sidecar is running with and compares it with a file. */

import type * as z from "zod";
import { type ConfigDiffJson, configurationShape } from "../../api/inspection_schemas.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { loadConfig } from "../../config/load.js";
import { formatProblem } from "../../config/problems.js";
import { redactText } from "../../telemetry/redact.js";
import type { TlsMaterial } from "../../tls/material.js";
import { fetchConfiguration } from "../../transport/admin_client.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { readAnswer } from "../sidecars/status_query.js";
import { differencesOf } from "./differences.js";

export type Compared = ConfigDiffJson["nodes"][number];

export async function compareFile(
  { env }: Pick<AdminContext, "env">,
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
): Promise<Compared> {
  const reply = await configurationOf(config, node, tls);
  if (!reply.ok)
    return { node: node.id, file: null, read_at: null, changed_since: null, differs: [], reason: reply.reason };
  const { file, read_at, changed_since, values: inForce } = reply.told;
  // Resolve relative paths as the sidecar does: the file may be in another directory here, as on an administrator's
  // host.
  const copied = await loadConfig({ file: config.file, placedAt: file, env, secrets: "skip" });
  if (copied.kind === "refused")
    throw new CommandFailed(EXIT.configuration, "invalid_config", copied.problems.map(formatProblem).join("\n"));
  const { file: _, ...values } = copied.config;
  // The sidecar redacts passwords in commands and parameters, so the local values must be redacted too.
  const own: unknown = JSON.parse(JSON.stringify(values), (_, value) =>
    typeof value === "string" ? redactText(value) : value,
  );
  return { node: node.id, file, read_at, changed_since, differs: differencesOf(own, inForce), reason: null };
}

const DEADLINE_MS = 3000;

export type ConfigurationOf =
  | { readonly ok: true; readonly told: z.infer<typeof configurationShape> }
  | { readonly ok: false; readonly reason: string };

export async function configurationOf(
  { cluster }: ClusterConfig,
  { id, host, port, data_dir: dataDir }: NodeConfig,
  tls: TlsMaterial | null,
): Promise<ConfigurationOf> {
  const reply = await fetchConfiguration({ node: id, host, port, dataDir, cluster, deadlineMs: DEADLINE_MS, tls });
  if (!reply.ok) {
    return {
      ok: false,
      reason: reply.unimplemented ? "this node's version of Quorate does not report its configuration" : reply.reason,
    };
  }
  const parsed = readAnswer(configurationShape, reply.json);
  return parsed.success ? { ok: true, told: parsed.data } : { ok: false, reason: "unrecognized response format" };
}
