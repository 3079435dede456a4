/**
 * Canonicalizes a node's state, so that states which differ only in details irrelevant to safety become equal.
 *
 * **Time.** Every step happens at `NOW`. Every timestamp becomes either 0 (long ago) or `NEVER`, so no timer fires by
 * itself. The search fires timers through explicit actions (`elect`, `stop waiting`). A deadline can therefore expire
 * at any point, which covers more than a real clock allows. The one case lost is two deadlines of a node expiring in
 * the same step.
 *
 * **Peers.** Peer statuses are discarded after each step. They affect safety in two ways. They determine the next term,
 * one above the highest received, and the search tries every value. They also determine whether a restored snapshot
 * votes, which is not modeled. Everything else (suspicions, the pre-vote, ranks) only determines whether an election
 * starts, and the search starts one at any point.
 *
 * **Elections.** A coordinator that has sent `Promote` counts as idle and may start again at any time. A recruiting
 * coordinator may abandon its attempt at any time. Refusals and responses to `Promote` and `Follow` therefore need not
 * be delivered.
 *
 * **Operation IDs** are renumbered, because at most one exclusive operation and one clone are in progress. Late reports
 * of earlier operations are left to the scripts and the simulator. A nonce consists of the node and its boot number. No
 * boot tries a term twice, because each attempt first raises the node's own promise.
 *
 * **Informational fields** are removed: phases, faults, percentages, published statuses and position estimates.
 */
import type { Election } from "../../../src/core/state/election.js";
import type { LocalPostgres } from "../../../src/core/state/postgres.js";
import type { State, Volatile } from "../../../src/core/state/state.js";
import { initialState } from "../../../src/core/state/state.js";

export const NOW = 1_000_000;
export const NEVER = 1e12;
export const STAMP = { nowMs: NOW, jitter: 0 };
export const OP = 1;
export const CLONE_OP = 2;
/** The first ID for new operations, above those in progress. */
const NEXT_OP = 10;

/** The parts of a state that the search retains. Two states of a sidecar are equivalent if these are equal. */
export interface Retained {
  readonly durable: State["durable"];
  readonly volatile: Partial<Volatile>;
  readonly postgres: Partial<LocalPostgres>;
}

/** Completes the retained parts with the state of a sidecar that has just started. */
export function canonical(config: State["config"], { durable, volatile, postgres }: Retained): State {
  const fresh = initialState(config, durable, { present: false, previousDataKept: false }, 0).volatile;
  const change = { ...volatile, nowMs: NOW, nextOp: NEXT_OP, postgres: { ...fresh.postgres, ...postgres } };
  return { config, durable, volatile: { ...fresh, ...change } };
}

export function retainedOf({ durable, volatile }: State, opInFlight: boolean): Retained {
  const kept: Partial<Volatile> = {
    pending: volatile.pending && { ...volatile.pending, calls: [...new Set(volatile.pending.calls)].sort() },
    following: volatile.following && { ...volatile.following, sinceMs: 0, calledMs: NOW },
    leading: volatile.leading && {
      ...volatile.leading,
      senders: {},
      flushLsn: 0n,
      followSentMs: {},
      startedMs: 0,
      promotedMs: 0,
      establishedMs: volatile.leading.establishedMs === null ? null : 0,
      checkpoint: "done",
      refusedSinceMs: null,
      replaceAtMs: 0,
    },
    election: electionOf(volatile.election),
  };
  return { durable: { ...durable, promises: [] }, volatile: kept, postgres: postgresOf(volatile.postgres, opInFlight) };
}

function postgresOf(now: LocalPostgres, opInFlight: boolean): Partial<LocalPostgres> {
  const { data, process, finalPosition, receiver, op, clone, position, rulesets, clientAccess } = now;
  return {
    data,
    process,
    finalPosition,
    receiver: receiver && { ...receiver, connectStartedMs: NEVER, streamsSinceMs: null },
    op: op === null || !opInFlight ? null : { ...op, id: OP },
    clone: clone && { ...clone, op: CLONE_OP, startedMs: 0, percent: 0 },
    // While WAL is being received, the position is only an estimate for the pre-vote. The final position is exact.
    position: finalPosition?.position ?? { timeline: position.timeline, lsn: 0n },
    rulesets,
    clientAccess,
  };
}

function electionOf(election: Election): Election {
  if (election.stage !== "recruiting") return { stage: "idle", notBeforeMs: NEVER, failedAttempts: 0 };
  return {
    ...election,
    cause: "",
    suspectedMs: 0,
    startedMs: 0,
    resendAtMs: NEVER,
    graceUntilMs: 0,
    recruitLateAtMs: 0,
    awaitAllUntilMs: NEVER,
    contacted: [...election.contacted].sort(),
    replies: Object.fromEntries(Object.entries(election.replies).sort(([a], [b]) => (a < b ? -1 : 1))),
    refusals: {},
    failedAttempts: 0,
  };
}

/** Serializes a value so that two values are equal if and only if their strings are. */
export function serialize(value: unknown): string {
  return JSON.stringify(value, (_, v: unknown) => (typeof v === "bigint" ? `${v}n` : v));
}
