/**
 * The leader: one term in office.
 *
 * promoting → writing (its first record: the newest ruleset again) → establishing (until a quorum has that record) →
 * established (the door opens; the decided mark is written). The leader judges by positions that followers have
 * flushed, never by a COMMIT that returned. `advanceLeader` looks at the stage alone, and does the next thing.
 */

import { assert } from "../assert.js";
import { type Lsn, maxLsn } from "../log/lsn.js";
import { isEmptyPosition, TERM_NONE } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { Observation, OpId } from "../messages/postgres.js";
import { leaveInOrder } from "../orders/switchover.js";
import { quorumLsn } from "../quorum/policy.js";
import { followerName } from "../quorum/sync_standby_names.js";
import { compact, inForce, recordsInForce } from "../ruleset/in_force.js";
import { compareNumbers, type NodeId, type RulesetRecord, sameRuleset } from "../ruleset/ruleset.js";
import { entriesAsBefore } from "../same_items.js";
import { hasPassed } from "../state/clock.js";
import type { Leading, SenderState } from "../state/leading.js";
import { type StepContext, updateLeading } from "../state/step_context.js";
import { mayBeEstablished } from "../term/lease_held.js";
import { canOutbid } from "../view/leaders.js";
import { isHandingOver, namesWanted } from "../view/office.js";
import { isFresh } from "../view/peers.js";
import { advanceChange, onChangeRecord } from "./change/change.js";
import { countedFollowers, senderSeen } from "./counted.js";
import { sendFollow } from "./follow_calls.js";
import { followersToServe } from "./followers.js";
import { replaceWiped } from "./replace_wiped.js";
import { admitNewIncarnations, serve } from "./slots.js";

/** The first checkpoint since the promotion is done: from now on other nodes may rewind from this leader. */
export function onCheckpointed(ctx: StepContext, op: OpId): void {
  const { leading } = ctx.volatile;
  // An older checkpoint may be of another term.
  if (leading?.checkpoint === op) updateLeading(ctx, { checkpoint: "done" });
}

/** The promotion is done and verified: followers may dial, and the first record is written. */
export function onPromoted(ctx: StepContext, history: NonNullable<Leading["history"]>, systemIdentifier: string): void {
  const { leading } = ctx.volatile;
  ctx.setPostgres({ data: "present", process: "running", door: "shut" });
  if (leading === null || leading.stage !== "promoting") return;
  assert(history.timeline === leading.term, `promoted to timeline ${history.timeline} under term ${leading.term}`);
  updateLeading(ctx, { stage: "writing", history, systemIdentifier, promotedMs: ctx.nowMs });
  ctx.set({ leaderSeenMs: ctx.nowMs });
  ctx.note("info", "promoted", `timeline ${history.timeline} is open, its door shut`, { term: Number(leading.term) });
  if (!leading.request.founding) sendFollow(ctx, true);
}

/** A ruleset record is in the local WAL up to `lsn`. */
export function onRecordWritten(ctx: StepContext, lsn: Lsn): void {
  const { leading } = ctx.volatile;
  if (leading === null) return;
  if (leading.mark === "durable" && leading.change !== null) return onChangeRecord(ctx, leading.change, lsn);
  const written = recordDue(ctx, leading);
  ctx.setPostgres({ rulesets: compact([...ctx.postgres.rulesets, written]) });
  if (written.state === "void") {
    updateLeading(ctx, { voidWritten: true });
    return ctx.note("warn", "found_voided", "a ruleset that was found undecided is void", {
      term: Number(leading.term),
    });
  }
  if (leading.stage === "writing") {
    updateLeading(ctx, { stage: "establishing", firstRecord: lsn });
    // From here on this log counts: if the node loses it, it has no vote.
    const { hadData, founding, systemIdentifier } = ctx.durable;
    if (!hadData || founding !== TERM_NONE || systemIdentifier !== leading.systemIdentifier) {
      ctx.promise({ hadData: true, founding: TERM_NONE, systemIdentifier: leading.systemIdentifier });
    }
    if (ctx.durable.adopting != null) ctx.promise({ adopting: null });
    // Followers of a new cluster can log in only now.
    if (leading.request.founding) sendFollow(ctx, true);
  } else if (leading.mark === "writing") {
    updateLeading(ctx, { mark: lsn });
  } else if (leading.mark === "lost") {
    updateLeading(ctx, { mark: "none" });
  }
}

