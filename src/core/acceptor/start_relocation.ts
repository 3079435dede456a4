import type { Relocation } from "../messages/nodes.js";
import { withPromise } from "../state/durable.js";
import type { StepContext } from "../state/step_context.js";
import { dropPositionOnlyVote } from "../term/position_only_vote.js";

/** Starts to relocate the node to this instance (design/rejoining.md#copied-nodes). */
export function startRelocation(ctx: StepContext): void {
  const { config, durable } = ctx;
  if (config.location === undefined || durable.moved?.location === config.location) return;
  const number = (durable.moved?.number ?? 0) + 1;
  const { term } = durable.promise;
  const promiseMade = { term, sidecarStart: `${config.sidecarStart}-${number}` };
  const moved: Relocation = { number, location: config.location, ...promiseMade, hasOwnSlot: true };
  // The other instance may have completed a rewind, and acknowledged commits since.
  dropPositionOnlyVote(ctx);
  ctx.persist({ moved, copied: true, promises: withPromise(durable.promises, promiseMade) });
  const text =
    "data_dir was copied from another location: this node cannot vote until the other members have recorded the " +
    "relocation and reject all other copies";
  ctx.logEvent("warn", "copied", text, {});
}
