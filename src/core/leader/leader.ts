/**
 * The leader's state machine for one term.
 *
 * Stages: promoting → writing (the first record, which repeats the newest ruleset) → establishing (until a quorum has
 * that record) → established (clients are accepted and the decided marker is written). Durability is determined from
 * the followers' flush positions, never from a COMMIT that returned. `advanceLeader` selects the next step from the
 * stage alone.
 */

import { assert } from "../assert.js";
import { withHint } from "../failure.js";
import { lookUp } from "../lookup.js";
import type { Observation } from "../messages/postgres.js";
import { stepDownGracefully } from "../operations/switchover.js";
import { quorumLsn } from "../quorum/policy.js";
import { followerName } from "../quorum/sync_standby_names.js";
import { compact, effectiveRecordsOf, effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { compareNumbers, type NodeId, type RulesetRecord, sameRuleset } from "../ruleset/ruleset.js";
import { reuseIfEqual } from "../shallow_equal.js";
import { hasPassed } from "../state/clock.js";
import type { Leading, SenderState } from "../state/leading.js";
import { type StepContext, updateLeading } from "../state/step_context.js";
import { mayBeEstablished } from "../term/lease_held.js";
import { canOutbid } from "../view/leaders.js";
import { isSwitchingOver, requiredSyncStandbyNames } from "../view/leadership.js";
import { isFresh } from "../view/peers.js";
import { awaitsProposal } from "../view/ruleset_record.js";
import { type Lsn, maxLsn } from "../wal/lsn.js";
import { isEmptyPosition, TERM_NONE } from "../wal/position.js";
import { advanceChange, onChangeRecord } from "./change/change.js";
import { checkpointIfNeeded } from "./checkpoint.js";
import { sendFollow } from "./follow_calls.js";
import { followersToServe } from "./followers.js";
import { isPreviousIncarnation } from "./former_servers.js";
import { replaceWiped } from "./replace_wiped.js";
import { admitNewIncarnations, isFormerServerExcluded, reconcileSlots } from "./slots.js";
import { countedFollowers, updateSenderState } from "./sync_standbys.js";

/** The promotion is complete and verified. Followers may connect, and the first record is written next. */
export function onPromoted(ctx: StepContext, history: NonNullable<Leading["history"]>, systemIdentifier: string): void {
  const { leading } = ctx.volatile;
  ctx.setPostgres({ data: "present", process: "running", clientAccess: "closed" });
  if (leading === null || leading.stage !== "promoting") return;
  assert(history.timeline === leading.term, `promoted to timeline ${history.timeline} in term ${leading.term}`);
  updateLeading(ctx, { stage: "writing", history, systemIdentifier, promotedMs: ctx.nowMs });
  ctx.set({ leaderSeenMs: ctx.nowMs });
  ctx.logEvent(
    "info",
    "promoted",
    `promoted to timeline ${history.timeline}; rejecting client connections until this node is established as leader`,
    { term: Number(leading.term) },
  );
  if (!leading.request.bootstrapping) sendFollow(ctx, true);
}

/** A ruleset record is in the local WAL, ending at `lsn`. */
export function onRecordWritten(ctx: StepContext, lsn: Lsn): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  if (leading.decidedMarker === "durable" && leading.change !== null) return onChangeRecord(ctx, leading.change, lsn);
  const written = nextRecord(ctx, leading);
  ctx.setPostgres({ rulesets: compact([...ctx.postgres.rulesets, written]) });
  updateLeading(ctx, {
    recordFailure: null,
    lateProposal: leading.lateProposal === "due" ? lsn : leading.lateProposal,
  });
  if (written.state === "void") {
    updateLeading(ctx, { voidWritten: true });
    return ctx.logEvent(
      "warn",
      "found_voided",
      withHint(
        "voided a ruleset change that an earlier leader left undecided: rolling back that membership or policy change",
        "repeat the change if it is still needed",
      ),
      {
        term: Number(leading.term),
      },
    );
  }
  if (leading.stage === "writing") {
    // After a repair, the followers get the full time to flush the record.
    const promotedMs = leading.recordFailure === null ? leading.promotedMs : ctx.nowMs;
    updateLeading(ctx, { stage: "establishing", firstRecord: lsn, promotedMs });
    // From here on this node's data counts: if the node loses it, it cannot vote.
    const { hadData, bootstrapping, systemIdentifier } = ctx.durable;
    if (!hadData || bootstrapping !== TERM_NONE || systemIdentifier !== leading.systemIdentifier) {
      ctx.persist({ hadData: true, bootstrapping: TERM_NONE, systemIdentifier: leading.systemIdentifier });
    }
    if (ctx.durable.adopting != null) ctx.persist({ adopting: null });
    // Followers of a new cluster can log in only now.
    if (leading.request.bootstrapping) sendFollow(ctx, true);
  } else if (leading.decidedMarker === "writing") {
    updateLeading(ctx, { decidedMarker: lsn });
  } else if (leading.decidedMarker === "lost") {
    updateLeading(ctx, { decidedMarker: "none" });
  }
}

