/**
 * Handles a node whose PostgreSQL cannot start because its WAL is damaged (design/rejoining.md#damaged-wal).
 *
 * Its old position is unknown, so no clone can be proven to cover it (design/invariants.md#h7). The node does
 * not vote while its data is `wal_damaged`. It persists that it is a non-voter in the step that starts the swap, until
 * `regainVote`. Before the swap the state file does not change: if an operator restores the WAL, the next start
 * succeeds and the node votes again.
 */

import { lookUp } from "../lookup.js";
import type { WalDamage } from "../messages/postgres_facts.js";
import { satisfiedAll } from "../quorum/policy.js";
import { sufficesForAny } from "../quorum/sufficiency.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { Incarnation, NodeId } from "../ruleset/ruleset.js";
import { STOPPED } from "../state/postgres.js";
import type { Following, State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { recordDiscardedWal } from "../term/discarded_wal.js";
import { keepPositionOnlyVote } from "../term/position_only_vote.js";
import { isFresh } from "../view/peers.js";
import { contains } from "../wal/history.js";
import { isBelow } from "../wal/known_positions.js";
import { isEmptyPosition, POSITION_EMPTY } from "../wal/position.js";

export type Leader = Pick<Following, "leader" | "term">;

/** Called after an operation failed. Each start is diagnosed again, and a failed swap may have replaced the data. */
export function recordWalDamage(ctx: StepContext, failed: string | null, damage: WalDamage | undefined): void {
  if (failed !== "revoke" && failed !== "swap") return;
  if (damage === undefined || !isReplaceable(ctx, damage)) return clearWalDamage(ctx);
  const isRestoredInPlace = damage.restored === true;
  // Unlike repaired WAL, a backup whose recovery is completed by hand still lacks acknowledged WAL.
  if (isRestoredInPlace && !ctx.durable.nonVoter) ctx.persist({ nonVoter: true });
  if (damage.promoted !== undefined) recordForeignPromotion(ctx, damage);
  else if (ctx.postgres.walDamage === null)
    ctx.logEvent(
      "error",
      isRestoredInPlace ? "restored_in_place" : "wal_damaged",
      `WAL is ${isRestoredInPlace ? "missing" : "damaged"}, so this node cannot vote in leader elections: ${damage.detail}`,
      {},
    );
  ctx.setPostgres({
    data: "wal_damaged",
    walDamage: damage,
    ...STOPPED,
    position: POSITION_EMPTY,
    flushLsn: null,
    replayLsn: null,
    postmasterPid: null,
  });
}

/**
 * A promotion replays all WAL of the walreceiver first, so the fork bounds what this node has acknowledged. The interim
 * receiver may have continued beyond it, which is unknown unless this sidecar has observed the server.
 */
function recordForeignPromotion(ctx: StepContext, { detail, promoted }: WalDamage): void {
  const { walDamage, relay, known, position } = ctx.postgres;
  if (walDamage?.promoted !== undefined) return;
  if (promoted?.at != null && !isEmptyPosition(position) && !relay.isInterim && !isBelow(promoted.at, known.flushed))
    keepPositionOnlyVote(ctx, promoted.at);
  if (!ctx.durable.nonVoter) ctx.persist({ nonVoter: true });
  ctx.logEvent("error", "promoted_outside", `${detail}; its data will be set aside and replaced by a clone`, {});
}

export function clearWalDamage(ctx: StepContext): void {
  const { data, walDamage } = ctx.postgres;
  if (walDamage !== null) ctx.setPostgres({ data: data === "wal_damaged" ? "present" : data, walDamage: null });
}

/** Data of another system is never replaced, nor is adopted data before its first ruleset. */
function isReplaceable({ durable, postgres }: StepContext, { systemIdentifier }: WalDamage): boolean {
  const isOwn = durable.hadData && durable.adopting == null && durable.systemIdentifier === systemIdentifier;
  return isOwn && (postgres.data === "present" || postgres.data === "wal_damaged");
}

/** Whether a clone may start or continue. If not, the standby manager tries to start PostgreSQL again. */
export function mayReclone(ctx: StepContext, following: Following): boolean {
  const { clone, walDamage } = ctx.postgres;
  if (following.ready === null || walDamage?.blocker !== null) return false;
  // Commits may be waiting for a witness, whose files are kept and could never be started as a database.
  if (ctx.config.witness === true) return true;
  // The swap requires a clone that covers this position, so no copy of a commit is given up.
  if (walDamage.promoted !== undefined && ctx.durable.rewindsFrom !== undefined) return true;
  return clone?.term === following.term || hasQuorumWithoutSelf(ctx.state(), following);
}

/** Whether the leader is established, and it and the voters that stream from it satisfy every ruleset in effect. */
export function hasQuorumWithoutSelf(state: State, following: Leader): boolean {
  const others = otherVoters(state, following);
  return others !== null && satisfiedAll(others.rules, following.leader, new Set(others.ids));
}

/** Whether those nodes could also elect a leader after the loss of any one of them. */
export function toleratesFailureWithoutSelf(state: State, following: Leader): boolean {
  const others = otherVoters(state, following);
  if (others === null) return false;
  const { rules, ids } = others;
  return ids.every((lost) => sufficesForAny(rules, new Set(ids.filter((id) => id !== lost))));
}

function otherVoters(state: State, { leader, term }: Leader) {
  const { peers } = state.volatile;
  const holders: Record<NodeId, Incarnation> = {};
  for (const [id, peer] of Object.entries(peers)) {
    if (!isFresh(state, peer) || peer.lostPromise || !peer.status.voter || peer.status.term !== term) continue;
    if (id === leader ? peer.status.established : peer.status.streaming) holders[id] = peer.status.incarnation;
  }
  const rules = effectiveRulesetsOf(lookUp(peers, leader)?.status?.rulesets ?? [])?.effectiveRulesets;
  if (rules === undefined || lookUp(holders, leader) === undefined) return null;
  return { rules: withLiveIncarnations(rules, holders), ids: Object.keys(holders) };
}

/**
 * The state file is written before the swap starts, so the node never votes with a clone that may be missing
 * acknowledged WAL.
 */
export function swapDamaged(ctx: StepContext, { term, ready }: Following): void {
  const { rewindsFrom, promotionStarted } = ctx.durable;
  if (rewindsFrom !== undefined && ready !== null && !contains(ready.history, rewindsFrom))
    recordDiscardedWal(ctx, promotionStarted);
  ctx.persist({ nonVoter: true });
  ctx.operate({ kind: "swap", term, keepDamaged: true }, term);
}
