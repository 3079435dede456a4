/**
 * Discards the WAL that a former primary wrote after its successor's branch point
 * (design/rejoining.md#wal-truncation).
 *
 * Example: n1 crashed at 2:0/60, and timeline 3 begins at 2:0/50. If the records in between have reached no data file,
 * n1 without them is a server that crashed at 2:0/50, and can stream from any node on timeline 3.
 */

import { type TailChecked, type TailObstacle, type TailTruncated, TRUNCATED } from "../messages/wal_tail.js";
import { whyKeep } from "../retention/rule.js";
import { compact } from "../ruleset/effective_rulesets.js";
import type { RulesetRecord } from "../ruleset/ruleset.js";
import { STOPPED } from "../state/postgres.js";
import type { StepContext } from "../state/step_context.js";
import type { Deferral, TailState } from "../state/wal_tail.js";
import { previousDataToKeep } from "../view/restore.js";
import type { History } from "../wal/history.js";
import { comparePositions, formatPosition } from "../wal/position.js";

const OLDER_TIMELINE: TailObstacle = {
  code: "older_timeline",
  detail: "the new history has no record of this node's last timeline",
};
const RULESET_IN_TAIL: TailObstacle = {
  code: "ruleset_in_tail",
  detail: "the diverged WAL may contain a record of the membership and durability policy",
};

export function updateTail(ctx: StepContext, change: Partial<TailState>): void {
  ctx.setPostgres({ tail: { ...ctx.postgres.tail, ...change } });
}

/** The standby manager then starts PostgreSQL like any stopped server. */
export function endDeferral(ctx: StepContext, cause: TailObstacle): void {
  updateTail(ctx, { deferral: null, replayed: cause });
  ctx.setPostgres({ ...STOPPED });
}

/** Starts the check, or the truncation once the check has passed. `history` does not contain this node's position. */
export function advanceTruncation(ctx: StepContext, { checked }: Deferral, history: History): void {
  const { position, known } = ctx.postgres;
  const lsn = history.ancestors.find(({ timeline }) => timeline === position.timeline)?.end;
  if (lsn === undefined) return refuseTruncation(ctx, OLDER_TIMELINE);
  const reasonToKeep = whyKeep({
    kind: "wal_tail",
    history,
    committed: ctx.durable.discardedCommits ?? known.committed,
    isPreviousData: previousDataToKeep(ctx.state()) !== null,
  });
  if (reasonToKeep !== null) return refuseTruncation(ctx, { code: reasonToKeep.code, detail: reasonToKeep.reason });
  const branch = { timeline: position.timeline, lsn };
  const isChecked = checked !== null && comparePositions(checked, branch) === 0;
  // After a power failure, the missing WAL must not count as lost.
  if (isChecked) ctx.persist({ truncatedAt: branch });
  ctx.operate({ kind: isChecked ? "truncate_tail" : "check_tail", branch }, ctx.durable.promise.term);
}

export function onTailChecked(ctx: StepContext, { branch, obstacle, rulesets, writesRulesets }: TailChecked): void {
  const { deferral } = ctx.postgres.tail;
  if (deferral === null) return;
  if (obstacle !== null) return refuseTruncation(ctx, obstacle);
  // Without its decided marker, the writer of a ruleset would prove that ruleset void (`proposal/void.ts`).
  // The rulesets at both ends are equal if the tail has a proposal and its void record.
  const mayHaveRecord = writesRulesets || identify(rulesets) !== identify(ctx.postgres.rulesets);
  if (mayHaveRecord) return refuseTruncation(ctx, RULESET_IN_TAIL);
  updateTail(ctx, { deferral: { ...deferral, checked: branch } });
}

function identify(records: readonly RulesetRecord[]): string {
  return compact(records)
    .map(({ number, state }) => `${number.term}.${number.subterm} ${state}`)
    .join();
}

/** Stopping replication then reports the new position. */
export function onTailTruncated(ctx: StepContext, { branch, kept }: TailTruncated): void {
  const end = ctx.postgres.position;
  const [from, to, bytes] = [formatPosition(end), formatPosition(branch), Number(end.lsn - branch.lsn)];
  const detail = `discarded ${bytes} bytes of unacknowledged WAL after ${to}`;
  updateTail(ctx, { lastDiverged: { end, code: TRUNCATED, detail } });
  ctx.setPostgres({ finalPosition: null, position: branch, flushLsn: branch.lsn });
  ctx.logEvent("info", "wal_truncated", `${detail}; a copy is kept in ${kept}`, { from, to, bytes, kept });
}

export function refuseTruncation(ctx: StepContext, obstacle: TailObstacle): void {
  endDeferral(ctx, obstacle);
  reportUntruncated(ctx);
}

/** Reports, once per position, why this diverged node needs a rewind or a clone. */
export function reportUntruncated(ctx: StepContext): void {
  const { tail, position: end } = ctx.postgres;
  if (tail.replayed === null) return;
  if (tail.lastDiverged !== null && comparePositions(tail.lastDiverged.end, end) === 0) return;
  const { code, detail } = tail.replayed;
  updateTail(ctx, { lastDiverged: { end, code, detail } });
  const text = `cannot truncate the diverged WAL, so this node needs a rewind or a clone: ${detail}`;
  ctx.logEvent("info", "truncation_refused", text, { code });
}
