/**
 * The reason for a leader to start an election because its own term cannot continue. This evidence is first-hand, so no
 * other node has to confirm it.
 */

import { suffices } from "../quorum/sufficiency.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { Suspicion } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { leaseWaitMs } from "../term/lease_held.js";
import { nodesInTerm, overdueAtMs } from "../view/advance.js";
import { waitsForQuorum } from "../view/leadership.js";
import { awaitsRepair } from "../view/ruleset_record.js";

export function reasonToEndOwnTerm(ctx: StepContext): Suspicion | null {
  const { leading } = ctx.volatile;
  if (leading === null) return null;
  if (leading.stage === "promoting") return neverEstablished(ctx, leading);
  return refusedByAMember(ctx, leading) ?? neverEstablished(ctx, leading) ?? markerCannotBecomeDurable(ctx, leading);
}

/**
 * A member that promised a higher term rejects this leader permanently, so the leader starts an election for a term
 * above that. This also applies before it is established: if it is the only node with data, no other node could win.
 */
function refusedByAMember(ctx: StepContext, leading: Leading): Suspicion | null {
  if (leading.refusedSinceMs === null || !hasPassed(ctx, leading.refusedSinceMs, ctx.config.timings.detectMs))
    return null;
  return selfSuspicion(
    ctx,
    leading,
    leading.refusedSinceMs,
    `a member promised a term above ${leading.term} and rejects this leader`,
  );
}

/**
 * Nothing advances toward establishment, perhaps because recruited nodes have failed. Another candidate may need fewer
 * nodes, since a leader does not count toward the quorum of a ruleset in which it is ineligible. The other nodes also
 * suspect it, but may need its reply for an election.
 */
function neverEstablished(ctx: StepContext, leading: Leading): Suspicion | null {
  if (leading.stage === "established" || awaitsRepair(leading)) return null;
  const state = ctx.state();
  const sinceMs = overdueAtMs(state, {
    sinceMs: leading.promotedMs,
    nodes: leading.stage === "establishing" ? nodesInTerm(state, leading.term) : [ctx.self],
    leasesMs: leaseWaitMs(ctx),
    isBootstrap: leading.request.bootstrapping,
  });
  if (!hasPassed(ctx, sinceMs)) return null;
  return selfSuspicion(
    ctx,
    leading,
    sinceMs,
    `the leader of term ${leading.term} is not established, and nothing advances`,
  );
}

/**
 * The leader has written the decided marker, but nodes that the old rulesets need have failed. The marker cannot be
 * rolled back, and without those nodes the old rulesets stay in effect. The nodes that have the marker elect under the
 * new ruleset alone, and enough of them are connected (design/membership.md#the-decided-mark).
 */
function markerCannotBecomeDurable(ctx: StepContext, leading: Leading): Suspicion | null {
  const mark = pendingMarker(ctx, leading);
  if (mark === null || !hasPassed(ctx, mark.untilMs) || waitsForQuorum(ctx) === null) return null;
  const sendersWithMarker = Object.entries(leading.senders).filter(([, sender]) => sender.flushLsn >= mark.lsn);
  const nodesWithMarker = new Set([ctx.self, ...sendersWithMarker.map(([id]) => id)]);
  const rules = withLiveIncarnations([mark.ruleset], leading.liveIncarnations);
  if (![...nodesWithMarker].some((candidate) => suffices(rules, nodesWithMarker, candidate))) return null;
  return selfSuspicion(
    ctx,
    leading,
    mark.untilMs,
    "the new ruleset is marked as decided, but nodes required by the old ruleset are unreachable",
  );
}

function pendingMarker(ctx: StepContext, { change, decidedMarker, establishedMs, ruleset }: Leading) {
  if (change?.stage === "marked" && change.markedLsn !== null)
    return { lsn: change.markedLsn, ruleset: change.target, untilMs: change.untilMs };
  if (typeof decidedMarker !== "bigint" || establishedMs === null) return null;
  return { lsn: decidedMarker, ruleset, untilMs: establishedMs + ctx.config.timings.changeMs };
}

function selfSuspicion(ctx: StepContext, leading: Leading, sinceMs: number, cause: string): Suspicion {
  return { term: leading.term, leader: ctx.self, firstHand: true, cause, sinceMs };
}
