/** The decisions of `quorate force-remove --keep`: design/membership.md#opening-the-last-copy */

import { sufficesForAny } from "../../../core/quorum/sufficiency.js";
import { effectiveRulesetsOf } from "../../../core/ruleset/effective_rulesets.js";
import { withSurvivingHome } from "../../../core/ruleset/home.js";
import type { Member, NodeIdentity, Ruleset, RulesetRecord } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import { statusOf } from "../../../core/status/status.js";
import { includesNode } from "../../../core/view/forks.js";
import { listsMember, newestTrustedRulesets } from "../../../core/view/membership.js";
import { isFresh } from "../../../core/view/peers.js";
import { conflictingTimeline, contains, type History } from "../../../core/wal/history.js";
import { parseLsn } from "../../../core/wal/lsn.js";
import { comparePositions, POSITION_EMPTY, type Position, TERM_NONE } from "../../../core/wal/position.js";
import type { LastCopyRequest, NodeReport, Obstacle } from "../schema/last_copy.js";

/** Enough members are reachable, but their election has no candidate with all commits. */
const WITHOUT_CANDIDATE: ReadonlySet<string> = new Set(["needs_catch_up", "commits_missing"]);

/** A leader or a lossless election that this node can reach. A voter counts even while its PostgreSQL starts. */
export function findObstacle(state: State): Obstacle | null {
  const peers = Object.values(state.volatile.peers).flatMap((peer) => (isFresh(state, peer) ? [peer.status] : []));
  const statuses = [statusOf(state), ...peers];
  const led = statuses.find(
    ({ role, streaming, suspects }) => role === "leader" || (streaming && suspects === TERM_NONE),
  );
  if (led !== undefined)
    return {
      code: "not_gone",
      reason: `${led.leader ?? "a leader"} is still running as the leader`,
      next_step:
        "check quorate status; if that leader has lost its quorum, run quorate force-remove with the lost nodes",
    };
  const rules = newestTrustedRulesets(state);
  if (rules === undefined) return null;
  const voters = statuses.filter(({ voter, node, incarnation }) => voter && listsMember([rules], node, incarnation));
  const ids = voters.map(({ node }) => node).sort();
  const isStuck =
    voters.some(({ blocked }) => WITHOUT_CANDIDATE.has(blocked?.code ?? "")) &&
    voters.every(({ postgres }) => postgres !== "cloning");
  if (isStuck || voters.some(({ postgres }) => postgres === "failed") || state.volatile.stopping) return null;
  if (!sufficesForAny(rules.all, new Set(ids))) return null;
  return {
    code: "not_needed",
    reason: `${ids.join(" and ")} can elect a leader without data loss`,
    next_step: "quorate status shows what the election waits for",
  };
}

/**
 * What a configured data node may request although it is not a member. The last copy can be an observer or a removed
 * node, and a member that runs the command is removed by it.
 */
export function admitsNonMember(state: State, caller: string, request: LastCopyRequest["kind"]): boolean {
  const { self, observers } = state.config;
  if (caller === self || request === "inspect" || request === "find_primaries" || request === "progress") return true;
  // An observer streams this WAL anyway. A removed node must not follow a cluster that still works.
  return request === "read" && (observers.includes(caller) || findObstacle(state) === null);
}

export interface WalExtent {
  readonly history: History;
  readonly end: Position;
}

/** By the timeline histories alone. A start by hand continues a timeline, so the bytes must be compared too. */
export function relationOf(own: WalExtent, other: WalExtent): "ahead" | "covered" | "diverged" {
  if (conflictingTimeline(own.history, other.history) !== null) return "diverged";
  if (comparePositions(other.end, own.end) > 0) return contains(other.history, own.end) ? "ahead" : "diverged";
  return contains(own.history, other.end) ? "covered" : "diverged";
}

export function endOf({ wal }: NodeReport): Position {
  return wal === null ? POSITION_EMPTY : { timeline: BigInt(wal.end.timeline), lsn: parseLsn(wal.end.lsn) };
}

