/**
 * The keeper brings the local Postgres to the wanted state: standing still for a recruitment, or streaming from the
 * leader of this term.
 *
 * It compares that state with what is known of Postgres, and starts the next operation, one at a time. It never goes by
 * what it did before. While this node leads, `leader.ts` starts the operations.
 */

import { contains } from "../log/history.js";
import type { Lsn } from "../log/lsn.js";
import { comparePositions, formatPosition, isEmptyPosition, POSITION_EMPTY } from "../log/position.js";
import { lookUp } from "../look_up.js";
import type { PostgresAction } from "../messages/postgres.js";
import { nothingCopied } from "../messages/postgres_facts.js";
import { firstRules } from "../proposal/decide.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { formatNames } from "../quorum/sync_standby_names.js";
import { inForce } from "../ruleset/in_force.js";
import { followerIdentities } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { FinalPosition } from "../state/postgres.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { whyNotRecruited, whyNotTimelines } from "../view/end_of_log.js";
import { seesLeader } from "../view/leaders.js";
import { isFresh } from "../view/peers.js";
import { hasLostItsData } from "../view/self.js";
import { mayReclone, swapDamaged } from "./damaged_wal.js";
import { cloneSource, isCloneDue, lastHour, withFailure } from "./next_clone.js";
import { divergedText, rewindsInstead } from "./rewind.js";

/** Starts the next operation on a Postgres that does not lead. */
export function keep(ctx: StepContext): void {
  const { volatile, postgres } = ctx;
  if (volatile.leading !== null || postgres.op !== null) return;
  if (volatile.stopping) {
    if (postgres.process === "running" && volatile.backWithinMs === 0)
      ctx.operate({ kind: "fence" }, ctx.durable.promise.term);
    return;
  }
  if (handedOver(ctx)) {
    ctx.operate({ kind: "fence" }, ctx.durable.promise.term);
    ctx.setPostgres({ restartAtMs: ctx.nowMs + ctx.config.timings.restartByMs });
    return;
  }
  if (!hasPassed(ctx, postgres.retryAtMs)) return;
  if (leavesRoom(ctx)) return;
  const { following } = volatile;
  if (postgres.data === "wrong_system_id" || postgres.data === "unadopted") return;
  if (postgres.data === "rewind_incomplete") {
    if (following?.ready != null) cloneOrSwap(ctx, following);
    return;
  }
  if (postgres.data === "wal_damaged")
    return following !== null && mayReclone(ctx, following) ? cloneOrSwap(ctx, following) : standStill(ctx);
  if (postgres.data === "absent") {
    if (following?.ready != null && !hasLostItsData(ctx.state())) cloneOrSwap(ctx, following);
    return;
  }
  const elsewhere = postgres.receiver !== null && postgres.receiver.term !== following?.term;
  const replays = waitsForOwnReplay(ctx);
  const refused = !replays && refusedByItsLeader(ctx);
  if (refused && following !== null && isServed(ctx, following)) ctx.setPostgres({ slotLostInTerm: following.term });
  const mustStandStill =
    volatile.pending !== null || following === null || elsewhere || refused || postgres.process !== "running";
  if (postgres.finalPosition === null && (mustStandStill || replays || postgres.receiver === null))
    return standStill(ctx);
  const astray = whyNotRecruited(ctx);
  if (astray !== null) return startAfresh(ctx, astray);
  if (ctx.durable.givenUp === true && postgres.door === "open") {
    ctx.operate({ kind: "set_door", open: false }, ctx.durable.promise.term);
    return;
  }
  if (following === null || volatile.pending !== null) return;
  if (following.ready === null) connectAhead(ctx, following);
  else if (postgres.finalPosition !== null) join(ctx, following);
  else settle(ctx);
}

/** Begins the next standstill with a start from the last whole record: a running Postgres goes on from beyond it. */
function startAfresh(ctx: StepContext, why: string): void {
  const position = formatPosition(ctx.postgres.finalPosition?.position ?? POSITION_EMPTY);
  ctx.note("info", "started_afresh", `starts its Postgres again from ${position}: ${why}`, { position });
  ctx.setPostgres({ afresh: true, finalPosition: null });
  standStill(ctx);
}

