/**
 * Decides whether this node sorts an index differently from the last leader, whose order the indexes have:
 * design/elections.md#sort-order
 */

import type { NodeStatus } from "../messages/nodes.js";
import {
  type Assessment,
  type CollationVersions,
  effectOf,
  sortsDifferently,
  type TakeoverFinding,
  type TakeoverRisk,
  UNVERSIONED_COLLATION,
} from "../messages/takeover.js";
import { hasPassed } from "../state/clock.js";
import type { SortOrder } from "../state/durable.js";
import type { StepContext } from "../state/step_context.js";

/** Begins the subjects of the collations that are part of PostgreSQL, and so are the same on every host. */
const BUILTIN = "builtin ";
const CONSENT = "This node still votes, but leads only with an operator's consent";

export type CollationFinding = TakeoverFinding & Pick<TakeoverRisk, "blocksElection">;

/**
 * Stores the result of the comparison, and returns the assessment's findings together with those that follow from it.
 * @param leader the status of the leader that this node follows, if it is reachable.
 */
export function compareSortOrder(
  ctx: StepContext,
  assessment: Assessment,
  leader: NodeStatus | null,
): CollationFinding[] {
  const before = ctx.durable.sortOrder;
  const reference = referenceOf(ctx, assessment, leader);
  const findings = [...assessment.findings, ...unversionedFindings(ctx.self, assessment, reference)];
  const own = versionsOf(assessment.collations, findings);
  const differing = differingSubjects(own, reference).filter((subject) => isIndexed(assessment, subject));
  // A collation that only the leader has checked may be one that differs.
  const isSameKnown = isChecked(assessment) && subjectsOf(reference).every((subject) => isKnown(own, subject));
  const differs = differing.length > 0 || (before?.differs === true && !isSameKnown);
  const now: SortOrder | undefined = subjectsOf(reference).length === 0 ? undefined : { leader: reference, differs };
  if (JSON.stringify(now) !== JSON.stringify(before)) ctx.persist({ sortOrder: now });
  if (now?.differs !== true) return findings;
  const blocking = findings.filter((each) => effectOf(each) === "corruption" && differing.includes(each.subject));
  if (blocking.length === 0) return [...findings, leaderOrderFinding(ctx.self, differing[0] ?? "")];
  return findings.map((each) =>
    blocking.includes(each) ? { ...each, text: `${each.text}. ${CONSENT}`, blocksElection: true } : each,
  );
}

const NONE: CollationVersions = Object.freeze({ matching: [], mismatched: [] });

/** The versions of the established leader, or else the stored ones. */
function referenceOf(ctx: StepContext, assessment: Assessment, leader: NodeStatus | null): CollationVersions {
  const { upgrade } = ctx.config;
  // A major upgrade has checked the collations of all nodes, and reports the indexes that the new binaries invalidate.
  if (typeof upgrade === "object" && ctx.postgres.position.timeline === upgrade.timeline) return NONE;
  const stored = ctx.durable.sortOrder?.leader ?? NONE;
  if (ctx.volatile.leading?.stage === "established")
    return isChecked(assessment) ? versionsOf(assessment.collations, assessment.findings) : stored;
  // A new leader publishes its difference from the previous one for another moment.
  if (leader?.established !== true || leader.takeover?.isComplete !== true || sortsDifferently(leader)) return stored;
  return versionsOf(leader.takeover.collations, leader.takeover.risks);
}

function versionsOf(collations: readonly string[], risks: readonly TakeoverRisk[]): CollationVersions {
  const ofHost = (subjects: readonly string[]) => subjects.filter((subject) => !subject.startsWith(BUILTIN));
  const mismatched = risks.filter((risk) => effectOf(risk) === "corruption").map(({ subject }) => subject);
  return { matching: ofHost(collations), mismatched: ofHost(mismatched) };
}

function subjectsOf({ matching, mismatched }: CollationVersions): string[] {
  return [...matching, ...mismatched];
}

/** A mismatch of both nodes is no difference, so a role cannot block elections with a false recorded version. */
function differingSubjects(own: CollationVersions, leader: CollationVersions): string[] {
  return [
    ...own.mismatched.filter((subject) => leader.matching.includes(subject)),
    ...own.matching.filter((subject) => leader.mismatched.includes(subject)),
  ];
}

function isKnown(own: CollationVersions, subject: string): boolean {
  return subjectsOf(own).includes(subject);
}

function isIndexed({ unindexed = [] }: Assessment, subject: string): boolean {
  return isUnversioned(subject) ? !unindexed.some(isUnversioned) : !unindexed.includes(subject);
}

function isChecked({ isComplete, areCollationsChecked }: Assessment): boolean {
  return isComplete || areCollationsChecked === true;
}

function isUnversioned(subject: string): boolean {
  return subject.startsWith(UNVERSIONED_COLLATION);
}

function unversionedFindings(
  self: string,
  { collations }: Assessment,
  reference: CollationVersions,
): TakeoverFinding[] {
  const [own, leader] = [collations.find(isUnversioned), reference.matching.find(isUnversioned)];
  if (own === undefined || leader === undefined || own === leader) return [];
  const text =
    `collation version mismatch: the leader sorts with ${leader}, but this host with ${own}. Index searches can miss ` +
    "rows, and writes can create duplicate keys";
  const next =
    `use the same operating system on ${self} and the leader. After a leader change between such hosts, rebuild the ` +
    "indexes as docs/operations/takeover-checks.md describes: no finding reminds you, since this locale has no recorded version";
  return [{ code: "collation_mismatch", subject: leader, text, next }];
}

/** For a node that has the recorded version while its leader has not, and for one that has yet to repeat its check. */
function leaderOrderFinding(self: string, subject: string): CollationFinding {
  const text = `collation version mismatch: at its last check, this host sorted text differently from the leader. ${CONSENT}`;
  const next = `give ${self} the operating system of the leader, as docs/operations/takeover-checks.md describes`;
  return { code: "collation_mismatch", subject, text, next, blocksElection: true };
}

/**
 * The host may have changed while the sidecar was down, so an election waits for the first check. If that is impossible
 * or takes too long, the stored result applies.
 */
export function collationCheckWait(ctx: StepContext, assessment: Assessment, sinceMs: number | null) {
  const { process, sql } = ctx.postgres;
  if (ctx.durable.sortOrder === undefined || isChecked(assessment)) return { isAwaited: false, uncheckedSinceMs: null };
  const uncheckedSinceMs = sinceMs ?? (process === "running" && sql === "accepted" ? ctx.nowMs : null);
  const isOverdue = uncheckedSinceMs !== null && hasPassed(ctx, uncheckedSinceMs, ctx.config.timings.bootstrapMs);
  return { isAwaited: !isOverdue && sql !== "blocked", uncheckedSinceMs };
}