/** A standby that was promoted by hand has a higher timeline without newer commits, so the commit times count too. */
export function isBetterCopy(a: NodeReport, b: NodeReport): boolean {
  if (a.is_witness || !a.is_intact || a.wal === null) return false;
  if (!b.is_intact) return true;
  const [timeOfA, timeOfB] = [a.wal.last_commit, b.wal?.last_commit ?? null];
  const isNewer = comparePositions(endOf(a), endOf(b)) > 0;
  return timeOfA === null || timeOfB === null ? isNewer : timeOfA > timeOfB;
}

export function bestCopy(reports: readonly NodeReport[]): NodeReport | undefined {
  const [first, ...others] = reports.filter((each) => !each.is_witness && each.system_identifier !== null);
  return first && others.reduce((best, each) => (isBetterCopy(each, best) ? each : best), first);
}

/** Stands for a member of which no ruleset is left. */
const UNKNOWN_INCARNATION = "unknown";

export interface Survivor {
  readonly member: Member;
  /** From the reachable nodes. */
  readonly knownMembers: readonly NodeIdentity[];
  readonly configured: readonly string[];
}

/**
 * The records that make the survivor the only member, and force-remove all others. None, if an interrupted attempt has
 * written them.
 * @param history that of the promoted directory.
 */
export function removalRecords(
  found: readonly RulesetRecord[],
  { member, knownMembers, configured }: Survivor,
  history: History,
): readonly RulesetRecord[] {
  const rules = effectiveRulesetsOf(found);
  const members = [...(rules?.effectiveRulesets.flatMap((ruleset) => ruleset.members) ?? []), ...knownMembers];
  if (members.length === 0)
    members.push(
      ...configured.filter((id) => id !== member.id).map((id) => ({ id, incarnation: UNKNOWN_INCARNATION })),
    );
  const before = rules?.forceRemovedBy?.forceRemoved ?? [];
  const forceRemoved = [...before];
  for (const { id, incarnation } of members)
    if (!includesNode([member, ...forceRemoved], id, incarnation)) forceRemoved.push({ id, incarnation });
  if (rules !== undefined && forceRemoved.length === before.length) return [];
  // Returning nodes take the start of this timeline for the branch point, so it precedes any promotion by hand.
  const own = rules && history.ancestors.find(({ timeline }) => timeline > rules.newestNumber.term);
  const number = { term: (own ?? history).timeline, subterm: 0 };
  const alone: Ruleset = { policy: "majority", members: [member] };
  const ruleset = rules === undefined ? alone : withSurvivingHome(alone, rules.newest);
  return [
    { number, state: "proposed", ruleset, writtenBy: member.id, ...(forceRemoved.length > 0 && { forceRemoved }) },
  ];
}

/**
 * An idle leader writes a minute after the last WAL record. That is the background writer's list of running
 * transactions, which follows the previous write by up to 25 s, and causes no segment switch.
 */
const IDLE_WRITE_MS = 85_000;
const ARCHIVER_DELAY_MS = 15_000;
const ARCHIVE_TIMEOUT_DEFAULT_MS = 60_000;
/** A real disaster waits no longer, whatever `archive_timeout` is. */
const ARCHIVE_INTERVAL_MAX_MS = 150_000;

/** The longest time between two archived segments of a running cluster. */
export function archiveIntervalMs(settings: Readonly<Record<string, string>>): number {
  const [, text] = Object.entries(settings).find(([name]) => name.toLowerCase() === "archive_timeout") ?? [];
  const [, count, unit] = /^(\d+)\s*(s|min)?$/.exec(text ?? "") ?? [];
  const timeoutMs = text === undefined ? ARCHIVE_TIMEOUT_DEFAULT_MS : Number(count) * (unit === "min" ? 60_000 : 1000);
  if (!(timeoutMs > 0)) return ARCHIVE_INTERVAL_MAX_MS;
  // The checkpointer looks for new WAL once per timeout, counted from the last switch.
  return Math.min(ARCHIVE_INTERVAL_MAX_MS, Math.ceil(IDLE_WRITE_MS / timeoutMs) * timeoutMs + ARCHIVER_DELAY_MS);
}
