/**
 * The pre-vote (design/elections.md#pre-vote): predicts the replies to a recruitment from statuses, and ranks
 * the coordinators.
 */

import { lookUp } from "../lookup.js";
import type { NodeStatus } from "../messages/nodes.js";
import { isLowOnDiskSpace } from "../messages/postgres_facts.js";
import type { Unfitness } from "../messages/takeover.js";
import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { regionOf } from "../ruleset/regions.js";
import type { NodeId } from "../ruleset/ruleset.js";
import { priorityOf } from "../ruleset/ruleset.js";
import { isUnresponsiveFor } from "../state/clock.js";
import type { NodeReply } from "../state/election.js";
import { memoizeByState } from "../state/memoize.js";
import type { State, Suspicion } from "../state/state.js";
import { isAdopting } from "../view/adoption.js";
import { pathFailures } from "../view/client_path.js";
import { isProbeFailing, reportsFailingProbe } from "../view/health.js";
import { hiddenFollowers } from "../view/health_checks.js";
import { corroborates } from "../view/leaders.js";
import { isMember, mayCoordinate, membersWithStatus, newestTrustedRulesets } from "../view/membership.js";
import { isFresh, reportsVote } from "../view/peers.js";
import { postgresState } from "../view/postgres.js";
import { regionEvidence } from "../view/region_evidence.js";
import { bootstrapText, mayElect, walEvidence } from "../view/self.js";
import { soleSlotsHolder } from "../view/sole_slots.js";
import { needsConsentToLead, unfitnessInElection } from "../view/takeover.js";
import { electionDelayFactor } from "../view/timeout_scaling.js";
import { reportsNoSql, reportsRecovery } from "../view/without_sql.js";
import { TERM_NONE } from "../wal/position.js";
import { isReplayed } from "./decide.js";

/**
 * The probable `Recruit` replies, derived from statuses so that no node is disturbed. If the leader is merely
 * unreachable, a peer counts only if it suspects the leader too: one broken link must not depose a leader.
 */
export function predictReplies(state: State, reason: Suspicion): NodeReply[] {
  const { volatile, durable, config } = state;
  const answers: NodeReply[] = [];
  const { unmanaged, walFrom, finalPosition } = volatile.postgres;
  if (
    volatile.postgres.data === "absent" ||
    volatile.postgres.position.timeline !== TERM_NONE ||
    durable.bootstrapping > TERM_NONE ||
    (unmanaged !== null && isAdopting(state, unmanaged.systemIdentifier))
  ) {
    answers.push({
      id: config.self,
      incarnation: durable.incarnation,
      position: unmanaged?.position ?? volatile.postgres.position,
      rulesets: volatile.postgres.rulesets,
      voter: mayElect(state),
      systemIdentifier: unmanaged?.systemIdentifier ?? durable.systemIdentifier,
      initial: bootstrapText(state),
      unknownNode: false,
      restoreTerm: durable.restoreTerm,
      // A witness first holds one election: only final positions show whether its WAL is stranded.
      ...(config.witness === true && walFrom !== null && finalPosition !== null ? { walFrom } : {}),
      ...regionEvidence(state),
      ...walEvidence(state),
      unfitness: unfitnessInElection(state, config.self),
      needsConsent: needsConsentToLead(state, config.self),
      isStreaming: volatile.postgres.streaming,
      statusReplayLsn: volatile.postgres.replayLsn,
      isEstimate: volatile.postgres.finalPosition === null && durable.rewindsFrom === undefined,
    });
  }
  for (const [id, peer] of Object.entries(volatile.peers)) {
    if (!isFresh(state, peer)) continue;
    const { status } = peer;
    const { unmanaged: peerData } = status;
    // Until an operator adopts it, existing data counts neither as a replica nor as empty.
    if (peerData === undefined ? status.postgres === "starting" : !isAdopting(state, peerData.systemIdentifier))
      continue;
    if (!reason.firstHand && !corroborates(status.suspects, reason)) continue;
    if (hasLaterLeader(status, reason)) continue;
    answers.push({
      id,
      incarnation: status.incarnation,
      position: peerData?.position ?? status.position,
      rulesets: status.rulesets,
      voter: reportsVote(status) && !peer.lostPromise,
      conditionalVote: status.conditionalVote,
      systemIdentifier: peerData?.systemIdentifier ?? status.systemIdentifier,
      initial: status.initial,
      ...(status.witness?.from == null ? {} : { walFrom: status.witness.from }),
      unknownNode: !isMember(state, status),
      restarted: status.restarted,
      removes: status.removes,
      restoreTerm: status.restoreTerm,
      history: status.history,
      committed: status.committed,
      discardedTerm: status.discardedTerm,
      unfitness: unfitnessInElection(state, id),
      needsConsent: needsConsentToLead(state, id),
      isStreaming: status.streaming,
      statusReplayLsn: status.replayLsn,
      isEstimate: status.history === undefined && status.rewindsFrom === undefined,
      statusPromise: status.promise,
      rewindsFrom: peer.lostPromise ? undefined : status.rewindsFrom,
    });
  }
  return answers;
}

/** Whether a peer leads or follows in a later term than the suspected one, and has no suspicion itself. */
function hasLaterLeader({ role, term, suspects }: NodeStatus, reason: Suspicion): boolean {
  return reason.term > TERM_NONE && role !== "none" && term > reason.term && suspects === TERM_NONE;
}

/**
 * The ranking of coordinators, and of candidates with equal positions. Nodes rank first if they pass their health
 * probes, have free disk space and can be followed by all others. Next come readiness, harm to the data, the home
 * region, lost slots, hot standby, priority, the minor version and name. All nodes use the same statuses, so they agree.
 */
