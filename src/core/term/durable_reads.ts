/**
 * Keeps a standby from showing WAL that a later leader may lack, if it forms a quorum with its leader
 * (design/leases.md#reads-on-standbys).
 */

import { lookUp } from "../lookup.js";
import { satisfiedAll } from "../quorum/policy.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { memberOf, type NodeId, type RulesetRecord } from "../ruleset/ruleset.js";
import type { Following } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { hasVote } from "../view/self.js";
import type { Lsn } from "../wal/lsn.js";
import { LSN_ZERO } from "../wal/lsn.js";

/** Whether this node and `leader` satisfy every ruleset in effect according to these records. */
function isQuorumWith(ctx: StepContext, leader: NodeId, records: readonly RulesetRecord[]): boolean {
  const rulesets = effectiveRulesetsOf(records)?.effectiveRulesets;
  if (rulesets === undefined) return false;
  const isMember = rulesets.every((ruleset) => memberOf(ruleset, ctx.self)?.incarnation === ctx.durable.incarnation);
  return isMember && satisfiedAll(rulesets, leader, new Set([leader, ctx.self]));
}

/** The last status of the leader, if it was sent in the term that this node follows. */
function leaderStatus(ctx: StepContext, { leader, term }: Following) {
  const status = lookUp(ctx.volatile.peers, leader)?.status;
  return status?.role === "leader" && status.term === term ? status : null;
}

/**
 * Whether a record of the leader's history that ends at or after `lsn` could still be lost although a quorum has it.
 * That needs a term after the record's that is missing from the history: its leader would win against the record.
 *
 * For example, the leader of term 4 is promoted at 2:0/50. A node with a record of timeline 3 could win term 5 without
 * 2:0/50, until a quorum has a record of timeline 4.
 */
function isContested(ctx: StepContext, following: Following, lsn: Lsn): boolean {
  if (leaderStatus(ctx, following)?.established === true) return false;
  const { ready, beginsAt, term } = following;
  const ancestors = ready?.history.ancestors ?? (beginsAt === null ? [] : [{ ...beginsAt, end: beginsAt.lsn }]);
  return ancestors.some(({ timeline, end }, i) => end >= lsn && term - timeline > BigInt(ancestors.length - i));
}

/** Whether all WAL on this streaming standby is safe once the leader and this node have it. */
export function mayShowOwnWal(ctx: StepContext, following: Following): boolean {
  return !isContested(ctx, following, ctx.postgres.replayLsn ?? LSN_ZERO);
}

/** Closes client access before this node receives contested WAL. Returns whether it started that operation. */
export function closeBeforeContestedWal(ctx: StepContext, following: Following): boolean {
  const { clientAccess, finalPosition, rulesets } = ctx.postgres;
  if (clientAccess === "closed" || finalPosition === null) return false;
  if (!isContested(ctx, following, finalPosition.position.lsn + 1n)) return false;
  if (!isQuorumWith(ctx, following.leader, rulesets)) return false;
  closeClientAccess(ctx, `term ${following.term} has not yet made the WAL of earlier terms durable`);
  return true;
}

/**
 * Closes client access before a catch-up, whose WAL is lost if another candidate is promoted without it. The promotion
 * would close it next. Returns whether it started that operation.
 */
export function closeBeforeCatchUp(ctx: StepContext): boolean {
  const { clientAccess, rulesets } = ctx.postgres;
  if (clientAccess === "closed") return false;
  const members = effectiveRulesetsOf(rulesets)?.newest.members ?? [];
  if (!members.some(({ id }) => id !== ctx.self && isQuorumWith(ctx, id, rulesets))) return false;
  closeClientAccess(ctx, "this node catches up in order to be promoted");
  return true;
}

function closeClientAccess(ctx: StepContext, reason: string): void {
  const { term } = ctx.durable.promise;
  ctx.operate({ kind: "set_client_access", open: false }, term);
  ctx.logEvent("info", "readers_disconnected", `terminating read-only sessions: ${reason}`, { term: Number(term) });
}

/** Updates whether this node reports durable reads. */
export function trackDurableReads(ctx: StepContext): void {
  const durableReads = hasDurableReads(ctx);
  if (durableReads !== ctx.postgres.durableReads) ctx.setPostgres({ durableReads });
}

function hasDurableReads(ctx: StepContext): boolean {
  const { following, leading, postgres } = ctx.volatile;
  if (leading !== null || postgres.clientAccess === "closed" || !hasVote(ctx)) return false;
  // PostgreSQL can replay what the interim receiver has written before it is on disk.
  if (postgres.relay.isInterim) return false;
  // While replication is stopped, as during an election, clients see nothing new.
  if (following === null || postgres.receiver?.term !== following.term) return postgres.durableReads;
  if (!isQuorumWith(ctx, following.leader, postgres.rulesets)) return false;
  // The leader reports a ruleset change before this node has read it from its own table.
  const status = leaderStatus(ctx, following);
  if (status !== null && !isQuorumWith(ctx, following.leader, status.rulesets)) return false;
  return postgres.durableReads || (status?.established === true && postgres.streaming);
}
