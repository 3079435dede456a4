/**
 * The restart record tells the next sidecar of a leader how long its Postgres may serve, and by which rules.
 *
 * The fuse outlives the sidecar, so the sidecar gives it the record after every step, before any effect of that step.
 * If the sidecar then dies in the middle of an effect, the record already shows whether the next sidecar may adopt the
 * term.
 */

import { TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { RestartRecord } from "../messages/postgres_facts.js";
import type { State } from "../state/state.js";
import { fuseAllowanceMs, mustFenceWithinMs } from "../term/lease_limits.js";
import { isHandingOver } from "../view/office.js";

/** Null for a node that does not lead, and for a term that the next sidecar must not resume. */
export function restartRecordOf(state: State, untilMs: number): RestartRecord | null {
  const { leading } = state.volatile;
  if (leading?.stage !== "established" || leading.mark !== "durable" || isHandingOver(state)) return null;
  // The next sidecar would take a wiped node for the member whose name it has, and count its copy (docs/development/protocol.md#h8).
  if (!leading.ruleset.cohort.every((m) => lookUp(leading.liveIncarnations, m.id) === m.incarnation)) return null;
  return { term: leading.term, untilMs, settled: leading.number };
}

/** What the sidecar tells the fuse after each step. */
export interface FuseWord {
  /** The fuse fences Postgres unless it hears again within so many ms. Null: the deadline given before stays. */
  readonly allowanceMs: number | null;
  /** Extra ms for a sidecar that was frozen together with the fuse, or that is fencing by itself, to report first. */
  readonly graceMs: number;
  readonly left: RestartRecord | null;
}

/** A thawed sidecar needs a turn of its event loop before it reports, several on a busy machine. */
const GRACE_MS = 500;

export function fuseWord(state: State, nowMs: number): FuseWord {
  // A leader that has left office gets no more time until its Postgres is fenced.
  if (mayServeStill(state)) return { allowanceMs: null, graceMs: 0, left: null };
  const allowanceMs = fuseAllowanceMs(state, nowMs);
  // The other nodes may elect once the lease is over: the grace must fit into the time set aside for a fence.
  const leads = mustFenceWithinMs(state, nowMs) !== Number.POSITIVE_INFINITY;
  const graceMs = leads ? Math.floor(state.config.timings.leaseFenceMs / 2) : GRACE_MS;
  return { allowanceMs, graceMs, left: restartRecordOf(state, nowMs + allowanceMs) };
}

function mayServeStill({ volatile: { leading, postgres }, durable: { promotionStarted } }: State): boolean {
  if (leading !== null || postgres.primaryGone || postgres.process === "stopped") return false;
  return promotionStarted > TERM_NONE && postgres.position.timeline === promotionStarted;
}
