/**
 * Compares this node's assessment with the other members: docs/operations/takeover-checks.md. The result restricts
 * and ranks the candidates of an election, but starts no action.
 */

import { LAG_CAUGHT_UP_BYTES } from "../limits.js";
import { lookUp } from "../lookup.js";
import { GUARD_INACTIVE, isGuardInactive } from "../messages/commit_guard.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import { isProblemCode } from "../messages/status_codes.js";
import {
  type Assessment,
  CORRUPT_PAGES,
  CORRUPT_SOURCE,
  effectOf,
  isHarmful,
  type Takeover,
  type TakeoverFinding,
} from "../messages/takeover.js";
import { hasPassed } from "../state/clock.js";
import type { StepContext } from "../state/step_context.js";
import { INITIAL_TAKEOVER, type WalTarget } from "../state/takeover.js";
import { membersWithStatus } from "../view/membership.js";
import { isFresh } from "../view/peers.js";
import { type CollationFinding, collationCheckWait, compareSortOrder } from "./sort_order.js";

/** A standby is behind if it lacks WAL that the leader had this long ago. */
const BEHIND_MS_MIN = 10_000;

export function onAssessed(ctx: StepContext, assessment: Assessment): void {
  ctx.setPostgres({ takeover: { ...(ctx.postgres.takeover ?? INITIAL_TAKEOVER), assessment } });
  compareTakeover(ctx);
}

export function onGuardTested(ctx: StepContext, isUsable: boolean): void {
  const guardModule = isUsable ? "usable" : "unusable";
  if (guardModule !== ctx.postgres.guardModule) ctx.setPostgres({ guardModule });
  compareTakeover(ctx);
}

/** Called after each poll or report of the server, and for each status of a peer. */
export function compareTakeover(ctx: StepContext): void {
  const before = ctx.postgres.takeover;
  if (before === null) return;
  const leader = followedLeader(ctx);
  const walTarget = nextWalTarget(ctx, before.walTarget, leader);
  const leaderVersion = ctx.volatile.leading !== null ? null : (leader?.facts.postgresVersion ?? before.leaderVersion);
  const { collations, isComplete } = before.assessment;
  const compared = compareSortOrder(ctx, before.assessment, leader);
  const { isAwaited, uncheckedSinceMs } = collationCheckWait(ctx, before.assessment, before.uncheckedSinceMs);
  const findings = [...compared, ...guardFindings(ctx), ...lagFindings(walTarget)].map((finding: CollationFinding) => ({
    ...finding,
    isShared: finding.blocksElection !== true && isSharedFinding(ctx, finding),
  }));
  const risks = [
    ...findings.map(({ code, subject, isShared, blocksDatabase, blocksElection }) => ({
      code,
      subject,
      ...(isShared ? { isShared } : {}),
      ...(blocksDatabase ? { blocksDatabase } : {}),
      ...(blocksElection ? { blocksElection } : {}),
    })),
    ...(isOlder(ctx.postgres.settings?.version, leaderVersion)
      ? [{ code: "older_minor_version" as const, subject: "" }]
      : []),
  ];
  const published = reuseIfEqual(before.published, {
    risks,
    collations,
    isComplete,
    ...(isAwaited ? { awaitsCollationCheck: true } : {}),
  });
  const problems = reuseIfEqual(before.problems, findings.map(problemOf));
  const isSame =
    walTarget === before.walTarget &&
    leaderVersion === before.leaderVersion &&
    uncheckedSinceMs === before.uncheckedSinceMs;
  if (isSame && published === before.published && problems === before.problems) return;
  ctx.setPostgres({
    takeover: { assessment: before.assessment, walTarget, leaderVersion, uncheckedSinceMs, published, problems },
  });
}

function reuseIfEqual<T>(before: T, now: T): T {
  return JSON.stringify(before) === JSON.stringify(now) ? before : now;
}

function followedLeader(ctx: StepContext): NodeStatus | null {
  const { following, peers } = ctx.volatile;
  const peer = following === null ? undefined : lookUp(peers, following.leader);
  const isLeading = isFresh(ctx.state(), peer) && peer.status.role === "leader" && peer.status.term === following?.term;
  return isLeading ? peer.status : null;
}