function standStill(ctx: StepContext): void {
  const { hadData, adopting, promise } = ctx.durable;
  const afresh = ctx.postgres.afresh ? ({ afresh: true } as const) : {};
  // Whether data counts at all before its first ruleset shows only once it is replayed.
  const early = hadData && adopting == null && !ctx.postgres.afresh ? ({ acceptsUnreplayed: true } as const) : {};
  ctx.operate({ kind: "revoke", ...ifChosen(ctx), ...afresh, ...early }, promise.term);
  ctx.setPostgres({ receiver: null, streaming: false });
}

/**
 * Whether the Postgres of a dead leader starts later, to leave the processors to its successor: until that one is
 * established. A coordinator that asks for its position ends the wait.
 */
function leavesRoom(ctx: StepContext): boolean {
  const { restartAtMs } = ctx.postgres;
  if (hasPassed(ctx, restartAtMs) || ctx.volatile.pending !== null) return false;
  const { restartDelayMs, restartByMs } = ctx.config.timings;
  return !hasPassed(ctx, restartAtMs - restartByMs + restartDelayMs) || !seesLeader(ctx.state());
}

/** Whether this former leader hands over. Its fenced Postgres starts late, to leave the processors to its successor. */
function handedOver({ volatile, postgres }: StepContext): boolean {
  const { leaderTransfer } = volatile;
  return (
    leaderTransfer?.kind === "switchover" &&
    leaderTransfer.stage === "electing" &&
    postgres.process === "running" &&
    !postgres.primaryGone
  );
}

/** What a promotion of this node would need: done with the standstill, it costs the promotion no time. */
function ifChosen(
  ctx: StepContext,
): Pick<Extract<PostgresAction, { kind: "revoke" }>, "syncStandbyNames" | "followers"> {
  const nothing = { syncStandbyNames: null, followers: [] };
  const { pending } = ctx.volatile;
  if (pending === null || ctx.config.witness === true) return nothing;
  // A Postgres that is adopted has no ruleset yet, and is promoted under the first one.
  const first = ctx.durable.adopting == null ? [] : [firstRules(ctx.config.initial)];
  const rules = inForce(ctx.postgres.rulesets)?.rulesInForce ?? first;
  if (rules.length === 0) return nothing;
  const compiled = enforcementFor(rules, ctx.self);
  if (!compiled.ok) return nothing;
  // Followers of a founder log in only after its first record.
  const followers = ctx.durable.adopting == null ? followerIdentities(rules, ctx.self) : [];
  return { syncStandbyNames: formatNames(compiled.rule, pending.term), followers };
}

/**
 * Whether this follower dials a leader that is there and does not serve it. Then the WAL that it needs is gone, or its
 * slot, and only a clone helps, although its position is contained in the leader's history.
 */
function refusedByItsLeader(ctx: StepContext): boolean {
  return isDisconnectedFor(ctx, ctx.config.timings.unservedMs);
}

/**
 * Whether this follower has lost its connection while it is behind in replay. PostgreSQL connects again only after that replay,
 * so the interim receiver does.
 */
function waitsForOwnReplay(ctx: StepContext): boolean {
  const { receiver, flushLsn, replayLsn } = ctx.postgres;
  if (receiver?.wasServed !== true || flushLsn === null || replayLsn === null || replayLsn >= flushLsn) return false;
  return isDisconnectedFor(ctx, ctx.config.timings.heartbeatMs);
}

/** Whether this follower has not streamed for so long from a leader that is reachable. */
function isDisconnectedFor(ctx: StepContext, ms: number): boolean {
  const { following } = ctx.volatile;
  const { receiver, streaming } = ctx.postgres;
  if (following === null || receiver === null || receiver.term !== following.term || streaming) return false;
  const leader = lookUp(ctx.volatile.peers, following.leader);
  const there =
    isFresh(ctx.state(), leader) && leader.status.role === "leader" && leader.status.term === following.term;
  return there && hasPassed(ctx, receiver.dialledMs, ms);
}

/**
 * Whether the leader serves this node. It serves all nodes that rules in force name. Observers and removed nodes know it
 * by its calls: what they dial or copy uncalled would only burden it.
 */
