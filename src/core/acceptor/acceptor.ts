/**
 * The acceptor handles `Recruit`, `Promote` and `Follow` (design/elections.md#recruitment).
 *
 * A node promises a term to only one attempt, follows no leader whose term is below its promise, and starts at most one
 * promotion per term. It persists the state behind each guarantee before it replies. The reply to `Recruit` needs the
 * final position, so the standby manager first stops replication and `replyToPendingRecruits` replies afterwards.
 *
 * Example: n3 has promised term 3 to an attempt of n2. It accepts a repeated `Recruit` from that attempt. It refuses
 * any other attempt for term 3, including one that n2 makes after a restart. If n1 wins term 3 anyway, n3 still follows
 * n1.
 */

import { PENDING_CALLS_MAX, TERM_REAL_MAX } from "../limits.js";
import { lookUp } from "../lookup.js";
import {
  type FollowRequest,
  type NodeStatus,
  type PromoteRequest,
  type RecruitRequest,
  type Refusal,
  type RefusalCode,
  type Sender,
  sameAttempt,
} from "../messages/nodes.js";
import { mustServeWal } from "../proposal/wal_source.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { StepContext } from "../state/step_context.js";
import { becomeLeader, stepDown } from "../term/leadership.js";
import { unexpiredGrants } from "../term/lease_granted.js";
import { beginLease } from "../term/lease_held.js";
import { takeoverBlocker } from "../view/adoption.js";
import { isExcessiveTerm } from "../view/leaders.js";
import { isAbstaining } from "../view/leadership.js";
import { isForceRemovedIn, isMember, mayLeadTerm } from "../view/membership.js";
import { allPeerRecords } from "../view/peers.js";
import { finalPositionOf, flushedPositionOf } from "../view/postgres.js";
import { regionEvidence } from "../view/region_evidence.js";
import { bootstrapText, hasVote, isBootstrapDisabled, systemIdMismatch, walEvidence } from "../view/self.js";
import { describeLostData, isRemoved, rightsOf, type Standing, standingOf } from "../view/standing.js";
import { supervisedUntil } from "../view/supervision.js";
import { isRecoveringAhead } from "../view/without_sql.js";
import { contains } from "../wal/history.js";
import { formatLsn } from "../wal/lsn.js";
import { comparePositions, formatPosition, isEmptyPosition, TERM_NONE, type Term } from "../wal/position.js";
import { recordRemoval } from "./region_evidence.js";
import { startRelocation } from "./start_relocation.js";

const DUPLICATE_INSTANCE_REASON = "data_dir was copied, and another instance of the node may still be able to vote";

export function refuse(ctx: StepContext, code: RefusalCode, reason: string): { ok: false; refusal: Refusal } {
  return { ok: false, refusal: { code, reason, promise: ctx.durable.promise.term } };
}

/**
 * Refuses an unknown node, or a term far above those that members report (design/membership.md#unknown-nodes).
 * The code `not_ready` makes the sender retry, because this node may not have received the newer ruleset or the other
 * members' statuses yet.
 */
function refuseIfUntrusted(
  ctx: StepContext,
  from: Sender,
  term: Term,
  isKnown: boolean,
  reply: (code: RefusalCode, reason: string) => void,
): boolean {
  const reason = !isKnown
    ? `node ${from.node} (incarnation ${from.incarnation}) is not in any ruleset known to ${ctx.self}`
    : isExcessiveTerm(ctx, term)
      ? `term ${term} is far above the terms that the members report`
      : null;
  if (reason === null) return false;
  const key = `${from.node} ${from.incarnation} ${isKnown}`;
  if (ctx.volatile.lastLoggedUnknownNode !== key) {
    ctx.set({ lastLoggedUnknownNode: key });
    ctx.logEvent("warn", "stranger_refused", `refused a request from ${from.node}: ${reason}`, {
      peer: from.node,
      term: Number(term),
    });
  }
  reply("not_ready", reason);
  return true;
}

/** No leader may use the timeline of upgraded data (design/invariants.md#i3). This precedes any request. */
export function promiseUpgradeTimeline(ctx: StepContext): void {
  const { upgrade } = ctx.config;
  if (typeof upgrade === "object" && ctx.durable.promise.term < upgrade.timeline)
    ctx.persist({ promise: { term: upgrade.timeline, attempt: null } });
}

