/** Whether the leader's quorum is connected, and which `synchronous_standby_names` it needs. */

import { assert } from "../assert.js";
import { lookUp } from "../lookup.js";
import type { Blocked } from "../messages/nodes.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { satisfiedAll } from "../quorum/policy.js";
import { formatSyncStandbyNames } from "../quorum/sync_standby_names.js";
import { followersOf, withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import type { Lsn } from "../wal/lsn.js";
import { LSN_ZERO } from "../wal/lsn.js";
import { isFresh } from "./peers.js";

/** Whether this node abstains from elections, because it stepped down so that another node can lead. */
export function isAbstaining(ctx: StepContext): boolean {
  return !hasPassed(ctx, ctx.volatile.progress.abstainUntilMs) || yieldsToElection(ctx);
}

/**
 * Whether this node stepped down for lack of progress, and another coordinator has sufficient replies without it. With
 * its unacknowledged WAL it would win that election, and every later one, although its fault may persist.
 */
export function yieldsToElection(ctx: StepContext): boolean {
  const { progress, leading, peers } = ctx.volatile;
  const { promise, promotionStarted } = ctx.durable;
  if (hasPassed(ctx, progress.yieldUntilMs) || leading !== null || promise.term !== promotionStarted) return false;
  const state = ctx.state();
  return Object.values(peers).some(
    (peer) => isFresh(state, peer) && peer.status.electing > promise.term && peer.status.blocked === null,
  );
}

/** Whether this leader rejects clients in order to restart its primary. */
export function isRestartingPrimary({ volatile: { restart, leading } }: Pick<State, "volatile">): boolean {
  return restart?.stage === "restarting" && restart.led === leading?.term;
}

/**
 * Whether this leader has closed client access for a switchover. From then on it does nothing else in this term. The
 * same holds for the duration of a restart of the primary.
 */
export function isSwitchingOver({ volatile }: Pick<State, "volatile">): boolean {
  const { leaderTransfer, leading } = volatile;
  if (isRestartingPrimary({ volatile })) return true;
  return (
    leaderTransfer?.kind === "switchover" && leaderTransfer.stage !== "waiting" && leading?.term === leaderTransfer.term
  );
}

/** Whether this former leader coordinates the election of a target that is still reachable. */
export function isElectingSuccessor(state: State): boolean {
  const { leaderTransfer, leading, peers, nowMs } = state.volatile;
  if (leaderTransfer?.kind !== "switchover" || leaderTransfer.stage !== "electing" || leading !== null) return false;
  return nowMs < leaderTransfer.untilMs && isFresh(state, lookUp(peers, leaderTransfer.to ?? ""));
}

/** Whether this leader has no lease, so that its PostgreSQL processes are stopped. */
export function isSuspended({ volatile }: Pick<State, "volatile">): boolean {
  return volatile.leading?.suspension != null;
}

/**
 * Whether the expiry of this leader's lease suspends PostgreSQL instead of fencing it. A switchover or restart ends the
 * sessions anyway, and may start processes that a suspension would miss.
 */
export function maySuspend(state: Pick<State, "config" | "volatile">): boolean {
  const { config, volatile } = state;
  return config.timings.suspendLimitMs > 0 && volatile.leading?.stage === "established" && !isSwitchingOver(state);
}

/** Whether this node is an established leader whose client access is closed, or is being closed. */
export function rejectsClients(state: Pick<State, "volatile">): boolean {
  const { leading, postgres } = state.volatile;
  return leading?.stage === "established" && (postgres.clientAccess !== "open" || isSwitchingOver(state));
}

/** Whether this leader and its streaming followers satisfy every ruleset in effect. */
export function isQuorumConnected(ctx: StepContext, leading: Leading): boolean {
  return isConnected(ctx, leading, leading.effectiveRulesets);
}

/** Whether this leader and its streaming followers satisfy these rulesets. */
export function isConnected(ctx: StepContext, leading: Leading, rulesets: readonly Ruleset[]): boolean {
  return satisfiedAll(withLiveIncarnations(rulesets, leading.liveIncarnations), ctx.self, connectedTo(ctx, leading));
}

function connectedTo(ctx: StepContext, leading: Leading): ReadonlySet<NodeId> {
  return new Set([ctx.self, ...Object.keys(leading.senders)]);
}

/** The `blocked` status of an established leader without a connected quorum. */
export function waitsForQuorum(ctx: StepContext): Blocked | null {
  const { leading } = ctx.volatile;
  if (leading?.stage !== "established") return null;
  if (leading.awaitsPoll || isQuorumConnected(ctx, leading)) return null;
  const rulesets = withLiveIncarnations(leading.effectiveRulesets, leading.liveIncarnations);
  const connected = connectedTo(ctx, leading);
  const missing = followersOf(rulesets, ctx.self).filter((id) => !connected.has(id));
  return {
    code: "no_quorum",
    reason:
      `commits are blocked: ${ctx.self} is the leader of term ${leading.term}, but too few followers are connected ` +
      "to satisfy the policy",
    missing,
    nextStep: `bring ${missing.join(" or ")} back online: its sidecar must be running and able to reach ${ctx.self}`,
  };
}

/** The `synchronous_standby_names` that the rulesets in effect require. */
export function requiredSyncStandbyNames(
  leading: Pick<Leading, "effectiveRulesets" | "liveIncarnations" | "term" | "counted">,
  self: NodeId,
): string {
  const compiled = enforcementFor(leading.effectiveRulesets, self, leading.liveIncarnations, leading.counted);
  assert(compiled.ok, "the rulesets in effect must be enforceable");
  return formatSyncStandbyNames(compiled.rule, leading.term);
}

/** The quorum LSN to report; null while none is known. */
export function knownQuorumLsn(leading: Leading): Lsn | null {
  return leading.quorumLsn === LSN_ZERO ? null : leading.quorumLsn;
}
