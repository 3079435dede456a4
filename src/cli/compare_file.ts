/** Compares the file of a command with the configuration that a sidecar runs with. */
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { loadConfig } from "../config/load.js";
import { formatProblem } from "../config/problems.js";
import { redactText } from "../telemetry/redact.js";
import type { TlsMaterial } from "../tls/material.js";
import { configurationOf } from "./configuration_of.js";
import { differencesOf } from "./configurations.js";
import { type CliContext, CommandFailed } from "./context.js";
import { EXIT } from "./exit_codes.js";
import type { ConfigDiffJson } from "./insight_schemas.js";

export type Compared = ConfigDiffJson["nodes"][number];

export async function compareFile(
  { env }: Pick<CliContext, "env">,
  config: ClusterConfig,
  node: NodeConfig,
  tls: TlsMaterial | null,
): Promise<Compared> {
  const reply = await configurationOf(config, node, tls);
  if (!reply.ok)
    return { node: node.id, file: null, read_at: null, changed_since: null, differs: [], reason: reply.reason };
  const { file, read_at, changed_since, values: inForce } = reply.told;
  // The same text means other paths in another folder, as on an administrator's machine.
  const copied = await loadConfig({ file: config.file, placedAt: file, env, secrets: "skip" });
  if (copied.kind === "refused")
    throw new CommandFailed(EXIT.configuration, "invalid_config", copied.problems.map(formatProblem).join("\n"));
  const { file: _, ...values } = copied.config;
  // The sidecar has blotted out the passwords in its commands and settings.
  const own: unknown = JSON.parse(JSON.stringify(values), (_, value) =>
    typeof value === "string" ? redactText(value) : value,
  );
  return { node: node.id, file, read_at, changed_since, differs: differencesOf(own, inForce), reason: null };
}
