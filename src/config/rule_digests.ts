/** Digests of a node's authentication rules, by which `quorate status` detects drift between nodes. */
import { createHash } from "node:crypto";
import type { RuleDigests } from "../core/messages/postgres_facts.js";
import type { PostgresConfig } from "./cluster_config.js";
import { hasSecretOption } from "./secrets.js";

/** Omits a list that the node's own block sets, since that differs on purpose. */
export function ruleDigestsOf({ hba, ident, node_keys }: PostgresConfig): RuleDigests {
  const digests: { hbaDigest?: string; identDigest?: string } = {};
  if (!node_keys.includes("hba")) digests.hbaDigest = digestOf(hba);
  if (!node_keys.includes("ident")) digests.identDigest = digestOf(ident);
  return digests;
}

const FIELD = /(?:"[^"]*"|[^\s"#])+|#.*/g;

/** Ignores comments and spacing. Omits the options of a line with a secret, which a digest would let others guess. */
function digestOf(lines: readonly string[]): string {
  const rules = lines.map((line) => {
    const fields = (line.match(FIELD) ?? []).filter((field) => !field.startsWith("#")).join(" ");
    return hasSecretOption(fields) ? fields.replace(/=.*/, "") : fields;
  });
  return createHash("sha256").update(rules.join("\n")).digest("hex").slice(0, 16);
}
