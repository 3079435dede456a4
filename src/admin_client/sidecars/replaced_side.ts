/** A command may reach both sides of a forced removal while they cannot reach each other. */

import type { Problem } from "../../core/messages/postgres_facts.js";
import { FORK_HINT, HISTORY_FORKED } from "../../core/view/forks.js";
import type { StatusJson } from "../../json_output/schemas.js";

/** Whether another status shows that members of this status's ruleset were force-removed. Its term then means nothing. */
export function isReplaced(status: StatusJson, all: readonly StatusJson[]): boolean {
  const known = status.forced_removal?.nodes.length ?? 0;
  // A former primary that defers its recovery has not read its ruleset.
  const members = status.ruleset?.cohort ?? status.nodes.map(({ id }) => id);
  return all.some(({ forced_removal: removal, system_identifier: system }) => {
    // The list only grows.
    const later = removal?.nodes ?? [];
    return system === status.system_identifier && later.length > known && later.some((id) => members.includes(id));
  });
}

/** Adds the problem `history_forked` to the node that responded, if the replaced side has an established leader. */
export function withReplacedLeader(id: string, status: StatusJson, all: readonly StatusJson[]): StatusJson {
  const removed = status.forced_removal?.nodes ?? [];
  const other = all.find(
    (each) => each.established && removed.includes(each.leader ?? "") && isReplaced(each, [status]),
  );
  const isReported = status.nodes.some(({ troubles }) => troubles?.some(({ code }) => code === HISTORY_FORKED));
  if (other === undefined || isReported) return status;
  const problem = {
    code: HISTORY_FORKED,
    text: `the history has forked (split brain): force-removed node ${other.leader} is leader of term ${other.term}`,
    next: `stop the force-removed nodes, or restore the network so that they stop themselves, and ${FORK_HINT}`,
  } satisfies Problem;
  const nodes = status.nodes.map((node) =>
    node.id === id ? { ...node, troubles: [...(node.troubles ?? []), problem] } : node,
  );
  return { ...status, nodes };
}
