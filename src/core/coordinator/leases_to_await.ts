/** Which leases of earlier leaders a new leader has to wait for (docs/development/protocol.md#leases). */

import { TERM_NONE, type Term } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { LeaseLeft, RecruitAnswer } from "../messages/nodes.js";
import { inForce } from "../ruleset/in_force.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Recruiting } from "../state/election.js";

/**
 * The leases that recruited nodes granted to earlier leaders. Each is counted from when its answer came, so a little too
 * long. A leader that was itself recruited stands still, and its lease is not awaited.
 */
export function leasesToAwait({ answers, answeredMs }: Recruiting, nowMs: number): LeaseLeft[] {
  const longest = new Map<string, LeaseLeft>();
  for (const [id, answer] of Object.entries(answers)) {
    for (const lease of answer.leases) {
      const ms = lease.ms - (nowMs - (lookUp(answeredMs, id) ?? nowMs));
      const holder = lease.leader === null ? holderUnder(lease.term, Object.values(answers)) : lease;
      if (ms <= 0 || holder === "none") continue;
      if (holder.leader !== null && lookUp(answers, holder.leader) !== undefined) continue;
      const { leader, term } = holder;
      const known = longest.get(leader ?? "");
      longest.set(leader ?? "", {
        leader,
        term: known !== undefined && known.term > term ? known.term : term,
        ms: Math.max(ms, known?.ms ?? 0),
      });
    }
  }
  return [...longest.values()];
}

/**
 * Who may hold a lease of a node that has restarted since: it knows only the term that it had promised. A leader marks a
 * ruleset decided once it is established, and then no earlier leader holds a lease. So a later mark than that term's says
 * that nobody holds it, and the mark of that very term names the only leader that may.
 */
function holderUnder(term: Term, answers: readonly RecruitAnswer[]): Pick<LeaseLeft, "leader" | "term"> | "none" {
  let holder: NodeId | null = null;
  // Of an older version, which does not tell the term.
  if (term === TERM_NONE) return { leader: null, term };
  for (const { rulesets } of answers) {
    const decided = inForce(rulesets)?.base;
    // Rules without given-up members count as decided before their leader is established.
    if (decided === undefined || decided.givenUp !== undefined || decided.number.term < term) continue;
    if (decided.number.term > term) return "none";
    holder = decided.writtenBy;
  }
  return { leader: holder, term };
}
