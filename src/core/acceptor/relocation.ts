/**
 * Relocation of a node whose `data_dir` was copied (design/rejoining.md#copied-nodes). If the old host is
 * started again, two instances share one name, promise and vote. For example, one instance of n2 could form a majority
 * with n1, and the other with n3.
 *
 * An instance in a new location therefore *relocates* first: it increments its relocation counter and repeats its
 * current promise. Members persist both, and report them to any instance of the node that is missing them. The instance
 * follows once no election can succeed with another instance. Its vote is conditional until it has caught up.
 */

import { LOCATION_SUPERSEDED } from "../state/durable.js";
import type { StepContext } from "../state/step_context.js";
import { recordDiscardedWal } from "../term/discarded_wal.js";
import { hasActiveLeader, highestTerm } from "../view/leaders.js";
import { newestTrustedRulesets } from "../view/membership.js";
import { isRelocating, isRelocationConfirmed } from "../view/relocation.js";
import { failPendingRecruits } from "./acceptor.js";
import { startRelocation } from "./start_relocation.js";

/** Makes this instance the node once no other instance can count. */
export function completeRelocation(ctx: StepContext): void {
  if (!isRelocating(ctx)) return ruleOutFormerPrimary(ctx);
  const { config, durable } = ctx;
  const { moved, location } = durable;
  if (moved?.location !== config.location) {
    // A superseded instance relocates back only on a leader's `Follow`, which shows that the other instance is
    // unreachable.
    if (location !== LOCATION_SUPERSEDED) startRelocation(ctx);
    return;
  }
  // The rulesets in effect must be read from the WAL first. Data that is being adopted has none.
  if (durable.hadData && durable.adopting == null && newestTrustedRulesets(ctx.state()) === undefined) return;
  if (!isRelocationConfirmed(ctx.state())) return;
  // The original may have kept running after the copy was made. It may have promised terms, written decided markers and
  // acknowledged commits.
  promiseHighestTerm(ctx);
  recordDiscardedWal(ctx, ctx.durable.promise.term);
  ctx.persist({ location: config.location, conditionalVote: durable.hadData });
  ctx.logEvent("info", "settled", "relocation complete: no other copy of this node's data_dir can vote", {});
}

/** Every election that has counted the original has a promise of a member that confirms the relocation. */
function promiseHighestTerm(ctx: StepContext): void {
  const term = highestTerm(ctx);
  if (term <= ctx.durable.promise.term) return;
  failPendingRecruits(ctx, "stale_term", `${ctx.self} has since promised term ${term}`);
  ctx.persist({ promise: { term, attempt: null } });
}

/** A leader is established only after all earlier leases have expired (design/invariants.md#h13). */
function ruleOutFormerPrimary(ctx: StepContext): void {
  if (ctx.durable.copied !== true) return;
  const { leading, following } = ctx.volatile;
  const isEstablished =
    leading === null ? following !== null && hasActiveLeader(ctx.state()) : leading.stage === "established";
  if (isEstablished) ctx.persist({ copied: undefined });
}
