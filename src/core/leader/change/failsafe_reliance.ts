/**
 * The failsafe process has no plan while the ruleset changes (design/leases.md#replication-lease). A change
 * therefore waits while the lease rests on its proofs, or the primary would be suspended and could not resume.
 */

import { lookUp } from "../../lookup.js";
import { followersOf } from "../../ruleset/members.js";
import type { NodeId, Ruleset } from "../../ruleset/ruleset.js";
import { hasPassed } from "../../state/clock.js";
import type { StepContext } from "../../state/step_context.js";
import { heldUntilMs } from "../../term/lease_held.js";

/** The followers that grant the lease only by flushing WAL, if the leader needs any of them under these rulesets. */
export function neededWithoutSidecar(ctx: StepContext, rulesets: readonly Ruleset[]): NodeId[] {
  const { leaseFenceMs, replicationLeaseMs } = ctx.config.timings;
  if (replicationLeaseMs === 0) return [];
  const isCurrent = (untilMs: number) => !hasPassed(ctx, untilMs - leaseFenceMs);
  const sidecarGrants = (id: NodeId) => {
    const grant = lookUp(ctx.volatile.lease.received, id);
    return grant !== undefined && isCurrent(grant.grantedUntilMs ?? grant.untilMs);
  };
  const current = Object.entries(ctx.volatile.lease.received).filter(([, { untilMs }]) => isCurrent(untilMs));
  const ordinary = Object.fromEntries(current.filter(([id]) => sidecarGrants(id)));
  if (isCurrent(heldUntilMs(rulesets, { id: ctx.self, incarnation: ctx.durable.incarnation }, ordinary))) return [];
  return followersOf(rulesets, ctx.self).filter((id) => !sidecarGrants(id) && current.some(([each]) => each === id));
}