/** Handles the followers' flush positions as observed on the primary. */
export function onObserved(ctx: StepContext, observation: Observation, awaitsPoll = false): void {
  const { leading } = ctx.volatile;
  if (leading === null || leading.stage === "promoting") return;
  const senders: Record<NodeId, SenderState> = {};
  let connected = false;
  for (const id of followersToServe(ctx, leading)) {
    const observedSender = observation.senders.find((s) => s.name === followerName(id, leading.term) && s.streaming);
    if (observedSender === undefined || isPreviousIncarnation(leading, id)) continue;
    const before = lookUp(leading.senders, id);
    if (before === undefined || before.pid !== observedSender.pid) connected = true;
    senders[id] = updateSenderState(ctx, before, observedSender, observation.flushLsn, leading.quorumLsn);
  }
  const flushed = new Map<NodeId, Lsn>([[ctx.self, observation.flushLsn]]);
  for (const [id, sender] of Object.entries(senders)) flushed.set(id, sender.flushLsn);
  // A follower's position stops counting when it disconnects, but WAL that a quorum once had stays durable.
  const quorum = maxLsn(
    leading.quorumLsn,
    quorumLsn(leading.effectiveRulesets, ctx.self, flushed, leading.liveIncarnations),
  );
  const catchUpTargets = catchUpTargetsFor(ctx, leading, observation.flushLsn);
  const counted = countedFollowers(ctx, leading, senders);
  updateLeading(ctx, {
    senders: reuseIfEqual(leading.senders, senders),
    awaitsPoll,
    counted,
    flushLsn: observation.flushLsn,
    quorumLsn: quorum,
    catchUpTargets: reuseIfEqual(leading.catchUpTargets, catchUpTargets),
  });
  if (connected) ctx.background({ kind: "write_wal_heartbeat" });
  revertExternalSyncStandbyNames(ctx, observation.syncStandbyNames);
}

/**
 * The LSN that each non-voter must flush before it votes again. No commit that it acknowledged lies beyond it. The LSN
 * comes from the second poll after the node's status arrived, because the first may predate the start of its sidecar.
 */
function catchUpTargetsFor(ctx: StepContext, leading: Leading, flushLsn: Lsn): Leading["catchUpTargets"] {
  const targets: Record<NodeId, Leading["catchUpTargets"][NodeId]> = {};
  for (const [id, { status }] of Object.entries(ctx.volatile.peers)) {
    if (status === null || status.voter) continue;
    // Until this instance uses the node's slot, another instance may still acknowledge commits.
    if (status.moved !== undefined && !(status.streaming && isFormerServerExcluded(ctx, leading, status))) continue;
    const { sidecarStart } = status;
    const known =
      lookUp(leading.catchUpTargets, id)?.sidecarStart === sidecarStart
        ? lookUp(leading.catchUpTargets, id)
        : undefined;
    if (known === undefined) targets[id] = { sidecarStart, end: null };
    else targets[id] = known.end !== null ? known : { sidecarStart, end: { sidecarStart, lsn: flushLsn } };
  }
  return targets;
}

/** Reverts an external change of `synchronous_standby_names`, under which commits may not satisfy the policy (I6). */
function revertExternalSyncStandbyNames(ctx: StepContext, actual: string | null): void {
  const { leading } = ctx.volatile;
  if (leading?.stage !== "established" || actual === null || ctx.postgres.op !== null) return;
  if (leading.syncStandbyNames === "" || actual === leading.syncStandbyNames) return;
  // A switchover is already in progress.
  if (actual === "" && isSwitchingOver(ctx)) return;
  const what =
    actual === ""
      ? "cleared externally: commits do not wait for any standby"
      : `changed externally to '${actual}'; reverting the change`;
  ctx.logEvent("error", "foreign_names", `synchronous_standby_names was ${what}`, {
    term: Number(leading.term),
    shown: actual,
  });
  // After an empty value, PostgreSQL enforces a new one late (design/postgres.md#trap-16). Only a new term is
  // safe.
  if (actual === "")
    return stepDownGracefully(
      ctx,
      "standby_names_emptied",
      "synchronous_standby_names was cleared, so commits do not wait for any standby",
    );
  updateLeading(ctx, { syncStandbyNames: "" });
}

