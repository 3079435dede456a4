/** Whether a node could take over as leader, and what would be lost: docs/operations/takeover-checks.md */

import { lookUp } from "../lookup.js";
import { isGuardInactive } from "./commit_guard.js";
import type { Problem } from "./postgres_facts.js";
import { STATUS_CODES, type TakeoverCode, type TakeoverEffect } from "./status_codes.js";

export const CORRUPT_PAGES = "corrupt_pages";
/** Concerns the node that its subject names, so it is always published as shared. */
export const CORRUPT_SOURCE = "corrupt_source";

const TAKEOVER_CODE_COUNT = Object.keys(STATUS_CODES.takeover).length;

/** A risk, also in the form of the JSON output. */
interface Coded {
  readonly code: string;
}

/** A code that only a later version sends is not taken for harmless. */
export function effectOf({ code }: Coded): TakeoverEffect {
  return lookUp(STATUS_CODES.takeover, code)?.effect ?? "loss";
}

/** Whether the risk corrupts data or fails statements. */
export function isHarmful(risk: Coded): boolean {
  return effectOf(risk) === "corruption" || effectOf(risk) === "errors";
}

export function needsConsent(risk: Coded): boolean {
  return isHarmful(risk) || effectOf(risk) === "loss";
}

export function unfitHint(node: string): string {
  return `repair ${node} as quorate status advises, or accept the consequence: quorate switchover --to ${node} --allow-unfit`;
}

/** A problem that matters when the node becomes leader. */
export interface TakeoverFinding extends Problem {
  /** What the node lacks, such as a library or a collation version. Comparable between nodes. */
  readonly subject: string;
  /** The hint if all nodes have the finding. With it, the finding then remains a problem instead of a warning. */
  readonly nextIfShared?: string;
  /** No session can open one of the databases. */
  readonly blocksDatabase?: boolean | undefined;
}

/** What the adapter has found on this node alone. */
export interface Assessment {
  readonly findings: readonly TakeoverFinding[];
  /** The collations in use whose version on this host is the recorded one, as subjects. */
  readonly collations: readonly string[];
  /** The subjects of the collations, matching or not, that are known to order no index. */
  readonly unindexed?: readonly string[];
  /** The collations of every database have been checked since the sidecar started. `isComplete` implies this. */
  readonly areCollationsChecked?: boolean;
  /** Every check has run since the sidecar started, and the slots were compared in the current role. */
  readonly isComplete: boolean;
  /** The last term of this node as leader, if it has logical slots or unlogged rows of that term that no standby has. */
  readonly soleSlotsTerm?: number;
}

/**
 * Begins the subject for libc's C.UTF-8, and is followed by the host's sort order. PostgreSQL records no version for
 * this locale, so the leader's order stands for the recorded one.
 */
export const UNVERSIONED_COLLATION = "libc C.UTF-8 ";

export const NOT_ASSESSED: Assessment = Object.freeze({ findings: [], collations: [], isComplete: false });

/** The most findings of one code, and the most collations, in an assessment. */
export const SUBJECTS_MAX = 16;

export interface TakeoverRisk extends Pick<TakeoverFinding, "subject" | "blocksDatabase"> {
  readonly code: TakeoverFinding["code"] | TakeoverCode;
  /** No other member is known to be free of the risk, so the choice of the leader makes no difference. */
  readonly isShared?: boolean | undefined;
  /** The node sorts an index differently from the last leader, so it leads only with an operator's consent. */
  readonly blocksElection?: boolean | undefined;
}

/** A node's assessment after the comparison with the other members. */
export interface Takeover extends Pick<Assessment, "collations" | "isComplete"> {
  readonly risks: readonly TakeoverRisk[];
  /** The node is about to check its collations, and an election that has chosen it waits for the result. */
  readonly awaitsCollationCheck?: boolean | undefined;
}