export function onRecruit(ctx: StepContext, call: string, from: Sender, request: RecruitRequest): void {
  const reply = (code: RefusalCode, reason: string) =>
    ctx.emit({ kind: "answer_recruit", call, result: refuse(ctx, code, reason) });
  const { promise } = ctx.durable;
  if (ctx.volatile.stopping) return reply("stopping", `${ctx.self} is shutting down`);
  const other = systemIdMismatch(ctx, from);
  if (other !== null) return reply("foreign_cluster", other);
  // The coordinator was reverted to a snapshot and has not detected that yet. It would count its own reply although
  // it has lost promises (design/rejoining.md#restored-and-foreign-data).
  if (lookUp(ctx.volatile.peers, from.node)?.lostPromise === true)
    return reply(
      "non_voter",
      `${from.node} was restored from a snapshot and cannot coordinate an election until it has caught up`,
    );
  if (isAbstaining(ctx))
    return reply("not_ready", `${ctx.self} recently stepped down so that another node can become leader`);
  if (request.term > TERM_REAL_MAX)
    return reply("stale_term", `term ${request.term} exceeds the maximum timeline number`);
  if (request.term < promise.term) return reply("stale_term", `${ctx.self} has promised term ${promise.term}`);
  if (request.term === promise.term) {
    if (!sameAttempt(promise.attempt, request.attempt))
      return reply("promised_to_another", `${ctx.self} has promised term ${promise.term} to another election attempt`);
    if (ctx.volatile.following !== null || ctx.volatile.leading !== null)
      return reply("already_follows", `${ctx.self} is already leader or follower in term ${promise.term}`);
    return enqueue(ctx, call, request);
  }
  // A cluster that is bootstrapped from a backup continues above the archive's timelines, however high they are.
  const isAnyTermValid = request.restores === true && !ctx.durable.hadData;
  if (refuseIfUntrusted(ctx, from, isAnyTermValid ? TERM_NONE : request.term, isMember(ctx.state(), from), reply))
    return;
  const adoptionBlocker = takeoverBlocker(ctx.state(), from.node, request.adopts);
  if (adoptionBlocker !== null) return reply("not_ready", adoptionBlocker);
  failPendingRecruits(ctx, "stale_term", `${ctx.self} has since promised term ${request.term}`);
  ctx.persist({ promise: { term: request.term, attempt: request.attempt } });
  if (request.restores === true) ctx.persist({ restoreTerm: request.term });
  recordRemoval(ctx, request);
  stepDown(ctx, "higher_promise", `promised term ${request.term} to coordinator ${request.attempt.node}`);
  takeOverAdoptedData(ctx);
  ctx.set({ following: null });
  // A clone from a witness depends on no leader, and the election may have no candidate without it.
  if (ctx.postgres.clone?.witnessHistory === undefined || request.restores === true) cancelClone(ctx);
  ctx.logEvent(
    "info",
    "promised",
    `promised term ${request.term} to ${request.attempt.node}, which runs the leader election; ` +
      "this node no longer follows leaders of older terms",
    {
      term: Number(request.term),
      coordinator: request.attempt.node,
    },
  );
  enqueue(ctx, call, request);
}

function enqueue(ctx: StepContext, call: string, request: RecruitRequest): void {
  const calls = ctx.volatile.pending?.calls ?? [];
  if (calls.length >= PENDING_CALLS_MAX) {
    ctx.emit({
      kind: "answer_recruit",
      call,
      result: refuse(ctx, "not_ready", `${ctx.self} already has ${calls.length} requests waiting for its WAL position`),
    });
    return;
  }
  const { term, attempt, acceptsUnreplayed } = request;
  const sinceMs = ctx.volatile.pending?.sinceMs ?? ctx.nowMs;
  ctx.set({ pending: { term, attempt, sinceMs, acceptsUnreplayed, calls: [...calls, call] } });
}

export function failPendingRecruits(ctx: StepContext, code: RefusalCode, reason: string): void {
  for (const call of ctx.volatile.pending?.calls ?? [])
    ctx.emit({ kind: "answer_recruit", call, result: refuse(ctx, code, reason) });
  ctx.set({ pending: null });
}