/** Followers' flushed positions, as the leader's Postgres knows them. */
export function onObserved(ctx: StepContext, seen: Observation): void {
  const { leading } = ctx.volatile;
  if (leading === null || leading.stage === "promoting") return;
  const senders: Record<NodeId, SenderState> = {};
  let connected = false;
  for (const id of followersToServe(ctx, leading)) {
    const found = seen.senders.find((s) => s.name === followerName(id, leading.term) && s.streaming);
    if (found === undefined) continue;
    const before = lookUp(leading.senders, id);
    if (before === undefined || before.pid !== found.pid) connected = true;
    senders[id] = senderSeen(
      ctx,
      before,
      { pid: found.pid, flushLsn: found.flushLsn },
      seen.flushLsn,
      leading.quorumLsn,
    );
  }
  const flushed = new Map<NodeId, Lsn>([[ctx.self, seen.flushLsn]]);
  for (const [id, sender] of Object.entries(senders)) flushed.set(id, sender.flushLsn);
  // A position ends with its connection, but what a quorum once had stays durable.
  const quorum = maxLsn(
    leading.quorumLsn,
    quorumLsn(leading.rulesInForce, ctx.self, flushed, leading.liveIncarnations),
  );
  const catchUpTargets = catchUpTargetsFor(ctx, leading, seen.flushLsn);
  const counted = countedFollowers(ctx, leading, senders);
  updateLeading(ctx, {
    senders: entriesAsBefore(leading.senders, senders),
    counted,
    flushLsn: seen.flushLsn,
    quorumLsn: quorum,
    catchUpTargets: entriesAsBefore(leading.catchUpTargets, catchUpTargets),
  });
  if (connected) ctx.background({ kind: "write_wal_heartbeat" });
  holdNames(ctx, seen.syncStandbyNames);
}

/**
 * The LSN that each non-voter must flush before it votes again: no commit acknowledged with its copy lies above it. It
 * is taken at the second look after the node was heard: the first may have begun before the node's sidecar started.
 */
