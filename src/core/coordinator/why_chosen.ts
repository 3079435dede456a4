/** Why a coordinator lets this node lead, in words for the history. No node acts on it. */

import { formatLsn } from "../log/lsn.js";
import { comparePositions } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { memberOf, priorityOf } from "../ruleset/ruleset.js";
import type { Proposal, Recruiting } from "../state/election.js";
import type { StepContext } from "../state/step_context.js";

export function whyChosen({ volatile }: StepContext, { answers }: Recruiting, proposal: Proposal): string {
  const { candidate, position, catchUpFrom, founding, ruleset } = proposal;
  const { leaderTransfer } = volatile;
  if (leaderTransfer?.stage === "electing" && leaderTransfer.to === candidate) return "an operator named it";
  const at = `${position.timeline}:${formatLsn(position.lsn)}`;
  if (catchUpFrom !== null) return `it took the newest log (${at}) from ${catchUpFrom}, which was not to lead`;
  const priority = (id: NodeId) => priorityOf(memberOf(ruleset, id) ?? {});
  const rivals = proposal.recruited.filter((id) => {
    const log = lookUp(answers, id)?.position;
    const isNewest = founding || (log !== undefined && comparePositions(log, position) === 0);
    return id !== candidate && isNewest && memberOf(ruleset, id)?.eligible === true;
  });
  const log = founding ? "all logs are empty" : `its log (${at}) is the newest`;
  if (rivals.length === 0) return founding ? log : `${log}, and no other node that may lead has all of it`;
  const same = founding ? log : `${log}, as that of ${rivals.join(" and ")} is`;
  if (rivals.every((id) => lookUp(answers, id)?.replayLsn !== undefined)) return `${same}, and it has replayed most`;
  const own = priority(candidate);
  if (rivals.every((id) => priority(id) < own)) return `${same}, and its priority ${own} is the highest`;
  // Readiness goes first, then priority, then the name.
  const before = rivals.filter((id) => priority(id) > own || (priority(id) === own && id < candidate));
  return before.length === 0
    ? `${same}, and it comes first by name`
    : `${same}, and it was ready sooner than ${before.join(" and ")}`;
}