/** Replies to pending `Recruit` calls once the position is final, which is immediately on a node without data. */
export function replyToPendingRecruits(ctx: StepContext): void {
  const pending = ctx.volatile.pending;
  if (pending === null || pending.calls.length === 0) return;
  const local = pending.acceptsUnreplayed ? flushedPositionOf(ctx) : finalPositionOf(ctx);
  if (local === null || isRecoveringAhead(ctx.state()) || mustServeWal(ctx.state())) return;
  const evidence = walEvidence(ctx.state());
  const position = formatPosition(evidence.rewindsFrom ?? local.position);
  for (const call of pending.calls) {
    ctx.emit({
      kind: "answer_recruit",
      call,
      result: {
        ok: true,
        answer: {
          position: local.position,
          rulesets: local.rulesets ?? [],
          voter: hasVote(ctx),
          restores: ctx.durable.restoreTerm === pending.term,
          incarnation: ctx.durable.incarnation,
          systemIdentifier: ctx.durable.systemIdentifier,
          initial: bootstrapText(ctx),
          leases: unexpiredGrants(ctx.state()),
          fencedUntil: supervisedUntil(ctx),
          promises: ctx.durable.promises,
          seen: allPeerRecords(ctx.state()),
          ...regionEvidence(ctx.state()),
          ...evidence,
          ...(ctx.postgres.walFrom === null ? {} : { walFrom: ctx.postgres.walFrom }),
          ...(local.replayLsn === null ? {} : { replayLsn: local.replayLsn }),
          ...(local.partialRecord || local.receivedMore ? { partialRecord: true } : {}),
        },
      },
    });
  }
  ctx.logEvent(
    "info",
    "recruited",
    `voted in the leader election for term ${pending.term}: reported WAL position ${position} ` +
      `to coordinator ${pending.attempt.node}, which compares the positions to choose the leader`,
    {
      term: Number(pending.term),
      position,
      ...(local.replayLsn === null ? {} : { replay_lsn: formatLsn(local.replayLsn) }),
    },
  );
  ctx.set({ pending: { ...pending, calls: [] } });
}

export function onPromote(ctx: StepContext, call: string, from: Sender, request: PromoteRequest): void {
  const reply = (code: RefusalCode, reason: string) =>
    ctx.emit({ kind: "answer_promote", call, result: refuse(ctx, code, reason) });
  const { promise, promotionStarted } = ctx.durable;
  const { leading, following } = ctx.volatile;
  if (ctx.volatile.stopping) return reply("stopping", `${ctx.self} is shutting down`);
  const other = systemIdMismatch(ctx, from);
  if (other !== null) return reply("foreign_cluster", other);
  if (ctx.config.witness === true) return reply("cannot_lead", `${ctx.self} is a witness and does not run PostgreSQL`);
  // The coordinator repeats its request until it gets a reply, so `Promote` must be idempotent.
  if (leading !== null && leading.term === request.term && sameAttempt(leading.request.attempt, request.attempt)) {
    ctx.emit({ kind: "answer_promote", call, result: { ok: true } });
    return;
  }
  // Other nodes can learn the attempt's identity, but only its coordinator may use it.
  if (from.node !== request.attempt.node)
    return reply("not_promised", `${ctx.self} has promised term ${promise.term} to ${request.attempt.node}`);
  if (promise.term !== request.term || !sameAttempt(promise.attempt, request.attempt)) {
    return reply(
      "not_promised",
      `${ctx.self} has not promised term ${request.term} to this election attempt (its promise is for term ` +
        `${promise.term})`,
    );
  }
  if (promotionStarted >= request.term)
    return reply(
      "promotion_already_started",
      `${ctx.self} already started a promotion in term ${promotionStarted}, and only one per term is allowed`,
    );
  if (following !== null && following.term >= request.term)
    return reply("already_follows", `${ctx.self} is following ${following.leader} in term ${following.term}`);
  const standing = standingOf(ctx);
  if (!rightsOf(standing).mayLead) return reply("non_voter", describePromoteRefusal(ctx, standing));
  const local = finalPositionOf(ctx);
  if (local === null) return reply("not_ready", `${ctx.self} has not determined its final WAL position yet`);
  if (comparePositions(local.position, request.position) !== 0) {
    return reply(
      "position_moved",
      `${ctx.self} is at WAL position ${formatPosition(local.position)}, expected ` +
        `${formatPosition(request.position)}`,
    );
  }
  // Bootstrap discards a data directory that has no ruleset. That is allowed only if the state file shows that this
  // node created the directory.
  const runsInitdb = request.bootstrapping && isEmptyPosition(request.position);
  if (runsInitdb && ctx.postgres.data === "present" && ctx.durable.bootstrapping === TERM_NONE) {
    return reply("foreign_cluster", `${ctx.self} has a data directory that it did not create`);
  }
  if (request.bootstrapping && !runsInitdb && ctx.durable.adopting == null)
    return reply("cannot_lead", `${ctx.self} cannot bootstrap a cluster from existing data that has not been adopted`);
  if (request.bootstrapping && isBootstrapDisabled(ctx))
    return reply("cannot_lead", `${ctx.self} cannot bootstrap a cluster because the cluster already exists`);
  failPendingRecruits(ctx, "already_follows", `${ctx.self} is being promoted in term ${request.term}`);
  ctx.persist({ promotionStarted: request.term, bootstrapping: runsInitdb ? request.term : ctx.durable.bootstrapping });
  // The chosen position has every acknowledged commit (design/invariants.md#i4).
  if (ctx.durable.conditionalVote === true) ctx.persist({ conditionalVote: undefined });
  beginLease(ctx, request.leases);
  becomeLeader(ctx, request);
  ctx.emit({ kind: "answer_promote", call, result: { ok: true } });
}