function catchUpTargetsFor(ctx: StepContext, leading: Leading, flushLsn: Lsn): Leading["catchUpTargets"] {
  const targets: Record<NodeId, Leading["catchUpTargets"][NodeId]> = {};
  for (const [id, { status }] of Object.entries(ctx.volatile.peers)) {
    if (status === null || status.voter) continue;
    // Until this copy has the slot of the node, commits may still count another one.
    if (status.moved !== undefined && !status.streaming) continue;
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

/** Undoes names that another program has set: until then commits are released by another rule than the policy (I6). */
function holdNames(ctx: StepContext, shown: string | null): void {
  const { leading } = ctx.volatile;
  if (leading?.stage !== "established" || shown === null || ctx.postgres.op !== null) return;
  if (leading.syncStandbyNames === "" || shown === leading.syncStandbyNames) return;
  // This leader is handing over already.
  if (shown === "" && isHandingOver(ctx)) return;
  const what =
    shown === ""
      ? "emptied by another program: commits wait for no follower"
      : `set to '${shown}' by another program: the leader undoes that`;
  ctx.note("error", "foreign_names", `synchronous_standby_names was ${what}`, { term: Number(leading.term), shown });
  // Postgres enforces names late if they were empty (docs/development/postgres.md#trap-16): only a new term is safe then.
  if (shown === "")
    return leaveInOrder(
      ctx,
      "standby_names_emptied",
      "synchronous_standby_names was emptied: commits wait for no follower",
    );
  updateLeading(ctx, { syncStandbyNames: "" });
}

/** Establishes the leader once a quorum has its first record, earlier leases are over, and it holds its own lease. */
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
  ctx.note("info", "established", `leads term ${leading.term}: a quorum holds its first record`, {
    term: Number(leading.term),
    promote_ms: Math.round(leading.promotedMs - leading.startedMs),
    establish_ms: Math.round(ctx.nowMs - leading.promotedMs),
  });
}

/** Starts the next operation that this term needs of the local Postgres, if none is under way. */
export function advanceLeader(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (leading === null || postgres.op !== null || !hasPassed(ctx, postgres.retryAtMs) || ctx.volatile.stopping) return;
  if (leading.stage === "writing") return writeRecord(ctx, leading);
  // A leader that hands over only keeps its names in force (I6).
  if (isHandingOver(ctx)) return enforce(ctx);
  if (leading.stage !== "established") return;
  if (postgres.door === "shut") {
    // A name that a dead follower has would hold up the first commits.
    enforce(ctx);
    if (ctx.volatile.postgres.op !== null) return;
    ctx.operate({ kind: "set_door", open: true }, leading.term);
    return;
  }
  if (voidsFirst(leading) || leading.mark === "lost") return writeRecord(ctx, leading);
  if (leading.mark === "none") {
    updateLeading(ctx, { mark: "writing" });
    return writeRecord(ctx, leading);
  }
  // The mark must have been there before this step: a quorum may have it before this node hears that it is written.
  const { mark } = ctx.before.leading ?? leading;
  if (typeof mark === "bigint" && leading.mark === mark && leading.quorumLsn >= mark) {
    // Only a durable mark ends the older rulesets (docs/development/protocol.md#the-decided-mark).
    updateLeading(ctx, { mark: "durable", rulesInForce: [leading.ruleset] });
    ctx.note("info", "decided", `ruleset (${leading.term}, 0) is decided`, { term: Number(leading.term) });
  }
  const { checkpoint, establishedMs } = leading;
  if (checkpoint === "due" && hasPassed(ctx, establishedMs ?? ctx.nowMs, ctx.config.timings.checkpointAfterMs))
    updateLeading(ctx, { checkpoint: ctx.background({ kind: "checkpoint" }) });
  admitNewIncarnations(ctx);
  replaceWiped(ctx);
  advanceChange(ctx);
  enforce(ctx);
  serve(ctx);
}

/** Puts the names in force that the present rules ask for. */
function enforce(ctx: StepContext): void {
  const { leading, postgres } = ctx.volatile;
  if (leading === null || postgres.op !== null) return;
  const names = namesWanted(leading, ctx.self);
  if (names === leading.syncStandbyNames) return;
  updateLeading(ctx, { syncStandbyNames: names });
  ctx.operate({ kind: "set_names", syncStandbyNames: names }, leading.term);
}

function writeRecord(ctx: StepContext, leading: Leading): void {
  const { founding, position, cause } = leading.request;
  const first = leading.stage === "writing";
  const record = recordDue(ctx, leading);
  const before = recordsInForce(ctx.postgres.rulesets);
  ctx.operate(
    {
      kind: "write_record",
      term: leading.term,
      record,
      recordsInForce: before,
      founding: founding && first,
      cause,
      ...(founding && !isEmptyPosition(position) ? { adopted: true } : {}),
    },
    leading.term,
  );
}

/**
 * The record that this term writes next. First it proposes the newest ruleset again. Once established, it writes the
 * void of a ruleset that the recruitment proved void, then the decided mark. It proposes again if its record is deleted.
 */
function recordDue(ctx: StepContext, leading: Leading): RulesetRecord {
  const { voids } = leading.request;
  if (voids !== null && voidsFirst(leading))
    return { number: voids, state: "void", ruleset: null, writtenBy: ctx.self };
  return leading.stage === "writing" || leading.mark === "lost" ? proposal(ctx, leading) : mark(ctx, leading);
}

/** Only once established: until then an older leader may hold a lease under the old rules (docs/development/protocol.md#h13). */
function voidsFirst(leading: Leading): boolean {
  return leading.stage === "established" && leading.request.voids !== null && !leading.voidWritten;
}

function proposal(ctx: StepContext, leading: Leading): RulesetRecord {
  const { number, ruleset, request } = leading;
  const { givenUp } = request;
  const record: RulesetRecord = { number, state: "proposed", ruleset, writtenBy: ctx.self };
  return number.subterm > 0 || givenUp === undefined ? record : { ...record, givenUp };
}

function mark(ctx: StepContext, leading: Leading): RulesetRecord {
  return { number: leading.number, state: "decided", ruleset: null, writtenBy: ctx.self };
}

/** Notes since when a member has promised a higher term: it refuses this leader for good. */
export function watchMembers(ctx: StepContext): void {
  const { leading, peers } = ctx.volatile;
  if (leading === null) return;
  const state = ctx.state();
  const refusing = leading.ruleset.cohort.some((member) => {
    const peer = lookUp(peers, member.id);
    if (member.id === ctx.self || !isFresh(state, peer)) return false;
    const { status } = peer;
    if (status.incarnation !== member.incarnation || status.electing > TERM_NONE) return false;
    // An election for a higher term would not help against a promise that is out of reach.
    return status.promise > leading.term && canOutbid(ctx, status.promise);
  });
  if (refusing === (leading.refusedSinceMs !== null)) return;
  updateLeading(ctx, { refusedSinceMs: refusing ? ctx.nowMs : null });
}

// The rulesets stand in a table of the database, and a superuser can delete them, or load those of another cluster. An
// election would then know no rules, or ask for the nodes of that cluster. So the leader looks for its records, and writes
// them again.

/**
 * Checks the records only once the mark is durable: then no older ruleset binds, and the same proposal with its mark
 * says everything. A log that still has both is not changed by a repetition. In a log that lost all records the
 * proposal is the first one, and so counts as decided. A leader that was replaced meanwhile writes on a tail that no
 * quorum has.
 */
export function onRecordsSeen(ctx: StepContext, records: readonly RulesetRecord[]): void {
  const { leading } = ctx.volatile;
  if (leading?.stage !== "established" || leading.mark !== "durable" || leading.change !== null) return;
  const stands = (state: RulesetRecord["state"]) =>
    records.some((record) => record.state === state && compareNumbers(record.number, leading.number) === 0);
  if (stands("proposed") && stands("decided") && saysOurs(records, leading)) return;
  ctx.set({ leading: { ...leading, mark: "lost" } });
  ctx.note(
    "error",
    "records_lost",
    `ruleset (${leading.number.term}, ${leading.number.subterm}) was deleted from quorate.ruleset_history, or another one was put in its place: the leader writes it again`,
    { term: Number(leading.term) },
  );
}

/** Whether an election that reads these records would go by the ruleset of this leader, and by no other. */
function saysOurs(records: readonly RulesetRecord[], { number, ruleset }: Leading): boolean {
  const rules = inForce(records);
  if (rules === undefined || !rules.newestDecided) return false;
  return compareNumbers(rules.decidedNumber, number) === 0 && sameRuleset(rules.decided, ruleset);
}
