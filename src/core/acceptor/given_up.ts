/**
 * A node that an operator gave up hears of it once it runs again (docs/protocol.md#giving-up-nodes). It then stands still
 * for ever: the others have decided without it, and its data may be the only copy of what they lost.
 */

import type { NodeStatus } from "../messages/nodes.js";
import { inForce } from "../ruleset/in_force.js";
import type { StepContext } from "../state/step_context.js";
import { stepDown } from "../term/office.js";
import { isNamedBy } from "../view/given_up.js";
import { cancelClone, failPending } from "./acceptor.js";

/** @param status of a member: the order is in the log of every node that has followed since. */
export function heedGivenUp(ctx: StepContext, status: NodeStatus): void {
  const { durable, self } = ctx;
  if (durable.givenUp === true) return;
  if (!isNamedBy(inForce(status.rulesets), { id: self, incarnation: durable.incarnation })) return;
  const why = `${status.node} says that an operator gave this node up`;
  failPending(ctx, "non_voter", why);
  cancelClone(ctx);
  stepDown(ctx, "force_removed", why);
  ctx.set({ following: null });
  ctx.promise({ givenUp: true });
  ctx.note("error", "given_up", `${why}: it never leads, votes or follows again, and its data stays as it is`, {
    peer: status.node,
  });
}
