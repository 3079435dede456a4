/** Maintains the state behind `RegionEvidence` (design/regions.md#restarted-regions). */

import { MEMBERS_MAX } from "../limits.js";
import { lookUp } from "../lookup.js";
import type { RecruitRequest } from "../messages/nodes.js";
import type { StepContext } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import { pendingRemoval } from "../view/region_evidence.js";

/** Persists with a new promise which members its election force-removes. An earlier attempt may still have succeeded. */
export function recordRemoval(ctx: StepContext, { term, removes }: RecruitRequest): void {
  if (removes === undefined) return;
  const nodes = [...new Set([...removes, ...(pendingRemoval(ctx.state()) ?? [])])].slice(0, 2 * MEMBERS_MAX);
  ctx.persist({ removal: { term, nodes } });
}

/** A confirmation outlasts its request, so any coordinator can complete the election, in any number of terms. */
export function trackRestart(ctx: StepContext): void {
  const { restarted, leaderTransfer } = ctx.volatile;
  if (restarted && (hasEstablishedLeader(ctx) || leaderTransfer?.confirmRegion !== undefined))
    ctx.set({ restarted: false });
}

/** Only this node's own leader counts. A leader that it merely observes may have removed it. */
function hasEstablishedLeader(ctx: StepContext): boolean {
  const { leading, following, peers } = ctx.volatile;
  if (following === null) return leading?.stage === "established";
  const peer = lookUp(peers, following.leader);
  return isFresh(ctx.state(), peer) && peer.status.established && peer.status.term === following.term;
}