function isSharedFinding(ctx: StepContext, finding: TakeoverFinding): boolean {
  if (finding.code === CORRUPT_SOURCE) return true;
  if (isGuardInactive(finding))
    return !membersWithStatus(ctx.state()).some(([, { status }]) => status.facts.commitGuard === true);
  return isHarmful(finding) && !otherAssessments(ctx).some((other) => isFreeOf(other, finding));
}

/** Without a usable module, a server that has not been inspected yet is taken for unguarded. */
function guardFindings({ postgres: { settings, guardModule, data } }: StepContext): TakeoverFinding[] {
  if (data !== "present" || (settings?.commitGuard ?? guardModule !== "unusable")) return [];
  const text = "PostgreSQL runs without the commit guard, so a commit that is cancelled on this node can be lost";
  const restart = "run quorate restart --all --pending";
  const next = guardModule === "unusable" ? `make the module usable as this node advises, then ${restart}` : restart;
  return [{ code: GUARD_INACTIVE, subject: "", text, next }];
}

/** A node that is down counts with its last status, so that a failure of the only fit node hides no risk. */
function otherAssessments(ctx: StepContext): Takeover[] {
  return membersWithStatus(ctx.state()).flatMap(([, { status }]) => status?.takeover ?? []);
}

/**
 * A collation mismatch takes a standby out of the read checks, so it needs positive evidence. Otherwise the node that
 * is first to find a mismatch of all nodes would fail them.
 */
function isFreeOf({ risks, collations, isComplete }: Takeover, finding: TakeoverFinding): boolean {
  if (effectOf(finding) === "corruption") return collations.includes(finding.subject);
  // Stored evidence is published from the start, and an unchecked node is a better leader than a corrupt one.
  const isKnown = isComplete || finding.code === CORRUPT_PAGES;
  return isKnown && !risks.some(({ code, subject }) => code === finding.code && subject === finding.subject);
}

/** A fault of all nodes is a warning, because no failover would make it worse. */
function problemOf({
  code,
  text,
  next,
  nextIfShared,
  isShared,
}: TakeoverFinding & { readonly isShared: boolean }): Problem {
  if (!isShared || code === CORRUPT_SOURCE) return { code, text, next };
  if (nextIfShared !== undefined) return { code, text, next: nextIfShared };
  const shared = `${code}_shared`;
  return { code: isProblemCode(shared) ? shared : code, text, next };
}

/** A receiver that has just connected is behind until it has reached the position that the leader had then. */
function nextWalTarget(ctx: StepContext, target: WalTarget | null, leader: NodeStatus | null): WalTarget | null {
  const { streaming, flushLsn } = ctx.postgres;
  const lsn = leader?.flushLsn ?? null;
  if (!streaming || flushLsn === null || lsn === null) return null;
  const isFar = lsn - flushLsn > LAG_CAUGHT_UP_BYTES;
  if (target === null) return { lsn, sinceMs: ctx.nowMs, isBehind: isFar };
  const isLate = hasPassed(ctx, target.sinceMs, Math.max(BEHIND_MS_MIN, 2 * ctx.config.timings.detectMs));
  if (flushLsn < target.lsn) return isLate && !target.isBehind ? { ...target, isBehind: true } : target;
  // An idle node keeps its state object, which the cached status depends on.
  if (lsn === target.lsn && !target.isBehind) return target;
  return { lsn, sinceMs: ctx.nowMs, isBehind: target.isBehind && isLate && isFar };
}

function lagFindings(target: WalTarget | null): TakeoverFinding[] {
  if (target?.isBehind !== true) return [];
  const text = "this standby has not caught up with the primary, so commits that need it would wait";
  const next =
    "stop no other node until it has caught up. If its replication lag does not decrease, check its disk and the network";
  return [{ code: "replication_behind", subject: "", text, next }];
}

/** Compares versions such as 15.9 and 15.10. */
function isOlder(own: string | undefined, leader: string | null): boolean {
  const minor = (version: string | null | undefined) => Number(version?.split(".")[1]);
  return minor(own) < minor(leader);
}