function isServed(ctx: StepContext, { calledMs }: Following): boolean {
  return !ctx.volatile.notInCohort || !hasPassed(ctx, calledMs, ctx.config.timings.detectMs);
}

/** From a standstill to streaming: at once if contained in the leader's history, else by a rewind or a clone. */
function join(ctx: StepContext, following: Following): void {
  const { finalPosition } = ctx.postgres;
  if (finalPosition === null || following.ready === null) return;
  const unserved = ctx.postgres.slotLostInTerm === following.term;
  if (
    unserved ||
    isEmptyPosition(finalPosition.position) ||
    !contains(following.ready.history, finalPosition.position)
  ) {
    // A rewind finds the point of divergence by what was replayed.
    if (!unserved && finalPosition.replayLsn !== null) return;
    if (ctx.durable.adopting != null && !contains(following.ready.history, finalPosition.position))
      return keepAdopted(ctx, following.leader);
    // A log that counts as empty may be of another system: it cannot be rewound.
    if (!unserved && !isEmptyPosition(finalPosition.position) && rewindsInstead(ctx, following)) return;
    cloneOrSwap(ctx, following);
    return;
  }
  dial(ctx, following, following.ready.history.ancestors.at(-1)?.end ?? null);
}

/**
 * The leader is being promoted, and stands still where its timeline will begin. If this log ends there or earlier, on the
 * same timeline, it is contained in the history to come. So this node connects already, and the first record finds it
 * streaming. Until then it gets only WAL that the leader was promoted with.
 */
function connectAhead(ctx: StepContext, following: Following): void {
  const { finalPosition } = ctx.postgres;
  const { beginsAt } = following;
  if (finalPosition === null || beginsAt === null || needsInterimReceiver(finalPosition, following)) return;
  const held = finalPosition.position;
  if (isEmptyPosition(held)) return;
  if (held.timeline === beginsAt.timeline && held.lsn <= beginsAt.lsn) dial(ctx, following, beginsAt.lsn);
}

/**
 * Whether a walreceiver could not stream now (docs/development/protocol.md#replay-lag): PostgreSQL starts none before the end of replay, and
 * asks for the rest of a partial record. A leader that still writes this timeline has that rest.
 */
function needsInterimReceiver({ replayLsn, partialRecord, position }: FinalPosition, { term }: Following): boolean {
  return replayLsn !== null || (partialRecord && position.timeline !== term);
}

/** @param begins where the leader's timeline begins. */
function dial(ctx: StepContext, following: Following, begins: Lsn | null): void {
  if (!isServed(ctx, following) || asksInVain(ctx, following)) return;
  const { leader, term } = following;
  const held = ctx.postgres.finalPosition;
  const endsThere = held?.partialRecord === false && held.position.timeline < term && held.position.lsn === begins;
  if (held !== null && needsInterimReceiver(held, following))
    ctx.operate({ kind: "follow", leader, term, begins: null, interimFrom: held.position }, term);
  else ctx.operate({ kind: "follow", leader, term, begins: endsThere ? begins : null }, term);
  ctx.setPostgres({
    finalPosition: null,
    receiver: { leader: following.leader, term: following.term, dialledMs: ctx.nowMs, streamsSinceMs: null },
    streaming: false,
  });
}

/**
 * Whether Postgres would ask this leader for WAL that it does not have, for ever. A start from its last whole record ends
 * that. If it does not, a clone does.
 */
function asksInVain(ctx: StepContext, following: Following): boolean {
  const held = ctx.postgres.finalPosition;
  if (held === null) return false;
  const { ready, term } = following;
  // Before its promotion the leader has no timeline that this node may have taken over.
  const timelines = ready === null ? [] : [term, ...ready.history.ancestors.map(({ timeline }) => timeline)];
  const why = whyNotTimelines(ctx, timelines);
  if (why === null) return false;
  if (!held.afresh) startAfresh(ctx, why);
  else if (ready !== null) {
    ctx.setPostgres({ slotLostInTerm: term });
    cloneOrSwap(ctx, following);
  }
  return true;
}

/**
 * An adopted Postgres that is no part of its leader's is never replaced: no ruleset has ever said that its log counts
 * less than the leader's.
 */
