/** How a node takes office as the leader of a term, and how it leaves. */

import { assert } from "../assert.js";
import { LSN_ZERO } from "../log/lsn.js";
import type { Position } from "../log/position.js";
import type { PromoteRequest } from "../messages/nodes.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { formatNames } from "../quorum/sync_standby_names.js";
import { followerIdentities } from "../ruleset/members.js";
import type { Ruleset } from "../ruleset/ruleset.js";
import type { Leading } from "../state/leading.js";
import { NOT_STREAMING } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";
import { answerOnLeaving } from "./change_answer.js";

/** Takes office. The same step raises `promotionStarted`, so that is on disk before Postgres is promoted. */
export function beginLeading(ctx: StepContext, request: PromoteRequest): void {
  assert(ctx.durable.promotionStarted === request.term, "a promotion is persisted before it begins");
  const rulesInForce = [...request.rulesInForce];
  // Those that answered the recruitment are there. The old leader may be dead.
  const counted = request.founding ? null : request.recruited.filter((id) => id !== ctx.self);
  const compiled = enforcementFor(rulesInForce, ctx.self, undefined, counted);
  if (!compiled.ok) {
    // The coordinator checked this before it sent `Promote`: only one of another version can get here.
    ctx.note("error", "not_enforceable", `cannot lead term ${request.term}: ${compiled.reason}`, {
      term: Number(request.term),
    });
    return;
  }
  const names = formatNames(compiled.rule, request.term);
  const leading = { ...openTerm(ctx, request, rulesInForce, names), counted };
  ctx.set({ following: null, leading });
  ctx.operate(
    {
      kind: "promote",
      term: request.term,
      position: request.position,
      syncStandbyNames: names,
      followers: leading.served,
      founding: request.founding,
    },
    request.term,
  );
  ctx.setPostgres({ ...NOT_STREAMING, primaryGone: false });
  ctx.note("info", "promoting", `is being promoted under term ${request.term}`, { term: Number(request.term), names });
}

/** A term at its very beginning: its leader is chosen, and has done nothing yet. */
export function openTerm(
  ctx: StepContext,
  request: PromoteRequest,
  rulesInForce: readonly Ruleset[],
  names: string,
): Leading {
  const rulesets = [...rulesInForce, request.ruleset];
  const members = rulesets.flatMap((ruleset) => ruleset.cohort);
  const liveIncarnations = Object.fromEntries(members.map((m) => [m.id, m.incarnation]));
  const served = followerIdentities(rulesets, ctx.self);
  return {
    term: request.term,
    request,
    stage: "promoting",
    history: null,
    systemIdentifier: null,
    rulesInForce,
    syncStandbyNames: names,
    counted: null,
    ruleset: request.ruleset,
    number: { term: request.term, subterm: 0 },
    subterm: 0,
    change: null,
    liveIncarnations,
    invited: [],
    served,
    serving: served,
    sweepAtMs: null,
    replaceAtMs: 0,
    voidWritten: false,
    firstRecord: null,
    mark: "none",
    senders: {},
    flushLsn: LSN_ZERO,
    quorumLsn: LSN_ZERO,
    followSentMs: {},
    startedMs: ctx.nowMs,
    promotedMs: ctx.nowMs,
    establishedMs: null,
    checkpoint: "due",
    refusedSinceMs: null,
    followRefused: {},
    catchUpTargets: {},
  };
}

/** Leaves office for good: a term that has ended is never resumed. The keeper then fences Postgres. */
export function stepDown(ctx: StepContext, code: string, why: string): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  answerOnLeaving(ctx, leading, why);
  ctx.set({ leading: null, leftWhy: why });
  // Postgres must stop serving before the lease ends. An ordinary fence would wait for the operation under way, or for
  // the next start if the postmaster has died and left sessions behind.
  if (leading.stage === "established" && ctx.config.timings.leaseMs > 0) ctx.background({ kind: "emergency_fence" });
  // No pause after earlier failures: Postgres is fenced at once.
  ctx.setPostgres({ finalPosition: null, retryAtMs: ctx.nowMs });
  ctx.note("warn", "stepped_down", `no longer leads term ${leading.term}: ${why}`, {
    term: Number(leading.term),
    code,
    reason: why,
  });
}

/**
 * Where followers of this promotion may connect meanwhile. Those of a founder log in by roles that its first record creates.
 * A candidate with a partial record would send it on, and followers would report WAL that its timeline does not contain.
 */
export function beginsAt({ founding, partialRecord, position }: PromoteRequest): Position | null {
  return founding || partialRecord === true ? null : position;
}