/**
 * Establishes the leader once a quorum has its first record, earlier leases have expired, and it holds its own lease.
 */
export function establish(ctx: StepContext): void {
  const { leading } = ctx.volatile;
  if (leading === null || leading.stage !== "establishing") return;
  if (leading.firstRecord === null || leading.quorumLsn < leading.firstRecord) return;
  if (!mayBeEstablished(ctx, leading)) return;
  updateLeading(ctx, { stage: "established", establishedMs: ctx.nowMs });
  ctx.set({
    phases: {
      term: leading.term,
      startedUnixMs: Math.round(leading.startedMs + ctx.config.unixOffsetMs),
      detectMs: 0,
      recruitMs: 0,
      promoteMs: Math.round(leading.promotedMs - leading.startedMs),
      establishMs: Math.round(ctx.nowMs - leading.promotedMs),
    },
  });
  ctx.logEvent(
    "info",
    "established",
    `established as leader of term ${leading.term}: a quorum has flushed the term's first WAL record`,
    {
      term: Number(leading.term),
      promote_ms: Math.round(leading.promotedMs - leading.startedMs),
      establish_ms: Math.round(ctx.nowMs - leading.promotedMs),
    },
  );
}

/** Starts the leader's next operation on the local PostgreSQL, unless one is in progress. */
export function advanceLeader(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (leading === null || postgres.op !== null || !hasPassed(ctx, postgres.retryAtMs) || ctx.volatile.stopping) return;
  if (leading.suspension !== null) return;
  const mayWrite = hasPassed(ctx, leading.recordFailure?.retryAtMs ?? 0);
  if (leading.stage === "writing") return mayWrite ? writeRecord(ctx, leading) : undefined;
  // During a switchover, the leader only maintains `synchronous_standby_names` (I6).
  if (isSwitchingOver(ctx)) return applySyncStandbyNames(ctx);
  if (leading.stage !== "established") return;
  if (postgres.clientAccess === "closed") {
    // A failed follower in `synchronous_standby_names` would stall the first commits.
    applySyncStandbyNames(ctx);
    if (ctx.volatile.postgres.op !== null) return;
    ctx.operate({ kind: "set_client_access", open: true }, leading.term);
    return;
  }
  if (mayWrite && leading.lateProposal === "due") return writeRecord(ctx, leading);
  const mayDecide = mayWrite && !awaitsProposal(leading);
  if (mayDecide && (isVoidDue(leading) || leading.decidedMarker === "lost")) return writeRecord(ctx, leading);
  if (mayDecide && leading.decidedMarker === "none") {
    updateLeading(ctx, { decidedMarker: "writing" });
    return writeRecord(ctx, leading);
  }
  // The marker must predate this step, because a quorum may have it before the local write is reported.
  const { decidedMarker } = ctx.before.leading ?? leading;
  if (
    typeof decidedMarker === "bigint" &&
    leading.decidedMarker === decidedMarker &&
    leading.quorumLsn >= decidedMarker
  ) {
    // Only a durable marker ends the older rulesets (design/membership.md#the-decided-mark).
    updateLeading(ctx, { decidedMarker: "durable", effectiveRulesets: [leading.ruleset] });
    ctx.logEvent(
      "info",
      "decided",
      `ruleset (${leading.term}, 0) is decided: a quorum has stored this term's membership and durability policy`,
      { term: Number(leading.term) },
    );
  }
  checkpointIfNeeded(ctx, leading);
  admitNewIncarnations(ctx);
  replaceWiped(ctx);
  advanceChange(ctx);
  applySyncStandbyNames(ctx);
  reconcileSlots(ctx);
}

/** Sets `synchronous_standby_names` as the rulesets in effect require. */
function applySyncStandbyNames(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (leading === null || postgres.op !== null) return;
  const syncStandbyNames = requiredSyncStandbyNames(leading, ctx.self);
  if (syncStandbyNames === leading.syncStandbyNames) return;
  updateLeading(ctx, { syncStandbyNames });
  ctx.operate({ kind: "set_names", syncStandbyNames }, leading.term);
}

