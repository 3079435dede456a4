/** What is known of a node before its membership is changed, from the status and the configuration file: no I/O. */

import type { CohortJson } from "../../api/ruleset_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { faultOfRules } from "../../core/quorum/fault_of_rules.js";
import { outlookText, rulesShown } from "../../core/status/outlook.js";
import { CommandFailed, EXIT } from "../errors.js";

/** A name that is in no file, and that no node has heard of, is a mistake: to wait for it would keep other orders away. */
export function unknownNode(config: ClusterConfig, status: StatusJson, id: string): CohortJson["refusal"] {
  const known = [...new Set([...status.nodes, ...config.nodes].map((node) => node.id))].sort();
  if (known.includes(id)) return null;
  return {
    code: "member_unknown",
    reason: `${id} is not in ${config.file}, and no node has heard of it; known are ${known.join(", ")}`,
    missing: [id],
    next_step: `check the name; a new node is named in its own configuration file: start its sidecar first, or name ${id} in ${config.file}`,
  };
}

/** @throws with exit code 64 for the first name that is in no file, and that no node has heard of. */
export function mustBeKnown(config: ClusterConfig, statuses: readonly StatusJson[], ids: readonly string[]): void {
  const nodes = [...config.nodes, ...statuses.flatMap((status) => status.nodes)];
  const known = [...new Set(nodes.map(({ id }) => id))].sort();
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown === undefined) return;
  throw new CommandFailed(
    EXIT.usage,
    "unknown_node",
    `nothing was changed: ${unknown} is not in ${config.file}, and no node has heard of it; choose one of ${known.join(", ")}`,
  );
}

/** What a person should know before the removal; nothing for a node that is no member. */
export function consequencesOfRemoval(status: StatusJson, id: string): string[] {
  const { ruleset, leader } = status;
  if (ruleset === null || !ruleset.cohort.includes(id)) return [];
  const left = ruleset.cohort.filter((member) => member !== id);
  const rules = rulesShown(status, id);
  const outlook = rules === null ? null : (faultOfRules(rules)?.reason ?? outlookText(rules));
  const leaves = id === leader ? [`${id} leads: its clients are cut off, and another member is elected`] : [];
  return [
    ...leaves,
    `${left.join(" and ")} ${left.length === 1 ? "is" : "are"} left${outlook === null ? "" : `: ${outlook}`}`,
  ];
}

export function isMember({ ruleset }: StatusJson, id: string): boolean {
  return ruleset?.cohort.includes(id) ?? false;
}
