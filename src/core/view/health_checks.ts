/** Whether load balancers can find the primary: design/detection.md#health-check-probes */

import type { Problem } from "../messages/postgres_facts.js";
import type { HealthChecks, PathTargets } from "../messages/probes.js";
import { satisfiedAll } from "../quorum/policy.js";
import { followersOf } from "../ruleset/members.js";
import { memberOf, type NodeId } from "../ruleset/ruleset.js";
import { hasPassed, lastContactMsOf } from "../state/clock.js";
import type { State } from "../state/state.js";
import { canElect } from "./electability.js";
import { knownLeader } from "./leaders.js";
import { membersWithStatus, newestTrustedRulesets } from "./membership.js";
import { isFresh } from "./peers.js";

interface Report extends HealthChecks {
  readonly reporter: NodeId;
}

/** The results of this node and of the reachable members, and the last ones of the leader. */
function reportsOn(state: State, leader: NodeId): readonly Report[] {
  const reports: Report[] = [];
  const own = state.volatile.postgres.clientPaths.healthChecks;
  if (own !== undefined) reports.push({ ...own, reporter: state.config.self });
  for (const [reporter, peer] of membersWithStatus(state)) {
    const checks = peer.status.clientPaths?.healthChecks;
    if (checks !== undefined && (reporter === leader || isFresh(state, peer))) reports.push({ ...checks, reporter });
  }
  return reports;
}

/** The leader, if no status has arrived from its sidecar for the failure detection timeout. */
export function silentLeader(state: State): NodeId | undefined {
  const leader = knownLeader(state)?.leader;
  if (leader === undefined || leader === state.config.self) return undefined;
  return hasPassed(state, lastContactMsOf(state.volatile, leader), state.config.timings.detectMs) ? leader : undefined;
}

/**
 * A follower checks the leader. While one of them fails, all members also check the nodes that could replace it. The
 * targets remain during an election, because the results rank the candidates.
 */
export function healthCheckTargets(state: State): PathTargets {
  const leader = knownLeader(state)?.leader;
  if (leader === undefined || state.volatile.notMember) return { nodes: [], failing: null };
  const nodes = leader === state.config.self ? [] : [leader];
  if (!reportsOn(state, leader).some(({ failed }) => failed.includes(leader)))
    return { nodes, failing: null, everySecond: silentLeader(state) };
  const successors = membersWithStatus(state).flatMap(([id, peer]) =>
    id !== leader && isFresh(state, peer) && isEligible(state, id) ? [id] : [],
  );
  return { nodes: [...nodes, ...successors], failing: leader, everySecond: leader };
}

function isEligible(state: State, id: NodeId): boolean {
  const rules = newestTrustedRulesets(state);
  return rules !== undefined && memberOf(rules.newest, id)?.eligible === true;
}

/**
 * The nodes that load balancers can find, if they cannot find the leader. A node cannot test the firewall in front of its
 * own port, so the results of the other members count for it.
 *
 * Example: n2 and n3 fail the check of leader n1, and n1 passes that of n2, so n2 does better. If n1 failed it too, the
 * port might just be closed between two sites.
 */
export function reachableSuccessors(state: State, leader: NodeId): readonly NodeId[] {
  const reports = reportsOn(state, leader);
  const reporters = new Set(reports.flatMap(({ reporter, failed }) => (failed.includes(leader) ? [reporter] : [])));
  const rules = reporters.size === 0 ? undefined : newestTrustedRulesets(state)?.effectiveRulesets;
  if (rules === undefined) return [];
  const isCertain = followersOf(rules, leader).every((id) => reporters.has(id));
  // A follower that reaches no node at all shows no difference between them.
  const compared = reports.filter(({ reporter, passed }) => reporter === leader || passed.length > 0);
  const decisive = leader === state.config.self ? compared.filter(({ reporter }) => reporter === leader) : compared;
  return [...new Set(decisive.flatMap(({ passed }) => passed))].filter(
    (id) =>
      id !== leader &&
      !compared.some(({ failed }) => failed.includes(id)) &&
      (isCertain || satisfiedAll(rules, id, reporters)),
  );
}

/** Whether an election would give load balancers a primary again. */
export function hasReachableSuccessor(state: State, leader: NodeId): boolean {
  if (state.volatile.postgres.clientPaths.healthChecks?.failed.includes(leader) !== true) return false;
  return reachableSuccessors(state, leader).length > 0 && canElect(state);
}

/** The followers that load balancers could not find either, while they could find another. */
export function hiddenFollowers(state: State): readonly NodeId[] {
  const leader = knownLeader(state)?.leader;
  if (leader === undefined || reachableSuccessors(state, leader).length === 0) return [];
  return reportsOn(state, leader).flatMap(({ failed }) => failed.filter((id) => id !== leader));
}

/** Why load balancers cannot find this leader. Null if they can, or if they could find no other node either. */
export function ownHealthCheckFailure(state: State): string | null {
  const { self } = state.config;
  if (state.volatile.leading === null || reachableSuccessors(state, self).length === 0) return null;
  const failures = reportsOn(state, self).filter(({ failed }) => failed.includes(self));
  const reporters = failures.map(({ reporter }) => reporter).join(" and ");
  return `the health check of ${self} fails from ${reporters}: ${failures[0]?.error}`;
}

export function healthCheckProblems(state: State): readonly Problem[] {
  const text = ownHealthCheckFailure(state);
  const next = `open the HTTP port of ${state.config.self} to the other nodes and to load balancers`;
  return text === null ? [] : [{ code: "health_check_failed", text, next }];
}