/** How a node sorts, as subjects. Two nodes differ if one has a subject in each list. */
export interface CollationVersions {
  /** The host has the recorded version. */
  readonly matching: readonly string[];
  readonly mismatched: readonly string[];
}

interface Reported {
  readonly takeover?: Takeover | undefined;
}

/** The risks in which a node differs from some other member. */
export function ownRisks(status: Reported | null | undefined): readonly TakeoverRisk[] {
  return status?.takeover?.risks.filter(({ isShared }) => isShared !== true) ?? [];
}

/** Whether the node votes, but leads only with an operator's consent. */
export function sortsDifferently(status: Reported | null | undefined): boolean {
  return status?.takeover?.risks.some(({ blocksElection }) => blocksElection === true) === true;
}

/** The nodes on which a clone of this node has found corrupt pages, until they report them. */
export function corruptSourcesOf({ takeover }: Reported): readonly string[] {
  return takeover?.risks.filter(({ code }) => code === CORRUPT_SOURCE).map(({ subject }) => subject) ?? [];
}

export function hasCorruptPages({
  takeover,
  problems = [],
}: Reported & { readonly problems?: readonly Problem[] | undefined }): boolean {
  return [...(takeover?.risks ?? []), ...problems].some(({ code }) => code === CORRUPT_PAGES);
}

/** What would be corrupted, fail or be lost with this successor, but is not with the leader. */
export function risksOfSuccessor(successor: Reported | null | undefined, leader: Reported | null | undefined) {
  // Two nodes rarely have the same corrupt pages.
  const isOnLeader = ({ code, subject }: TakeoverRisk) =>
    code !== CORRUPT_PAGES &&
    leader?.takeover?.risks.some((risk) => risk.code === code && risk.subject === subject) === true;
  return ownRisks(successor).filter(
    (risk) => risk.blocksElection === true || (needsConsent(risk) && !isOnLeader(risk)),
  );
}

/** This node's index searches can miss rows, or it cannot open a database, and another member has no such fault. */
export function isUnfitForReads(status: Reported): boolean {
  return ownRisks(status).some((risk) => effectOf(risk) === "corruption" || risk.blocksDatabase === true);
}

/** The node streams, but commits that needed it would wait until it has caught up. */
export function isBehind(status: Reported | null | undefined): boolean {
  return ownRisks(status).some(({ code }) => code === "replication_behind");
}

/** A commit or an election that needed the node would wait, so it counts toward no tolerated failure. */
export function isStuck({ code }: Coded): boolean {
  return code === "replication_behind" || code === "replay_stalled";
}

/** How unfit a node is, for ranking. 0 is best. */
export interface Unfitness {
  /** Each of these outweighs any number of the next: another sort order, corruption, errors, no commit guard. */
  readonly harm: number;
  readonly loss: number;
  /** The node runs an older minor version, or its checks have not finished. */
  readonly doubt: number;
}

const FIT: Unfitness = Object.freeze({ harm: 0, loss: 0, doubt: 0 });

export function unfitnessOf(status: Reported | null | undefined): Unfitness {
  if (status?.takeover === undefined) return FIT;
  const count = (effect: TakeoverEffect) => ownRisks(status).filter((risk) => effectOf(risk) === effect).length;
  // This counts even if it is shared: after a start of all nodes, the others may not have confirmed their guard yet.
  const isUnguarded = status.takeover.risks.some(isGuardInactive);
  const harms = [Number(sortsDifferently(status)), count("corruption"), count("errors"), Number(isUnguarded)];
  return {
    harm: harms.reduce((sum, harm) => sum * TAKEOVER_CODE_COUNT * SUBJECTS_MAX + harm),
    loss: count("loss"),
    doubt: count("none") + (status.takeover.isComplete ? 0 : 2),
  };
}

/** Negative if a promotion of `a` would damage or lose less than one of `b`. */
export function compareDamage(a: Unfitness = FIT, b: Unfitness = FIT): number {
  return a.harm - b.harm || a.loss - b.loss;
}
