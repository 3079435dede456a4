/**
 * The restart record passes to a leader's next sidecar how long PostgreSQL may serve, and under which ruleset.
 *
 * The fencing watchdog outlives the sidecar, so it receives the record after every step, before the step's effects. If
 * the sidecar dies during an effect, the record already shows whether the next sidecar may resume the term.
 */

import { lookUp } from "../lookup.js";
import type { FailsafePlan, FailsafeProof } from "../messages/failsafe.js";
import type { RestartRecord } from "../messages/postgres_facts.js";
import type { RulesetRecord } from "../ruleset/ruleset.js";
import { hasBegun } from "../state/change.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import { mustFenceWithinMs, suspendLimitOf, watchdogTimeoutMs } from "../term/lease_deadlines.js";
import { honoringMembers } from "../term/replication_lease.js";
import { isSwitchingOver, maySuspend } from "../view/leadership.js";
import { TERM_NONE } from "../wal/position.js";
import { failsafePlanOf } from "./failsafe_plan.js";

/** Null on a node that is not the leader, and for a term that the next sidecar must not resume. */
export function restartRecordOf(state: State, untilMs: number): RestartRecord | null {
  return withPrimary(state, recordOfTerm(state, untilMs));
}

function recordOfTerm(state: State, untilMs: number): RestartRecord | null {
  const { leading } = state.volatile;
  if (leading?.stage !== "established" || leading.decidedMarker !== "durable" || isSwitchingOver(state)) return null;
  // The next sidecar would mistake a wiped node for the member of the same name, and count it toward the quorum
  // (design/invariants.md#h8).
  if (!leading.ruleset.members.every((m) => lookUp(leading.liveIncarnations, m.id) === m.incarnation)) return null;
  return { term: leading.term, untilMs, settled: leading.number };
}

/** Adds the facts with which the next sidecar takes over a suspended server, unless an operation may be changing them. */
function withPrimary(state: State, record: RestartRecord | null): RestartRecord | null {
  const { leading, postgres } = state.volatile;
  if (record === null || leading === null || !maySuspend(state) || hasBegun(leading.change)) return record;
  const { syncStandbyNames, invited, quorumLsn } = leading;
  if (postgres.op !== null && postgres.op.what !== "set_followers") return record;
  if (postgres.clientAccess !== "open" || syncStandbyNames === "") return record;
  const primary = { rulesets: rulesetsToRecord(state, leading), syncStandbyNames, invited, quorumLsn };
  const replicationLease = honoringMembers(state, leading);
  return { ...record, primary: replicationLease == null ? primary : { ...primary, replicationLease } };
}

/**
 * The rulesets in memory omit a change that was rolled back. A void record keeps the next sidecar, of any version, from
 * using its number again.
 */
function rulesetsToRecord(state: State, { term, subterm, number }: Leading): readonly RulesetRecord[] {
  const { rulesets } = state.volatile.postgres;
  if (subterm === number.subterm) return rulesets;
  return [...rulesets, { number: { term, subterm }, state: "void", ruleset: null, writtenBy: state.config.self }];
}

/**
 * What the watchdog does at its deadline while the sidecar process exists. Once that has exited, `hold` and `ignore` end
 * in fencing too, after ten suspension limits and after one.
 * - `fence`: fences PostgreSQL.
 * - `suspend`: suspends it until a later deadline arrives, and fences it after the suspension limit.
 * - `hold`: the same without a limit, because elections are paused.
 * - `ignore`: nothing, because no other leader can be elected without this node.
 */
export type ExpiryAction = "fence" | "suspend" | "hold" | "ignore";

/** The message that the sidecar sends to the fencing watchdog after each step. */
export interface WatchdogUpdate {
  /**
   * The watchdog stops PostgreSQL unless the next message arrives within this time. Null keeps the previous deadline.
   * 0 means that the lease has expired.
   */
  readonly allowanceMs: number | null;
  /** Extra time for a message from a sidecar that was frozen together with the watchdog, or that is already fencing. */
  readonly graceMs: number;
  readonly onExpiry: ExpiryAction;
  readonly left: RestartRecord | null;
  /** A proof of this plan postpones the deadline. */
  readonly plan: FailsafePlan | null;
}

/** After a freeze, a sidecar needs one event loop iteration before it can report, or several on a busy host. */
const GRACE_MS = 500;

/** How long a proof lets the primary serve. The state lacks one that arrived during a stall or a state file write. */
export function provenForMs(state: State, proof: FailsafeProof | null, nowMs: number): number {
  if (proof === null || proof.untilMs <= nowMs || state.volatile.leading?.suspension !== null) return 0;
  return failsafePlanOf(state, restartRecordOf(state, nowMs))?.key === proof.key ? proof.untilMs - nowMs : 0;
}

export function buildWatchdogUpdate(state: State, nowMs: number, proof: FailsafeProof | null = null): WatchdogUpdate {
  // After a leader steps down, its deadline is not extended until PostgreSQL is fenced.
  if (mayStillBePrimary(state)) return { allowanceMs: null, graceMs: 0, onExpiry: "fence", left: null, plan: null };
  const allowanceMs = Math.max(watchdogTimeoutMs(state, nowMs), provenForMs(state, proof, nowMs));
  // Other nodes may elect once the lease expires, so the grace period must fit into the time reserved for fencing.
  const leads = mustFenceWithinMs(state, nowMs) !== Number.POSITIVE_INFINITY;
  const graceMs = leads ? Math.floor(state.config.timings.leaseFenceMs / 2) : GRACE_MS;
  const left = restartRecordOf(state, state.volatile.leading?.suspension?.sinceMs ?? nowMs + allowanceMs);
  return { allowanceMs, graceMs, onExpiry: expiryActionOf(state, leads), left, plan: failsafePlanOf(state, left) };
}

function expiryActionOf(state: State, needsLease: boolean): ExpiryAction {
  if (!maySuspend(state)) return "fence";
  if (!needsLease) return "ignore";
  return Number.isFinite(suspendLimitOf(state)) ? "suspend" : "hold";
}

function mayStillBePrimary({ volatile, durable: { promotionStarted } }: State): boolean {
  const { leading, postgres, hasRequestedFence } = volatile;
  if (leading !== null || postgres.primaryGone) return false;
  // Backends outlive a killed postmaster, and this sidecar may die before it has fenced them.
  if (postgres.process === "stopped") return hasRequestedFence;
  return promotionStarted > TERM_NONE && postgres.position.timeline === promotionStarted;
}
