/**
 * A standby outlives its sidecar, and may still be streaming when its node returns in another location or as a new
 * incarnation (design/rejoining.md#copied-nodes). The leader disconnects it, and reports its address.
 */

import { withHint } from "../failure.js";
import { lookUp, withEntry } from "../lookup.js";
import type { Problem } from "../messages/postgres_facts.js";
import { satisfiedAll } from "../quorum/policy.js";
import { withLiveIncarnations } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { SlotOwner } from "../ruleset/slot_owner.js";
import { hasPassed } from "../state/clock.js";
import type { Leading, SenderState } from "../state/leading.js";
import type { State } from "../state/state.js";
import { type StepContext, updateLeading } from "../state/step_context.js";
import { isFresh } from "../view/peers.js";
import { isStaleInstance } from "../view/relocation.js";

const REPORT_FOR_MS = 600_000;

/**
 * Whether a new incarnation may take a name under which the previous one still streams. That server's sidecar may only
 * be restarting, or commits may depend on the server.
 */
export function mayDisplace(ctx: StepContext, leading: Leading, id: NodeId): boolean {
  const silentSinceMs = lookUp(ctx.volatile.peers, id)?.predecessor?.lastContactMs ?? ctx.volatile.startedMs;
  const { fencingWatchdogMs, backWithinMs } = ctx.config.timings;
  return (
    hasPassed(ctx, silentSinceMs, Math.max(fencingWatchdogMs, backWithinMs)) && isDispensable(ctx.self, leading, id)
  );
}

function isDispensable(self: NodeId, { senders, effectiveRulesets, liveIncarnations }: Leading, id: NodeId): boolean {
  const others = Object.keys(senders).filter((other) => other !== id);
  return satisfiedAll(withLiveIncarnations(effectiveRulesets, liveIncarnations), self, new Set([self, ...others]));
}

/** Records the server that is connected under this name, before its slot is dropped. Its position no longer counts. */
export function displaceServer(ctx: StepContext, id: NodeId): void {
  const { leading } = ctx.volatile;
  const sender = lookUp(leading?.senders, id);
  if (leading === null || sender === undefined) return;
  const server = describeServer(id, sender);
  const { [id]: _, ...senders } = leading.senders;
  updateLeading(ctx, { senders, displaced: withEntry(leading.displaced, id, { server, sinceMs: ctx.nowMs }) });
  const text = withHint(
    `disconnecting ${server}, because ${id} has started in another location`,
    "stop that server",
    "open",
  );
  ctx.logEvent("warn", "former_server_disconnected", text, { peer: id, address: sender.address ?? null });
}

/** Displaces the connected servers whose nodes have relocated. */
export function displaceRelocated(ctx: StepContext, { serving }: Leading, next: readonly SlotOwner[]): void {
  for (const { id, incarnation, relocation } of next) {
    const before = serving.find((owner) => owner.id === id && owner.incarnation === incarnation);
    // A follower that streams only changes its slot, after an upgrade or downgrade.
    const peer = lookUp(ctx.volatile.peers, id);
    const streams = isFresh(ctx.state(), peer) && peer.status.streaming && !isStaleInstance(ctx, id);
    if (before !== undefined && before.relocation !== relocation && !streams) displaceServer(ctx, id);
  }
}

/** Whether a connection under this name can only be that of the previous incarnation, whose slot still exists. */
export function isPreviousIncarnation({ served, liveIncarnations }: Leading, id: NodeId): boolean {
  return served.some((owner) => owner.id === id && owner.incarnation !== lookUp(liveIncarnations, id));
}

function describeServer(id: NodeId, { address }: SenderState): string {
  return `the former PostgreSQL server of ${id}${address === undefined ? "" : ` at ${address}`}`;
}

export function formerServerProblems(state: State): readonly Problem[] {
  const { leading } = state.volatile;
  if (leading === null) return [];
  const problems: Problem[] = [];
  for (const id in leading.senders) {
    const [peer, sender] = [lookUp(state.volatile.peers, id), lookUp(leading.senders, id)];
    if (sender === undefined || !isFresh(state, peer) || peer.status.streaming) continue;
    const isReplaced = peer.status.incarnation !== lookUp(leading.liveIncarnations, id);
    const { moved, voter, role } = peer.status;
    const sharesSlot = moved !== undefined && moved.hasOwnSlot !== true && !voter && role === "follower";
    if (!isReplaced && !(sharesSlot && hasPassed(state, sender.sinceMs, state.config.timings.detectMs))) continue;
    const text = `${describeServer(id, sender)} is still streaming, so the new ${id} cannot`;
    const next = isDispensable(state.config.self, leading, id)
      ? "stop that server"
      : "commits depend on that server. Start the other standbys, and then stop it";
    problems.push({ code: "former_server", text, next });
  }
  for (const [id, { server, sinceMs }] of Object.entries(leading.displaced)) {
    if (hasPassed(state, sinceMs, REPORT_FOR_MS)) continue;
    const text = `${server} was still streaming when ${id} started in another location. It no longer counts toward the quorum`;
    const next = `stop that server, and disable its service. This warning ends after ${REPORT_FOR_MS / 60_000} minutes`;
    problems.push({ code: "former_server", text, next });
  }
  return problems;
}
