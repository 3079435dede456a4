/**
 * The one policy for disruptive actions that a sidecar starts by itself:
 * design/detection.md#backoff-of-automatic-actions
 *
 * Example: a job fills the disk of leader n1, which switches over to n2. The job then fills the disk of n2. The
 * switchover has failed, so n2 reports that and stays. It tries again after one minute, and the next leader after four.
 */

import { withHint } from "../failure.js";
import type { ActionRecord } from "../messages/automatic_actions.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import type { AutomaticActions, Fault } from "../state/automatic_actions.js";
import { hasPassed } from "../state/clock.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { backoffMs, FAULTS, isFault, quietMs } from "./faults.js";

/** Enough for every fault of every member and observer. The oldest records are dropped first. */
const RECORDS_MAX = 128;
/** A failed operation is retried within 4 × `detect`, and other faults are observed more often. */
const SUSPENDED_DETECTS = 5;

/** Called whenever a fault is present, even if no action could help, so that it is not taken to have ended. */
export function observeFault(ctx: StepContext, fault: Fault, cause?: string): void {
  const { times } = ctx.volatile.automaticActions;
  const before = times[fault] ?? { actedMs: ctx.nowMs, cause: "" };
  update(ctx, { times: { ...times, [fault]: { ...before, seenMs: ctx.nowMs, cause: cause ?? before.cause } } });
}

/** Whether the action against an observed fault is due. If not, `quorate status` reports that it is suspended. */
export function mayAct(ctx: StepContext, fault: Fault, limitMs = Number.POSITIVE_INFINITY): boolean {
  const { times, suspended } = ctx.volatile.automaticActions;
  const count = recordOf(ctx, fault)?.count ?? 0;
  const waitMs = Math.min(backoffMs(ctx.config.timings, fault, count), limitMs);
  const { actedMs = ctx.nowMs, cause = "" } = times[fault] ?? {};
  if (hasPassed(ctx, actedMs, waitMs)) return true;
  if (suspended.some((each) => each.fault === fault && each.waitMs === waitMs)) return false;
  const problem = suspensionProblem(ctx, fault, cause, count, waitMs);
  update(ctx, { suspended: [...suspended.filter((each) => each.fault !== fault), { fault, waitMs, problem }] });
  ctx.logEvent("warn", "action_suspended", withHint(problem.text, problem.next), {
    code: fault,
    count,
    backoff_ms: waitMs,
  });
  return false;
}

export function recordAction(ctx: StepContext, fault: Fault): void {
  const { count = 0, version = 0 } = recordOf(ctx, fault) ?? {};
  store(ctx, { fault, node: scopeOf(ctx, fault), count: count + 1, version: version + 1 });
}

/** Observes the fault, and records an action if one is due. For an action that cannot fail to start. */
export function beginAction(ctx: StepContext, fault: Fault, cause?: string): boolean {
  observeFault(ctx, fault, cause);
  if (!mayAct(ctx, fault)) return false;
  recordAction(ctx, fault);
  return true;
}

/** Called when the cause of a fault has ended, although its effect remains. */
export function endBackoff(ctx: StepContext, fault: Fault): void {
  const record = recordOf(ctx, fault);
  if (record !== undefined && record.count > 0) reset(ctx, record);
}

/** An operator's command means that someone is attending to the cluster, and may have repaired it. */
export function resetBackoffs(ctx: StepContext): void {
  for (const record of ctx.volatile.automaticActions.records) if (record.count > 0) reset(ctx, record);
}

/** @param status A member's status. */
export function receiveActionRecords(ctx: StepContext, { actions }: NodeStatus): void {
  for (const record of actions ?? []) {
    const known = ctx.volatile.automaticActions.records.find((each) => isSameFault(each, record));
    const isNewer = known === undefined || (record.version - known.version || record.count - known.count) > 0;
    if (isNewer && (known !== undefined || ctx.volatile.automaticActions.records.length < RECORDS_MAX))
      store(ctx, record);
  }
}

/** Resets the backoff of each fault that has ended. Only a node that would observe the fault can determine that. */
export function expireBackoffs(ctx: StepContext): void {
  const { records, times, suspended } = ctx.volatile.automaticActions;
  if (records.length === 0) return;
  const { timings } = ctx.config;
  const isAbsentFor = (fault: Fault, ms: number) => {
    const sinceMs = FAULTS[fault].of === "node" ? 0 : (ctx.volatile.leading?.establishedMs ?? ctx.nowMs);
    return hasPassed(ctx, Math.max(sinceMs, times[fault]?.seenMs ?? 0), ms);
  };
  const isOver = (fault: Fault) =>
    (FAULTS[fault].of === "leader" && ctx.volatile.leading === null) ||
    hasPassed(ctx, times[fault]?.seenMs ?? 0, timings.detectMs * SUSPENDED_DETECTS);
  if (suspended.some(({ fault }) => isOver(fault)))
    update(ctx, { suspended: suspended.filter(({ fault }) => !isOver(fault)) });
  for (const record of records) {
    const { fault, node, count } = record;
    if (count > 0 && isFault(fault) && node === scopeOf(ctx, fault) && isAbsentFor(fault, quietMs(timings)))
      reset(ctx, record);
  }
}

export function suspensionProblems({ volatile }: State): readonly Problem[] {
  return volatile.automaticActions.suspended.map(({ problem }) => problem);
}

function suspensionProblem(ctx: StepContext, fault: Fault, cause: string, count: number, waitMs: number): Problem {
  const { action, of } = FAULTS[fault];
  const command = of === "leader" ? "quorate resume" : `quorate resume or quorate restart ${ctx.self}`;
  return {
    code: "action_suspended",
    text:
      `automatic ${action} is suspended for ${Math.ceil(waitMs / 60_000)} min, because the fault returned after ` +
      `${count === 1 ? "the last one" : `each of the last ${count}`}: ${cause}`,
    next: `fix the cause; to try again now, run ${command}`,
  };
}

function reset(ctx: StepContext, record: ActionRecord): void {
  store(ctx, { ...record, count: 0, version: record.version + 1 });
}

/** Clocks are not comparable, so a backoff counts from when this node stores the record, which is never too early. */
function store(ctx: StepContext, record: ActionRecord): void {
  const { records, times, suspended } = ctx.volatile.automaticActions;
  update(ctx, { records: [...records.filter((each) => !isSameFault(each, record)), record].slice(-RECORDS_MAX) });
  const { fault, node } = record;
  if (!isFault(fault) || node !== scopeOf(ctx, fault)) return;
  update(ctx, {
    times: { ...times, [fault]: { cause: times[fault]?.cause ?? "", actedMs: ctx.nowMs, seenMs: ctx.nowMs } },
    suspended: suspended.filter((each) => each.fault !== fault),
  });
}

function recordOf(ctx: StepContext, fault: Fault): ActionRecord | undefined {
  const wanted = { fault, node: scopeOf(ctx, fault) };
  return ctx.volatile.automaticActions.records.find((record) => isSameFault(record, wanted));
}

function scopeOf(ctx: StepContext, fault: Fault): ActionRecord["node"] {
  return FAULTS[fault].of === "node" ? ctx.self : null;
}

function isSameFault(a: Pick<ActionRecord, "fault" | "node">, b: Pick<ActionRecord, "fault" | "node">): boolean {
  return a.fault === b.fault && a.node === b.node;
}

function update(ctx: StepContext, change: Partial<AutomaticActions>): void {
  ctx.set({ automaticActions: { ...ctx.volatile.automaticActions, ...change } });
}
