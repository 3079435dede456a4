import type { ClusterConfig, NodeConfig } from "../../../src/config/cluster_config.js";
import { loadConfig } from "../../../src/config/load.js";
import { formatProblem } from "../../../src/config/problems.js";
import type { SettingsDocument } from "../../../src/core/messages/cluster_settings.js";

/** Loads a file with this top-level `postgres` block, and this block for n1. */
export async function withBlocks(
  shared: object,
  own: object = {},
): Promise<{ config: ClusterConfig; node: NodeConfig }> {
  const nodes = { n1: { host: "127.0.0.1", postgres: own }, n2: { host: "10.0.0.2" }, n3: { host: "10.0.0.3" } };
  const text = JSON.stringify({ cluster: "shop", policy: "majority", insecure: true, nodes, postgres: shared });
  const loaded = await loadConfig({ file: "quorate.yaml", text, env: {}, secrets: "skip" });
  if (loaded.kind === "refused") throw new Error(loaded.problems.map(formatProblem).join("\n"));
  const [node] = loaded.config.nodes;
  if (node === undefined) throw new Error("the file has no nodes");
  return { config: loaded.config, node };
}

export function document(parts: Partial<SettingsDocument> = {}): SettingsDocument {
  return { settings: {}, hba: null, ident: null, ...parts };
}