function writeRecord(ctx: StepContext, leading: Leading): void {
  const { bootstrapping, position, cause } = leading.request;
  const first = leading.stage === "writing";
  const record = nextRecord(ctx, leading);
  const before = effectiveRecordsOf(ctx.postgres.rulesets);
  ctx.operate(
    {
      kind: "write_record",
      term: leading.term,
      record,
      effectiveRecords: before,
      bootstrapping: bootstrapping && first,
      cause,
      ...(bootstrapping && !isEmptyPosition(position) ? { adopted: true } : {}),
    },
    leading.term,
  );
}

/**
 * The next ruleset record to write. The first one repeats the newest ruleset. Once established, the leader writes the
 * void record for a ruleset that the recruitment proved void, and then the decided marker. It repeats the proposal if
 * its records were deleted.
 */
function nextRecord(ctx: StepContext, leading: Leading): RulesetRecord {
  const { voids } = leading.request;
  if (leading.lateProposal === "due") return proposalRecord(ctx, leading);
  if (voids !== null && isVoidDue(leading)) return { number: voids, state: "void", ruleset: null, writtenBy: ctx.self };
  return leading.stage === "writing" || leading.decidedMarker === "lost"
    ? proposalRecord(ctx, leading)
    : mark(ctx, leading);
}

/**
 * Only an established leader voids: until then, an earlier leader may hold a lease under the old rulesets
 * (design/invariants.md#h13).
 */
function isVoidDue(leading: Leading): boolean {
  return leading.stage === "established" && leading.request.voids !== null && !leading.voidWritten;
}

function proposalRecord(ctx: StepContext, leading: Leading): RulesetRecord {
  const { number, ruleset, request } = leading;
  const { forceRemoved } = request;
  const record: RulesetRecord = { number, state: "proposed", ruleset, writtenBy: ctx.self };
  return number.subterm > 0 || forceRemoved === undefined ? record : { ...record, forceRemoved };
}

function mark(ctx: StepContext, leading: Leading): RulesetRecord {
  return { number: leading.number, state: "decided", ruleset: null, writtenBy: ctx.self };
}

/** Tracks since when a member has promised a higher term, and thus permanently rejects this leader. */
export function watchMembers(ctx: StepContext): void {
  const { leading, peers } = ctx.volatile;
  if (leading === null) return;
  const state = ctx.state();
  const refusing = leading.ruleset.members.some((member) => {
    const peer = lookUp(peers, member.id);
    if (member.id === ctx.self || !isFresh(state, peer)) return false;
    const { status } = peer;
    if (status.incarnation !== member.incarnation || status.electing > TERM_NONE) return false;
    // An election would not help against a promise that is too high to outbid.
    return status.promise > leading.term && canOutbid(ctx, status.promise);
  });
  if (refusing === (leading.refusedSinceMs !== null)) return;
  updateLeading(ctx, { refusedSinceMs: refusing ? ctx.nowMs : null });
}

/**
 * Rulesets are stored in a table, so a superuser can delete them or load those of another cluster. An election would
 * then find no ruleset, or require the other cluster's nodes. The leader therefore checks its records and rewrites
 * them.
 *
 * Checks the records only once the marker is durable: no older ruleset applies then, so the proposal and its marker are
 * all that is needed. Repeating them has no effect on a node that still has both. On a node that lost all records, the
 * proposal is the first one and thus counts as decided. A leader that has been replaced writes only WAL that no quorum
 * receives.
 */
export function onRecordsObserved(ctx: StepContext, records: readonly RulesetRecord[]): void {
  const { leading } = ctx.volatile;
  if (leading?.stage !== "established" || leading.decidedMarker !== "durable" || leading.change !== null) return;
  const hasRecord = (state: RulesetRecord["state"]) =>
    records.some((record) => record.state === state && compareNumbers(record.number, leading.number) === 0);
  if (hasRecord("proposed") && hasRecord("decided") && matchesOwnRuleset(records, leading)) return;
  ctx.set({ leading: { ...leading, decidedMarker: "lost" } });
  ctx.logEvent(
    "error",
    "records_lost",
    withHint(
      `ruleset (${leading.number.term}, ${leading.number.subterm}) was deleted or replaced in ` +
        "quorate.ruleset_history; writing it again",
      "do not modify this table, which stores the cluster membership",
    ),
    { term: Number(leading.term) },
  );
}

/** Whether an election that reads these records would use this leader's ruleset and no other. */
function matchesOwnRuleset(records: readonly RulesetRecord[], { number, ruleset }: Leading): boolean {
  const rules = effectiveRulesetsOf(records);
  if (rules === undefined || !rules.newestDecided) return false;
  return compareNumbers(rules.decidedNumber, number) === 0 && sameRuleset(rules.decided, ruleset);
}
