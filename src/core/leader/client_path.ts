/**
 * A leader that new clients cannot use switches over to a node that they can use:
 * design/detection.md#client-path-probes
 *
 * Example: n2 and n3 cannot log in to leader n1. n1 can log in to n2, and n2 finds its own files intact, so n2 takes
 * over. If only n3 had failed, the fault might be n3's, and n1 would stay.
 */

import { mayAct, observeFault } from "../automation/backoff.js";
import { lookUp } from "../lookup.js";
import { isHarmful } from "../messages/takeover.js";
import { startAutomaticSwitchover } from "../operations/switchover.js";
import { satisfiedAll } from "../quorum/policy.js";
import { followersOf } from "../ruleset/members.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { hasPassed } from "../state/clock.js";
import type { StepContext } from "../state/step_context.js";
import { type PathFailure, pathFailures } from "../view/client_path.js";
import { ownHealthCheckFailure, reachableSuccessors } from "../view/health_checks.js";
import { isSuspended } from "../view/leadership.js";
import { switchoverRisks } from "../view/takeover.js";
import { stepDownIfReplaceable } from "./progress.js";

interface Diagnosis {
  /** `health_check`: only load balancers are affected. */
  readonly kind: "disk" | "server" | "health_check";
  readonly error: string;
  /** The nodes that do not have the fault. */
  readonly better: readonly NodeId[];
}

export function replaceUnusablePrimary(ctx: StepContext): void {
  const { leading, progress } = ctx.volatile;
  const diagnosis = leading?.stage === "established" && !isSuspended(ctx) ? diagnose(ctx) : null;
  const better = diagnosis?.better ?? [];
  const unusableSinceMs = better.length === 0 ? null : (progress.unusableSinceMs ?? ctx.nowMs);
  if (unusableSinceMs !== progress.unusableSinceMs) ctx.set({ progress: { ...progress, unusableSinceMs } });
  if (leading === null || diagnosis === null) return;
  const fault = "primary_unusable";
  const cause = `new clients cannot use the primary on ${ctx.self}`;
  observeFault(ctx, fault, `${cause}: ${diagnosis.error}`);
  if (unusableSinceMs === null || !mayAct(ctx, fault)) return;
  const { detectMs, stallMs } = ctx.config.timings;
  // Health checks also fail during a partition or a stall, and the followers withdraw those results only afterwards.
  const dueMs = unusableSinceMs + (diagnosis.kind === "health_check" ? stallMs : 0);
  if (diagnosis.kind === "health_check" && !hasPassed(ctx, dueMs)) return;
  // A switchover writes to this node's disk.
  if (diagnosis.kind !== "disk" && startAutomaticSwitchover(ctx, fault, cause, (id) => better.includes(id))) return;
  // A switchover needs a target that streams without lag, which the same fault may prevent.
  if (hasPassed(ctx, dueMs, detectMs))
    stepDownIfReplaceable(ctx, leading, "client_path_failed", cause, { fault, isUnhealthy: true, among: better });
}

function diagnose(ctx: StepContext): Diagnosis | null {
  const failures = pathFailures(ctx.state());
  const own = failures.filter(({ node, isPartial }) => node === ctx.self && isPartial !== true);
  const error = own[0]?.error;
  if (error === undefined) return hiddenPrimary(ctx, failures);
  if (own.some(({ isDiskFault }) => isDiskFault === true))
    return { kind: "disk", error, better: withWorkingDisks(ctx, failures) };
  const better = betterNodes(ctx, failures, new Set(own.map(({ reporter }) => reporter)));
  return (better.length === 0 ? hiddenPrimary(ctx, failures) : null) ?? { kind: "server", error, better };
}

/** Clients that need no load balancer still work, so a successor must not be worse in any other way. */
function hiddenPrimary(ctx: StepContext, failures: readonly PathFailure[]): Diagnosis | null {
  const error = ownHealthCheckFailure(ctx.state());
  if (error === null) return null;
  const isFit = (id: NodeId) => !failures.some(({ node }) => node === id) && !switchoverRisks(ctx, id).some(isHarmful);
  const isBusy = ctx.volatile.leaderTransfer !== null || ctx.volatile.stopping;
  return {
    kind: "health_check",
    error,
    better: isBusy ? [] : reachableSuccessors(ctx.state(), ctx.self).filter(isFit),
  };
}

/**
 * The nodes that could lead without waiting for a disk with the same fault. This node's logins do not count: a hung disk
 * can occupy all threads of its sidecar, and SCRAM needs one.
 */
function withWorkingDisks(ctx: StepContext, failures: readonly PathFailure[]): readonly NodeId[] {
  const { leading, leaderTransfer, stopping, peers } = ctx.volatile;
  if (leading === null || leaderTransfer !== null || stopping) return [];
  const rules = leading.effectiveRulesets;
  const hasPassedFiles = (id: NodeId) => lookUp(peers, id)?.status?.clientPaths?.passed.includes(id) === true;
  const isWitness = (id: NodeId) => lookUp(peers, id)?.status?.witness !== undefined;
  const working = new Set(followersOf(rules, ctx.self).filter((id) => hasPassedFiles(id) || isWitness(id)));
  return [...working].filter(
    (id) => !isWitness(id) && satisfiedAll(rules, id, working) && !failures.some(({ node }) => node === id),
  );
}

/** The nodes that are known to work while this primary is known not to. */
function betterNodes(
  ctx: StepContext,
  failures: readonly PathFailure[],
  reporters: ReadonlySet<NodeId>,
): readonly NodeId[] {
  const { leading, leaderTransfer, stopping, peers } = ctx.volatile;
  const { passed } = ctx.postgres.clientPaths;
  if (leading === null || leaderTransfer !== null || stopping) return [];
  const rules = leading.effectiveRulesets;
  // With two members, every quorum includes this node, which cannot test the network path to itself.
  const isCertain = reporters.has(ctx.self) || followersOf(rules, ctx.self).every((id) => reporters.has(id));
  // A primary that still admits clients is better than one that would corrupt indexes or fail other statements.
  const admitsClients = [...reporters].every((id) => id === ctx.self);
  return passed.filter(
    (id) =>
      !(admitsClients && switchoverRisks(ctx, id).some(isHarmful)) &&
      lookUp(peers, id)?.status?.clientPaths?.passed.includes(id) === true &&
      failures.every(({ node }) => node !== id) &&
      (isCertain || satisfiedAll(rules, id, reporters)),
  );
}