export const byRank = memoizeByState((state: State): ((a: NodeId, b: NodeId) => number) => {
  const { config, durable, volatile } = state;
  const local = { systemIdentifier: durable.systemIdentifier, postgres: postgresState(state) };
  const unreached = [
    ...unreachedByMembers(state),
    ...pathFailures(state).map(({ node }) => node),
    ...hiddenFollowers(state),
  ];
  const unreachablePenalty = (id: NodeId) => FAULT_WEIGHT * unreached.filter((other) => other === id).length;
  // This node is worth a wait, so its start and its recovery do not count against it.
  const holder = soleSlotsHolder(state);
  const startScore = (id: NodeId, status: typeof local) => (id === holder ? 2 : readinessOf(status));
  const recovers = volatile.postgres.sql === "recovering" && holder !== config.self;
  const ownHealth = healthScore(isProbeFailing(state) || recovers);
  const withoutSql = new Set(volatile.postgres.sql === "accepted" ? [] : [config.self]);
  // Computed now rather than in the comparator, which may be called after the state has changed.
  const readiness = new Map([
    [
      config.self,
      startScore(config.self, local) + diskSpaceScore(volatile.postgres) + ownHealth - unreachablePenalty(config.self),
    ],
  ]);
  for (const [id, peer] of Object.entries(volatile.peers))
    if (id !== config.self && isFresh(state, peer)) {
      if (reportsNoSql(peer.status)) withoutSql.add(id);
      // A node may notice the end of its recovery only when it is recruited, and its reply precedes its next status.
      const reply = volatile.election.stage === "recruiting" ? lookUp(volatile.election.replies, id) : undefined;
      const isRecovering = id !== holder && reportsRecovery(peer.status) && (reply === undefined || !isReplayed(reply));
      readiness.set(
        id,
        startScore(id, peer.status) +
          diskSpaceScore(peer.status) +
          healthScore(reportsFailingProbe(peer.status) || isRecovering) -
          unreachablePenalty(id),
      );
    }
  const ready = (id: NodeId) => readiness.get(id) ?? 0;
  const newest = effectiveRulesetsOf(volatile.postgres.rulesets)?.newest;
  const rules = newest?.members ?? config.initial.nodes;
  const home = newest === undefined ? config.initial.regions?.home : newest.home;
  const atHome = (id: NodeId) => Number(home !== undefined && regionOf(rules.find((node) => node.id === id)) === home);
  const priority = (id: NodeId) => priorityOf(rules.find((node) => node.id === id) ?? {});
  const unfitness = new Map([...readiness.keys()].map((id) => [id, unfitnessInElection(state, id)]));
  const less = (key: keyof Unfitness, a: NodeId, b: NodeId) =>
    (unfitness.get(a)?.[key] ?? 0) - (unfitness.get(b)?.[key] ?? 0);
  return (a, b) =>
    ready(b) - ready(a) ||
    less("harm", a, b) ||
    atHome(b) - atHome(a) ||
    less("loss", a, b) ||
    Number(withoutSql.has(a)) - Number(withoutSql.has(b)) ||
    priority(b) - priority(a) ||
    less("doubt", a, b) ||
    (a < b ? -1 : a > b ? 1 : 0);
});

/** Outweighs any difference in readiness. */
const FAULT_WEIGHT = 3;

/** A node that is low on disk space may be unable to lead, or even to persist its promise. */
function diskSpaceScore(status: Parameters<typeof isLowOnDiskSpace>[0]): number {
  return isLowOnDiskSpace(status) ? 0 : FAULT_WEIGHT;
}

/** A node whose health probe fails may be unable to serve clients, or to persist its promise. */
function healthScore(isFailing: boolean): number {
  return isFailing ? 0 : FAULT_WEIGHT;
}

/** Lists each node once per member that could not follow it. As leader, such a node might never reach a quorum. */
function unreachedByMembers(state: State): readonly NodeId[] {
  const reported = membersWithStatus(state).flatMap(([, peer]) =>
    isFresh(state, peer) ? (peer.status.unreached ?? []) : [],
  );
  return [...state.volatile.postgres.unreached, ...reported];
}

/**
 * 2: PostgreSQL is running, or the node never had data. 1: the node is cloning, and replies with its old data. 0:
 * PostgreSQL is down.
 */
function readinessOf(status: Pick<NodeStatus, "postgres" | "systemIdentifier">): 0 | 1 | 2 {
  if (status.postgres === "running") return 2;
  if (status.systemIdentifier === null && status.postgres === "stopped") return 2;
  return status.postgres === "cloning" ? 1 : 0;
}

/**
 * Whether a node can reply to `Recruit` without starting PostgreSQL first. A node being adopted is never recruited
 * late.
 */
export function isUp(status: NodeStatus): boolean {
  return readinessOf(status) > 0 || status.unmanaged !== undefined;
}

/**
 * The number of reachable nodes that rank before this one. It waits that many rank delays, so that coordinators do not
 * compete. A node that has missed two statuses does not count. It may have failed together with the leader, and if it
 * left the ranking during the delay, two coordinators could start at the same time.
 */
export function rankOf(state: State): number {
  const ids = [state.config.self];
  const rules = newestTrustedRulesets(state);
  const silentMs = 2 * state.config.timings.heartbeatMs * electionDelayFactor(state);
  for (const [id, peer] of Object.entries(state.volatile.peers)) {
    if (!isFresh(state, peer) || isUnresponsiveFor(state, peer, silentMs)) continue;
    if (reportsVote(peer.status) && mayCoordinate(state, id, peer.status.incarnation, rules)) ids.push(id);
  }
  return ids.sort(byRank(state)).indexOf(state.config.self);
}
