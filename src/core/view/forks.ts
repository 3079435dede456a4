/** Classifies a node's WAL against a forced removal, and describes the result (design/regions.md#forks). */

import type { Divergence, DivergenceKind, Removal } from "../messages/forks.js";
import type { NodeStatus } from "../messages/nodes.js";
import type { Problem } from "../messages/postgres_facts.js";
import { type EffectiveRulesets, effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId, NodeIdentity, RulesetRecord } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { type History, historyOfTimeline } from "../wal/history.js";
import { formatLsn } from "../wal/lsn.js";
import { formatPosition, isEmptyPosition, type Position } from "../wal/position.js";

export const HISTORY_FORKED = "history_forked";
export const COMMITS_DISCARDED = "commits_discarded";

export const FORK_HINT =
  "keep the data, which may be the only copy of these commits. If the forced promotion was a rehearsal on a snapshot, " +
  "readmit nothing, and see docs/operations/disaster-recovery.md. Otherwise run quorate lost-commits to list the " +
  "commits, then quorate readmit";

export function isForkProblem({ code }: { readonly code?: unknown }): boolean {
  return code === HISTORY_FORKED || code === COMMITS_DISCARDED;
}

export function includesNode(nodes: readonly NodeIdentity[], id: NodeId, incarnation: string): boolean {
  return nodes.some((node) => node.id === id && node.incarnation === incarnation);
}

/** Whether these rulesets lack the removal of one of these nodes. They are then obsolete, whatever their numbers. */
export function lacksRemoval(rules: EffectiveRulesets | undefined, removed: readonly NodeIdentity[] = []): boolean {
  const recorded = rules?.forceRemovedBy?.forceRemoved ?? [];
  return removed.some(({ id, incarnation }) => !includesNode(recorded, id, incarnation));
}

const identitiesOf = (members: readonly NodeIdentity[]) => members.map(({ id, incarnation }) => ({ id, incarnation }));

export function removalIn(records: readonly RulesetRecord[], branchPoint: Position | null): Removal | null {
  const proposal = effectiveRulesetsOf(records)?.forceRemovedBy;
  if (proposal?.forceRemoved === undefined) return null;
  const { number, forceRemoved: removed, ruleset } = proposal;
  return { term: number.term, removed, remaining: identitiesOf(ruleset.members), branchPoint };
}

/** The latest forced removal in this history. */
export function removalAlong(records: readonly RulesetRecord[], history: History | null): Removal | null {
  const removal = removalIn(records, null);
  const parent = removal && history && historyOfTimeline(history, removal.term)?.ancestors.at(-1);
  return removal && parent ? { ...removal, branchPoint: { timeline: parent.timeline, lsn: parent.end } } : removal;
}

/** The latest forced removal in this node's WAL, or the one for which this node is being promoted. */
export function ownRemoval({ volatile: { leading, following, postgres } }: State): Removal | null {
  if (leading?.request.forceRemoved === undefined)
    return removalAlong(postgres.rulesets, leading?.history ?? following?.ready?.history ?? null);
  const { term, forceRemoved: removed, ruleset, position } = leading.request;
  return { term, removed, remaining: identitiesOf(ruleset.members), branchPoint: position };
}

type NodeWal = Pick<NodeStatus, "node" | "incarnation" | "position" | "rulesets">;

/**
 * Returns null if the node belongs to the surviving history, or if the evidence is insufficient. A timeline number
 * proves nothing, because both sides may have used it.
 *
 * Example: timeline 5 of the forced promotion begins at 4:0/50. WAL that ends at 4:0/60 is `discarded`. WAL with a
 * ruleset of term 5 that lists no removal is `forked`, even if its timeline 5 begins at 4:0/50 too.
 * @param followedRemoved The node's last term was won on the removed side, as only its state file can show.
 */
export function classifyWal(wal: NodeWal, removal: Removal, followedRemoved = false): DivergenceKind | null {
  const { node, incarnation, position } = wal;
  const { term, removed, remaining, branchPoint } = removal;
  const rules = effectiveRulesetsOf(wal.rulesets);
  if (rules === undefined || isEmptyPosition(position) || !lacksRemoval(rules, removed)) return null;
  // The forced promotion compared their positions, so they have no acknowledged commit that its leader lacks.
  if (includesNode(remaining, node, incarnation)) return null;
  const newest = rules.pending.at(-1) ?? rules.base;
  if (newest.number.term >= term) return "forked";
  const lastShared = branchPoint?.timeline ?? term - 1n;
  if (position.timeline > lastShared) {
    // Otherwise it may be a standby of the surviving side that has not replayed the removal yet.
    const isLedByRemoved = newest.number.term > lastShared && removed.some(({ id }) => id === newest.writtenBy);
    return isLedByRemoved || followedRemoved || includesNode(removed, node, incarnation) ? "forked" : null;
  }
  if (branchPoint === null) return null;
  return position.timeline === lastShared && position.lsn > branchPoint.lsn ? "discarded" : "contained";
}

/** Like `classifyWal`, for a peer. Only the peer itself can report that its side still had a leader. */
export function classifyPeer(status: NodeStatus, removal: Removal): DivergenceKind | null {
  const kind = classifyWal(status, removal);
  if (kind === "forked" || !lacksRemoval(effectiveRulesetsOf(status.rulesets), removal.removed)) return kind;
  const isLeader = status.established && includesNode(removal.removed, status.node, status.incarnation);
  if (isLeader) return "served";
  const reportsFork = !status.voter && status.problems?.some(({ code }) => code === HISTORY_FORKED) === true;
  return reportsFork ? (kind === null ? "forked" : "served") : kind;
}

/** @param who "this node", or the names of other nodes. @param end Where their WAL ends. */
export function divergenceProblem(who: string, end: Position, divergence: Divergence): Problem | null {
  const { kind, term, branchPoint } = divergence;
  if (kind === "contained") return null;
  const past = branchPoint === null ? "" : ` past the branch point ${formatPosition(branchPoint)}`;
  if (kind === "discarded") {
    const text = `the forced promotion in term ${term} discarded the WAL${past} that is on ${who}`;
    return { code: COMMITS_DISCARDED, text: `${text}${describeArchived(end, branchPoint)}`, next: FORK_HINT };
  }
  const cause = kind === "served" ? "kept its leader after" : "elected a leader of its own, apart from";
  const text = `the history has forked (split brain)${past}: the side of ${who} ${cause} the promotion in term ${term}`;
  return { code: HISTORY_FORKED, text: `${text}${describeArchived(end, branchPoint)}`, next: FORK_HINT };
}

/** The sidecar cannot list the archive of an `archive_command`, so the operator needs the range. */
function describeArchived(end: Position, branchPoint: Position | null): string {
  if (isEmptyPosition(end)) return "";
  const first = branchPoint?.timeline ?? end.timeline;
  const timelines = first >= end.timeline ? `timeline ${end.timeline}` : `timelines ${first} to ${end.timeline}`;
  const from = branchPoint === null ? "" : `from LSN ${formatLsn(branchPoint.lsn)} `;
  return `. A WAL archive may hold that side's segments of ${timelines}, ${from}up to LSN ${formatLsn(end.lsn)}`;
}

export function forkProblems({ durable: { divergence }, volatile }: State): readonly Problem[] {
  const own = divergence === undefined ? null : divergenceProblem("this node", volatile.postgres.position, divergence);
  return own === null ? volatile.forkProblems : [own, ...volatile.forkProblems];
}
