/**
 * A node whose `data_dir` was copied to another place may run twice: the old machine is switched on again, and has the same
 * name, promises and vote. Then there could be two majorities, each with one of the two (docs/development/protocol.md#copied-nodes).
 *
 * So a copy first *moves*: it counts its moves, and promises its present term once more. The members remember both on disk, and
 * tell them to a node of this name that lacks them. The copy votes and follows as soon as no election can succeed with another.
 */

import type { Move } from "../messages/nodes.js";
import { LEFT, withPromise } from "../state/durable.js";
import type { StepContext } from "../state/step_context.js";
import { isCopied, isKnownToHaveMoved } from "../view/copied.js";
import { isLed } from "../view/electability.js";
import { rulesKnown } from "../view/membership.js";

/** Lets this node vote and follow in its place once no other copy of it can count. */
export function settleCopy(ctx: StepContext): void {
  if (!isCopied(ctx)) return;
  const { config, durable } = ctx;
  const { moved, place } = durable;
  if (moved?.place !== config.place) {
    // The node has left this copy: it comes back only if a leader asks it to follow, since none hears the other one then.
    if (place !== LEFT) move(ctx);
    return;
  }
  // The rules in force are in the log. Data that is only about to be adopted has none.
  if (durable.hadData && durable.adopting == null && rulesKnown(ctx.state()) === undefined) return;
  if (!isKnownToHaveMoved(ctx.state())) return;
  // Postgres may have gone on in the old place after the copy was made. With a leader there, this node catches up before it votes.
  ctx.promise({ place: config.place, nonVoter: durable.nonVoter || (durable.hadData && isLed(ctx.state())) });
  ctx.note("info", "settled", "is the node now: no other copy of its data_dir can count any more", {});
}

/** Makes this copy the node. */
export function move(ctx: StepContext): void {
  const { config, durable } = ctx;
  if (config.place === undefined || durable.moved?.place === config.place) return;
  const number = (durable.moved?.number ?? 0) + 1;
  const { term } = durable.promise;
  const made = { term, sidecarStart: `${config.sidecarStart}-${number}` };
  const moved: Move = { number, place: config.place, ...made };
  ctx.promise({ moved, promises: withPromise(durable.promises, made) });
  const text = "its data_dir is a copy: it has no vote until the others know that, and refuse any other copy";
  ctx.note("warn", "copied", text, {});
}