function describePromoteRefusal({ self, postgres }: StepContext, standing: Standing): string {
  if (standing === "removed") return `${self} was force-removed`;
  if (standing === "relocating") return DUPLICATE_INSTANCE_REASON;
  return postgres.data === "present" ? `${self} cannot vote until it has caught up` : `${self} has lost its data`;
}

function describeFollowRefusal({ self, config }: StepContext, standing: Standing): string {
  return standing === "removed"
    ? `${self} was force-removed, and its data may be the only copy of lost commits`
    : describeLostData(config);
}

export function onFollow(ctx: StepContext, call: string, from: Sender, request: FollowRequest): void {
  const reply = (code: RefusalCode, reason: string) =>
    ctx.emit({ kind: "answer_follow", call, result: refuse(ctx, code, reason) });
  const { promise } = ctx.durable;
  const { leading } = ctx.volatile;
  if (ctx.volatile.stopping) return reply("stopping", `${ctx.self} is shutting down`);
  const other =
    systemIdMismatch(ctx, from) ??
    systemIdMismatch(ctx, { ...from, systemIdentifier: request.ready?.systemIdentifier ?? null });
  if (other !== null) return reply("foreign_cluster", other);
  if (request.term < promise.term) return reply("stale_term", `${ctx.self} has promised term ${promise.term}`);
  if (request.term > TERM_REAL_MAX)
    return reply("stale_term", `term ${request.term} exceeds the maximum timeline number`);
  if (request.leader === ctx.self || (leading !== null && leading.term === request.term))
    return reply("already_follows", `${ctx.self} is itself the leader of term ${request.term}`);
  if (request.memberIncarnation !== ctx.durable.incarnation) {
    return reply(
      "incarnation_unknown",
      `${ctx.self} has incarnation ${ctx.durable.incarnation}, but the ruleset lists ` +
        `${request.memberIncarnation}: a wiped node does not count as the former member`,
    );
  }
  const { following } = ctx.volatile;
  if (following !== null && following.term === request.term && following.leader !== request.leader) {
    // A term has only one leader (design/invariants.md#i3), and this request names a second.
    return reply("already_follows", `${ctx.self} is following ${following.leader} in term ${request.term}`);
  }
  if (ctx.postgres.data === "unmanaged")
    return reply("not_ready", `${ctx.self} has existing PostgreSQL data that has not been adopted`);
  const standing = standingOf(ctx);
  // A relocating node refuses below, once it trusts the sender.
  if (!rightsOf(standing).mayFollow && standing !== "relocating")
    return reply("non_voter", describeFollowRefusal(ctx, standing));
  const isKnown = mayLeadTerm(ctx.state(), from, request.term);
  if (refuseIfUntrusted(ctx, from, request.term, isKnown, reply)) return;
  if (standing === "relocating") {
    // This instance would count toward the quorum while another one could vote in an election. The leader can reach
    // this instance, so relocate the node here.
    startRelocation(ctx);
    return reply("not_ready", DUPLICATE_INSTANCE_REASON);
  }
  if (request.term > promise.term || promise.attempt === null)
    ctx.persist({ promise: { term: request.term, attempt: request.attempt } });
  const { restoreTerm = TERM_NONE } = request;
  if (restoreTerm > (ctx.durable.restoreTerm ?? TERM_NONE) && restoreTerm <= request.term) ctx.persist({ restoreTerm });
  acceptLeader(ctx, request);
  ctx.emit({ kind: "answer_follow", call, result: { ok: true, contained: containedIn(ctx, request) } });
}

