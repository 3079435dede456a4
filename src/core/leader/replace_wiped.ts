import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { Member } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { StepContext } from "../state/step_context.js";
import { updateLeading } from "../state/step_context.js";
import { isDelayedPeer } from "../view/apply_delay.js";
import { reportedIncarnation } from "../view/peers.js";
import { startChange } from "./change/change.js";

/**
 * A wiped node returns as a new incarnation, which the leader serves as an observer. Once it has caught up, the leader
 * restores its membership with an automatic ruleset change.
 */
export function replaceWiped(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (
    !ctx.config.admitObservers ||
    leading?.decidedMarker !== "durable" ||
    leading.change !== null ||
    postgres.op !== null
  )
    return;
  if (!hasPassed(ctx, leading.replaceAtMs) || ctx.volatile.leaderTransfer !== null) return;
  const { members } = leading.ruleset;
  const returned = members.filter((m) => isWipedAndCaughtUp(ctx, leading, m)).map((m) => m.id);
  if (returned.length === 0) return;
  // Limits the retry rate if the change fails.
  updateLeading(ctx, { replaceAtMs: ctx.nowMs + 2 * ctx.config.timings.changeMs });
  ctx.logEvent(
    "info",
    "replaces_wiped",
    `restoring the membership of ${returned.join(", ")}: wiped earlier (data lost), now caught up with the leader`,
    {
      nodes: returned,
    },
  );
  startChange(ctx, null, {
    policy: null,
    targetMembers: members.map(({ id }) => ({
      id,
      readmit: returned.includes(id),
      labels: null,
      eligible: null,
      priority: null,
    })),
    waitMs: 0,
    cause: `restore the membership of ${returned.join(", ")} after loss of data and state`,
  });
}

function isWipedAndCaughtUp(ctx: StepContext, leading: Leading, { id, incarnation }: Member): boolean {
  const sender = lookUp(leading.senders, id);
  const live = lookUp(leading.liveIncarnations, id);
  if (sender === undefined || live === undefined || live === incarnation) return false;
  if (reportedIncarnation(ctx, id) !== live || isDelayedPeer(ctx, id)) return false;
  return sender.flushLsn + LAG_CAUGHT_UP_BYTES >= leading.quorumLsn;
}