function keepAdopted(ctx: StepContext, leader: NodeId): void {
  const fault = `its data was adopted and is no part of that of ${leader}, so it is left as it is: look which one is right, then move this data directory and its state directory aside, and the node clones`;
  if (ctx.postgres.fault === fault) return;
  ctx.setPostgres({ fault });
  ctx.note("error", "adopted_apart", fault, { leader });
}

function cloneOrSwap(ctx: StepContext, following: Following): void {
  const { postgres } = ctx;
  if (postgres.clone === null || postgres.clone.term !== following.term) {
    if (isCloneDue(ctx, following.term) && isServed(ctx, following)) beginClone(ctx, following);
    return;
  }
  const { ready } = postgres.clone;
  if (ready === null || following.ready === null) return;
  const old = postgres.data !== "present" ? POSITION_EMPTY : (postgres.finalPosition?.position ?? null);
  // A clone replaces the data only at or above the old position, and within the leader's history (docs/development/protocol.md#h7).
  const fits =
    old !== null && comparePositions(ready.position, old) >= 0 && contains(following.ready.history, ready.position);
  if (!fits || ready.systemIdentifier !== following.ready.systemIdentifier) {
    ctx.note(
      "warn",
      "clone_unfit",
      `the clone at ${formatPosition(ready.position)} does not cover ${formatPosition(old ?? POSITION_EMPTY)}: it is thrown away`,
      {},
    );
    ctx.background({ kind: "cancel_clone" });
    ctx.setPostgres({
      clone: null,
      clonesFailed: withFailure(postgres.clonesFailed, { term: following.term, atMs: ctx.nowMs, corruptSource: null }),
      retryAtMs: ctx.nowMs + ctx.config.timings.retryMs,
    });
    return;
  }
  if (postgres.data === "wal_damaged") return swapDamaged(ctx, following);
  // After a crash between the swap and its report, the state file must account for the data that is there.
  if (postgres.data === "absent") ctx.promise({ joining: following.term });
  ctx.operate({ kind: "swap", term: following.term }, following.term);
  ctx.setPostgres({ finalPosition: null });
}

function beginClone(ctx: StepContext, { leader, term }: Following): void {
  const { postgres, nowMs } = ctx;
  const source = cloneSource(ctx, { leader, term });
  const op = ctx.background({ kind: "clone", leader, term, ...(source === leader ? {} : { source }) });
  ctx.setPostgres({ clone: { op, leader, source, term, startedMs: nowMs, percent: 0, ready: null } });
  const [code, why] =
    postgres.data === "absent"
      ? ["no_data", "has no data"]
      : postgres.data === "rewind_incomplete"
        ? ["rewind_incomplete", "a rewind of its data was not finished"]
        : postgres.data === "wal_damaged"
          ? ["wal_damaged", "its WAL is damaged"]
          : postgres.slotLostInTerm === term
            ? ["wal_unavailable", notServedText(postgres.finalPosition)]
            : ["diverged", divergedText(postgres.finalPosition?.position ?? POSITION_EMPTY)];
  const attempt = lastHour(postgres.clonesFailed, nowMs).length + 1;
  const work = { source, attempt, reason: why, ...nothingCopied("waiting") };
  ctx.set({ rejoin: { term, method: "clone", ms: 0, percent: 0, work } });
  ctx.note("info", "cloning", `clones from ${source}: ${why}`, { term: Number(term), leader, code });
}

function notServedText(held: FinalPosition | null): string {
  return held !== null && held.emptyTimelines.length > 0
    ? "its Postgres asks for WAL that its leader does not have, also after a new start"
    : "its leader does not serve it, so the WAL that it needs is gone there";
}

/** Once this follower streams, clients may read from it, and the data that a clone replaced is removed. */
function settle(ctx: StepContext): void {
  const { postgres } = ctx;
  if (postgres.receiver === null || !postgres.streaming) return;
  if (postgres.door === "shut" && ctx.config.witness !== true) {
    ctx.operate({ kind: "set_door", open: true }, postgres.receiver.term);
    return;
  }
  if (postgres.previousDataKept) {
    ctx.background({ kind: "discard_old" });
    ctx.setPostgres({ previousDataKept: false });
  }
}
