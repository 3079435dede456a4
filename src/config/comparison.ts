/** The forms in which a running configuration is compared with a file. None of them contains a password. */

import { createHash } from "node:crypto";
import type { ClusterConfig, NodeConfig } from "./cluster_config.js";

/** Hides the passwords that are embedded in commands or settings. */
type Redact = (text: string) => string;

export function hasSameValues(a: ClusterConfig, b: ClusterConfig): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** `commit_guard` was released as a boolean, so the key's exact value has a field of its own. */
export function reportedNode(node: NodeConfig) {
  const { commit_guard: setting } = node.postgres;
  return { ...node, postgres: { ...node.postgres, commit_guard: setting !== false, commit_guard_setting: setting } };
}

/** An absent section becomes null, because a missing key means that the other side's version does not have it. */
export function comparableValues(config: ClusterConfig, redact: Redact): unknown {
  const { file: _, shared: __, automatic = null, kubernetes = null, regions = null, ...values } = config;
  const nodes = values.nodes
    .map(reportedNode)
    .map(({ backup = null, restore_from = null, masking = null, ...node }) => ({
      ...node,
      backup: backup && { second: null, ...backup },
      restore_from,
      masking,
    }));
  return JSON.parse(JSON.stringify({ ...values, nodes, automatic, kubernetes, regions }), (_, value) =>
    typeof value === "string" ? redact(value) : value,
  );
}

/** Identifies a file's content before its variables are expanded, which may give other values on each host. */
export function fileDigest(text: string, redact: Redact): string {
  return createHash("sha256").update(redact(text)).digest("hex");
}
