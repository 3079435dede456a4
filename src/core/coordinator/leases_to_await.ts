/** Determines which leases of earlier leaders a new leader must wait for (design/leases.md#leases). */

import { lookUp } from "../lookup.js";
import type { RecruitReply, RemainingLease } from "../messages/nodes.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { Recruiting } from "../state/election.js";
import { TERM_NONE, type Term } from "../wal/position.js";

/**
 * The leases that recruited nodes granted to earlier leaders. Each is measured from the arrival of the reply, which
 * errs on the long side. The lease of a recruited leader is not awaited if its sidecar has fenced that primary.
 *
 * Example: n3 reports 900 ms left on its grant to n1, and its reply arrived 100 ms ago. The new leader waits 800 ms,
 * unless n1 has also replied.
 */
export function leasesToAwait({ replies, repliedMs }: Recruiting, nowMs: number): RemainingLease[] {
  const longest = new Map<string, RemainingLease>();
  for (const [id, answer] of Object.entries(replies)) {
    for (const lease of answer.leases) {
      const ms = lease.ms - (nowMs - (lookUp(repliedMs, id) ?? nowMs));
      const holder = lease.leader === null ? possibleHolder(lease.term, Object.values(replies)) : lease;
      if (ms <= 0 || holder === "none") continue;
      if (holder.leader !== null && hasFenced(lookUp(replies, holder.leader), holder.term)) continue;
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

/** A copy or a new incarnation replies under the leader's name while the primary may still be running. */
function hasFenced(reply: RecruitReply | undefined, term: Term): boolean {
  return reply !== undefined && reply.fencedUntil >= term;
}

/**
 * The possible holder of a lease granted by a node that has since restarted, and can only report the term that it had
 * promised. A leader writes a decided marker only when it is established, after all earlier leases have expired. A
 * marker of a later term therefore proves that there is no holder, and a marker of that term names the only possible
 * one.
 */
function possibleHolder(
  term: Term,
  answers: readonly RecruitReply[],
): Pick<RemainingLease, "leader" | "term"> | "none" {
  let holder: NodeId | null = null;
  // Without a term, no marker proves anything.
  if (term === TERM_NONE) return { leader: null, term };
  for (const { rulesets } of answers) {
    const decided = effectiveRulesetsOf(rulesets)?.base;
    // The ruleset of a forced removal counts as decided before its leader is established, so it proves nothing.
    if (decided === undefined || decided.forceRemoved !== undefined || decided.number.term < term) continue;
    if (decided.number.term > term) return "none";
    holder = decided.writtenBy;
  }
  return { leader: holder, term };
}
