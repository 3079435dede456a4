/**
 * Coordinates a restore (design/bootstrap.md#restores): recruits every member, promotes the directory
 * privately, and waits for the swap. The election stays in its recruiting stage throughout, so that the other nodes wait.
 */

import { LEADER_FAILURES_MAX } from "../limits.js";
import { lookUp } from "../lookup.js";
import { abandonRestore, enterStage, restoreCause, suspicionFor } from "../operations/restore.js";
import { decideRestore } from "../proposal/restore.js";
import { hasPassed } from "../state/clock.js";
import type { Recruiting } from "../state/election.js";
import type { RestoreOperation } from "../state/operations.js";
import type { StepContext } from "../state/step_context.js";
import { finalPositionOf } from "../view/postgres.js";
import { blockedByRestore } from "../view/restore.js";
import { mayElect } from "../view/self.js";
import { mayBeBusy } from "../view/timeout_scaling.js";
import { formatPosition } from "../wal/position.js";
import { isElectionSuperseded, repliesOf } from "./election.js";
import { startElection } from "./recruiting.js";

export function advanceRestore(ctx: StepContext): void {
  const { restore, election } = ctx.volatile;
  if (restore !== null && ctx.before.restore === null) {
    ctx.set({ blocked: blockedByRestore(ctx.self) });
    return startElection(ctx, suspicionFor(ctx, restore.request), 0, restore.term);
  }
  const recruiting = election.stage === "recruiting" && election.restores ? election : null;
  if (restore !== null && restore.stage !== "electing") advanceStage(ctx, restore, recruiting);
  if (recruiting !== null && (ctx.volatile.restore?.stage ?? "electing") === "electing")
    ctx.set({ election: { stage: "idle", notBeforeMs: ctx.nowMs, failedAttempts: 0 } });
}

function advanceStage(ctx: StepContext, restore: RestoreOperation, election: Recruiting | null): void {
  // This node may acknowledge WAL of the later term, which the swap would remove from its vote.
  if (election === null || isElectionSuperseded(ctx, election))
    return abandonRestore(ctx, restore, "another node started an election");
  const obstacle = findObstacle(ctx, restore);
  if (obstacle !== null) abandonRestore(ctx, restore, obstacle);
  else if (restore.stage === "recruiting") promoteWhenRecruited(ctx, restore, election);
  else if (restore.stage === "swapping") electWhenStarted(ctx, restore);
}

function findObstacle(ctx: StepContext, restore: RestoreOperation): string | null {
  if (ctx.volatile.stopping) return `${ctx.self} is shutting down`;
  if (restore.stage === "promoting" && !mayElect(ctx)) return `${ctx.self} has lost its vote`;
  if (restore.stage === "recruiting" || !hasPassed(ctx, restore.sinceMs, restore.request.deadlineMs)) return null;
  return `no progress for ${restore.request.deadlineMs} ms while ${restore.stage} the data`;
}

function promoteWhenRecruited(ctx: StepContext, restore: RestoreOperation, election: Recruiting): void {
  const { term, request } = restore;
  const { source, bootstrap } = request;
  // Only a node that has persisted the restore keeps its data.
  const replies = repliesOf(ctx, election).filter(({ id }) => lookUp(election.replies, id)?.restores === true);
  const decision = decideRestore(replies, { self: ctx.self, term, initial: ctx.config.initial, bootstrap });
  if (decision.ok) {
    const { records, replaced } = decision;
    const cause = restoreCause(request);
    const op = ctx.background({ kind: "promote_copy", source, term, records, bootstrap, replaced, cause });
    enterStage(ctx, restore, { stage: "promoting", op });
    const previous = replaced === null ? null : formatPosition(replaced.position);
    const text = `restore: all members have stopped replication; promoting the data to timeline ${term}`;
    return ctx.logEvent("info", "restore_promoting", text, { term: Number(term), previous });
  }
  const { reason, missing } = decision.refusal;
  const isLost = (id: string) =>
    lookUp(election.refusals, id) !== undefined ||
    (id !== ctx.self && !mayBeBusy(ctx.state(), lookUp(ctx.volatile.peers, id)));
  if (!decision.mayChange || missing.some(isLost) || hasPassed(ctx, restore.sinceMs, request.deadlineMs))
    abandonRestore(ctx, restore, reason);
}

/** The other nodes keep waiting until PostgreSQL has started, so that the next election includes this node. */
function electWhenStarted(ctx: StepContext, restore: RestoreOperation): void {
  const { failures, fault } = ctx.postgres;
  const local = finalPositionOf(ctx);
  if (local?.position.timeline === restore.term && mayElect(ctx))
    return enterStage(ctx, restore, { stage: "electing" });
  if (local !== null || failures >= LEADER_FAILURES_MAX)
    abandonRestore(
      ctx,
      restore,
      `could not start PostgreSQL on the promoted data${fault === null ? "" : `: ${fault}`}`,
    );
}
