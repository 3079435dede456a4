/** Labels that differ only in spelling. A file with them still loads, because an existing cluster must start. */

import { Failure } from "../core/failure.js";
import { findSpellingConflict, SPELLING_HINT } from "../core/ruleset/label_spellings.js";
import type { Durable } from "../core/state/durable.js";
import type { CheckInput } from "./check_input.js";
import type { ClusterConfig } from "./cluster_config.js";
import type { Problem } from "./problems.js";

export function labelSpellingProblems({ source, nodes }: CheckInput): readonly Problem[] {
  const conflict = findSpellingConflict(nodes);
  if (conflict === null) return [];
  const { label, reason } = conflict;
  return [source.problem(["nodes", label.node, "labels", label.key], `${reason}; ${SPELLING_HINT}`)];
}

/** Why a node that has never been part of a cluster must not start: a bootstrap or an adoption would store the labels. */
export function checkLabelsOfNewNode(
  { file, nodes }: ClusterConfig,
  { hadData, systemIdentifier }: Pick<Durable, "hadData" | "systemIdentifier">,
): Failure | null {
  const conflict = hadData || systemIdentifier !== null ? null : findSpellingConflict(nodes);
  if (conflict === null) return null;
  const reason = `could not start a new node with ${file}: ${conflict.reason}`;
  return new Failure("label_spellings_differ", reason, { hint: SPELLING_HINT });
}