function acceptLeader(ctx: StepContext, request: FollowRequest): void {
  const current = ctx.volatile.following;
  if (current !== null && current.term === request.term) {
    const removalTerm = current.removalTerm ?? request.removal?.term;
    ctx.set({ following: { ...current, ready: current.ready ?? request.ready, removalTerm, calledMs: ctx.nowMs } });
    return;
  }
  stepDown(ctx, "newer_leader", `following ${request.leader} in term ${request.term}`);
  failPendingRecruits(ctx, "already_follows", `${ctx.self} is following ${request.leader} in term ${request.term}`);
  if (ctx.postgres.clone !== null && ctx.postgres.clone.term !== request.term) cancelClone(ctx);
  ctx.set({
    following: {
      term: request.term,
      attempt: request.attempt,
      leader: request.leader,
      ready: request.ready,
      beginsAt: request.beginsAt,
      removalTerm: request.removal?.term,
      sinceMs: ctx.nowMs,
      calledMs: ctx.nowMs,
    },
    leaderSeenMs: ctx.nowMs,
    rejoin: null,
  });
  ctx.logEvent("info", "follows", `following leader ${request.leader} in term ${request.term}`, {
    term: Number(request.term),
    leader: request.leader,
  });
}

function containedIn(ctx: StepContext, request: FollowRequest): boolean | null {
  const local = flushedPositionOf(ctx);
  return local === null || request.ready === null ? null : contains(request.ready.history, local.position);
}

/** Discards the clone in progress. A clone from the leader of another term must never be swapped in. */
export function cancelClone(ctx: StepContext): void {
  // Once the swap has started, the clone is the node's data, and the swap's report completes the operation.
  if (ctx.postgres.clone === null || ctx.postgres.op?.what === "swap") return;
  ctx.background({ kind: "cancel_clone" });
  ctx.setPostgres({ clone: null });
  // Otherwise `quorate status` would keep showing the clone's progress, even if this node became leader.
  ctx.set({ rejoin: null });
}

/**
 * Takes ownership of adopted data. The state file records this before the standby manager stops PostgreSQL and restarts
 * it as a standby.
 */
function takeOverAdoptedData(ctx: StepContext): void {
  const { unmanaged } = ctx.postgres;
  if (unmanaged === null) return;
  const { systemIdentifier } = unmanaged;
  ctx.persist({ hadData: true, systemIdentifier, adopting: { systemIdentifier } });
  ctx.setPostgres({ data: "present", unmanaged: null });
  ctx.logEvent(
    "warn",
    "taken_over",
    `adoption: taking over the PostgreSQL server with system identifier ${systemIdentifier}`,
    {
      system: systemIdentifier,
    },
  );
}

/**
 * A force-removed node that runs again is notified by the members
 * (design/membership.md#force-removing-lost-nodes). It then stops replication permanently: the cluster has
 * continued without it, and its data may be the only copy of lost commits.
 * @param status A member's status. The removal is in the WAL of every node that has followed a leader since.
 */
export function handleForceRemoval(ctx: StepContext, status: NodeStatus): void {
  const { durable, self } = ctx;
  if (isRemoved(ctx)) return;
  if (!isForceRemovedIn(effectiveRulesetsOf(status.rulesets), { id: self, incarnation: durable.incarnation })) return;
  const reason = `${status.node} reports that this node was force-removed`;
  failPendingRecruits(ctx, "non_voter", reason);
  cancelClone(ctx);
  stepDown(ctx, "force_removed", reason);
  ctx.set({ following: null });
  ctx.persist({ forceRemoved: true });
  ctx.logEvent(
    "error",
    "given_up",
    `${reason}. This node will not lead, vote or follow again, and its data is left unchanged.`,
    {
      peer: status.node,
    },
  );
}
