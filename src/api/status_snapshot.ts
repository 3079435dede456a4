/** Builds the output of `quorate status`: the cluster state as observed by this node. */

import type { Lsn } from "../core/log/lsn.js";
import { formatLsn, LSN_ZERO, maxLsn } from "../core/log/lsn.js";
import { TERM_NONE } from "../core/log/position.js";
import { lookUp } from "../core/look_up.js";
import { type NodeStatus, UNREPORTED_VERSION } from "../core/messages/nodes.js";
import { lacksRoom } from "../core/messages/postgres_facts.js";
import type { InForce } from "../core/ruleset/in_force.js";
import { inForce } from "../core/ruleset/in_force.js";
import type { NodeId, Ruleset } from "../core/ruleset/ruleset.js";
import { foundersNamed, memberOf, priorityOf, sameRuleset } from "../core/ruleset/ruleset.js";
import { heardMsOf } from "../core/state/clock.js";
import type { State } from "../core/state/state.js";
import { statusOf } from "../core/status/status.js";
import { isExpectedBack, knownLeader } from "../core/view/leaders.js";
import { enoughToGoOn, spareFollowers, survivable } from "../runtime/enough.js";
import { failoverEstimateJson, type ReplayRates, replayJson } from "../runtime/failover_estimate.js";
import { type Seen, seatOf, voteJson } from "../runtime/vote_shown.js";
import type { KnownPlace } from "./status_snapshot_parts.js";
import {
  changeJson,
  findingsJson,
  leaseJson,
  ordersJson,
  phasesJson,
  rejoinJson,
  roomJson,
  settingsJson,
  timelineJson,
  troublesJson,
  uriOf,
} from "./status_snapshot_parts.js";

export interface SnapshotOptions {
  readonly cluster: string;
  readonly places: readonly KnownPlace[];
  readonly superuser: string;
}

export function snapshot(state: State, options: SnapshotOptions, rates: ReplayRates) {
  const places = placesOf(state, options.places);
  const seen = seenNodes(state, places);
  const leader = seenLeader(state, seen);
  const rulesets = (leader ?? statusOf(state)).rulesets;
  const rules = inForce(rulesets);
  const term = leader?.term ?? highest(seen);
  const full = new Set([...seen.keys()].filter((id) => lacksRoom(seen.get(id)?.status)));
  const survives =
    rules === undefined
      ? []
      : survivable(
          rules.rulesInForce,
          copying(rules, seen),
          // While automatic failover is paused, a failed leader is not replaced.
          (id) => state.durable.pause.paused && seen.get(id)?.status?.role === "leader",
          full,
        );
  return {
    schema: "quorate.status/1",
    cluster: options.cluster,
    system_identifier: leader?.systemIdentifier ?? state.durable.systemIdentifier,
    term: rules === undefined && leader === null ? null : Number(term),
    leader: leader?.node ?? null,
    established: leader?.established ?? false,
    paused: state.durable.pause.paused,
    pause: { number: state.durable.pause.number, by: state.durable.pause.by === "" ? null : state.durable.pause.by },
    quorum_lsn: lsnText(leader?.quorumLsn ?? null),
    ruleset: rules === undefined ? null : rulesetJson(rules),
    enforced_by: rules === undefined ? null : "native",
    survives,
    failover_estimate: estimateOf(state, seen, leader, rules, survives, rates),
    enforced: leader?.enforced ?? null,
    change: changeJson(leader),
    orders: ordersJson(state),
    poolers: state.volatile.poolers.map(({ name, problems }) => ({ name, ...(problems && { problems }) })),
    spare: rules === undefined || leader === null ? [] : spareFollowers(rules, leader.node, copying(rules, seen), full),
    nodes: places.map((place) => nodeJson(state, place, seen.get(place.id), leader, rules, rates)),
    timeline: timelineJson(state, leader),
    lease: leaseJson(state),
    blocked: blockedJson(state, seen, leader, rules),
    uri:
      rules === undefined
        ? null
        : uriOf(
            options.superuser,
            placed(rules, places, seen).filter(({ id }) => !isWitness(rules, id)),
          ),
  };
}

export type Snapshot = ReturnType<typeof snapshot>;

/** The configured nodes, plus nodes that joined later and report their own addresses. */
function placesOf(state: State, configured: readonly KnownPlace[]): KnownPlace[] {
  const others = Object.entries(state.volatile.peers).flatMap(([id, { status }]) => {
    if (status === null || configured.some((place) => place.id === id)) return [];
    const { host, postgresPort, labels, dataDir } = status.facts;
    return [{ id, host, postgresPort, labels, dataDir }];
  });
  return [...configured, ...others].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** The addresses for the client URI: all members, each at the address that it reports. */
function placed(rules: InForce, places: readonly KnownPlace[], seen: Map<NodeId, Seen>): KnownPlace[] {
  const members = places.filter(({ id }) => memberOf(rules.newest, id) !== undefined);
  return members.map((place) => {
    const facts = seen.get(place.id)?.status?.facts;
    return facts === undefined ? place : { ...place, host: facts.host, postgresPort: facts.postgresPort };
  });
}

function seenNodes(state: State, places: readonly KnownPlace[]): Map<NodeId, Seen> {
  const all = new Map<NodeId, Seen>();
  const { volatile, config } = state;
  for (const { id } of places) {
    if (id === config.self) {
      all.set(id, { status: statusOf(state), ageMs: 0, reachable: true, lost: null });
      continue;
    }
    const peer = lookUp(volatile.peers, id);
    const ageMs = peer?.status == null ? null : Math.max(0, Math.round(volatile.nowMs - heardMsOf(volatile, peer.id)));
    const reachable = peer?.connected === true && ageMs !== null && ageMs < config.timings.detectMs;
    all.set(id, { status: peer?.status ?? null, ageMs, reachable, lost: peer?.lost ?? null });
  }
  return all;
}

function seenLeader(state: State, seen: Map<NodeId, Seen>): NodeStatus | null {
  const known = knownLeader(state);
  if (known === null) return null;
  const holder = seen.get(known.leader);
  if (holder === undefined || holder.status === null) return null;
  if (!holder.reachable && !isExpectedBack(state, known)) return null;
  return holder.status.role === "leader" && holder.status.term === known.term ? holder.status : null;
}

function highest(seen: Map<NodeId, Seen>): bigint {
  let term = TERM_NONE;
  for (const { status } of seen.values()) if (status !== null && status.promise > term) term = status.promise;
  return term;
}

function rulesetJson(rules: InForce) {
  const { newest, newestNumber, newestDecided, rulesInForce } = rules;
  const also = rulesInForce.filter((ruleset) => !sameRuleset(ruleset, newest)).map(contentJson);
  return {
    number: [Number(newestNumber.term), newestNumber.subterm],
    decided: newestDecided,
    ...contentJson(newest),
    ...(also.length === 0 ? {} : { also }),
  };
}

function contentJson({ policy, cohort }: Ruleset) {
  return {
    policy,
    cohort: cohort.map((m) => m.id),
    members: cohort.map((m) => ({
      id: m.id,
      labels: { ...m.labels },
      lead: m.eligible,
      priority: priorityOf(m),
    })),
  };
}

/** The members that are reachable and can vote. */
function voting(rules: InForce, seen: Map<NodeId, Seen>): NodeId[] {
  const members = rules.newest.cohort.filter((m) => {
    const entry = seen.get(m.id);
    return entry?.reachable === true && entry.status?.voter === true && entry.status.incarnation === m.incarnation;
  });
  return members.map((m) => m.id);
}

/**
 * The voters that receive all writes. Excludes a node that is further behind than a witness retains WAL, because it
 * could not replace the leader.
 */
function copying(rules: InForce, seen: Map<NodeId, Seen>): NodeId[] {
  const members = voting(rules, seen);
  const from = members.map((id) => seen.get(id)?.status?.witness?.from ?? LSN_ZERO).reduce(maxLsn, LSN_ZERO);
  return members.filter((id) => {
    const status = seen.get(id)?.status;
    return status?.role === "leader" || (status?.streaming === true && (status.flushLsn ?? LSN_ZERO) >= from);
  });
}

/** The primary learns a standby's flush LSN before the sidecars exchange it. */
function flushLsnOf(state: State, id: NodeId, status: NodeStatus | null): Lsn | null {
  const sender = lookUp(state.volatile.leading?.senders, id);
  const told = status?.flushLsn ?? null;
  return sender !== undefined && (told === null || sender.flushLsn > told) ? sender.flushLsn : told;
}

/** Null if losing the leader would not lead to a failover. */
function estimateOf(
  state: State,
  seen: Map<NodeId, Seen>,
  leader: NodeStatus | null,
  rules: InForce | undefined,
  survives: readonly (readonly NodeId[])[],
  rates: ReplayRates,
) {
  const established = leader?.established === true;
  if (rules === undefined || (established && !survives.some((lost) => lost.includes(leader.node)))) return null;
  // A leader that is not established yet has already been elected, so it is the only candidate.
  const ids = leader === null || established ? voting(rules, seen) : [leader.node];
  const voters = ids.flatMap((id) => {
    const status = seen.get(id)?.status;
    if (status == null || (established && id === leader.node)) return [];
    const eligible = memberOf(rules.newest, id)?.eligible === true;
    return [{ status, eligible, flushLsn: flushLsnOf(state, id, status) ?? LSN_ZERO }];
  });
  return failoverEstimateJson({ voters, established, detectMs: state.config.timings.detectMs }, rates);
}

function nodeJson(
  state: State,
  place: KnownPlace,
  entry: Seen | undefined,
  leader: NodeStatus | null,
  rules: InForce | undefined,
  rates: ReplayRates,
) {
  const status = entry?.status ?? null;
  const { member, isStranger } = seatOf(place.id, status, rules);
  const sender = lookUp(state.volatile.leading?.senders, place.id);
  const reachable = entry?.reachable ?? false;
  const flushLsn = flushLsnOf(state, place.id, status);
  return {
    id: place.id,
    role: roleOf(reachable ? status : null, rules, member !== undefined && !isStranger),
    reachable,
    // The PostgreSQL state of an unreachable node is unknown.
    postgres: reachable ? (status?.postgres ?? null) : null,
    version: status?.facts.postgresVersion ?? null,
    quorate_version: status === null ? null : (status.facts.quorateVersion ?? UNREPORTED_VERSION),
    host: status?.facts.host ?? place.host,
    port: status?.facts.postgresPort ?? place.postgresPort,
    labels: { ...(status?.facts.labels ?? place.labels) },
    term: status === null ? null : Number(status.term),
    timeline: status === null ? null : Number(status.position.timeline),
    promise: status === null ? null : Number(status.promise),
    flush_lsn: lsnText(flushLsn),
    replay_lsn: lsnText(status?.replayLsn ?? null),
    lag_bytes: lag(leader, flushLsn),
    ...replayJson(reachable ? status : null, rates),
    ack_age_ms: sender === undefined ? null : Math.max(0, Math.round(state.volatile.nowMs - sender.changedMs)),
    seen_age_ms: entry?.ageMs ?? null,
    streaming: status?.streaming ?? false,
    ...voteJson(state, place.id, entry, rules),
    eligible: member?.eligible ?? true,
    member: status === null || rules === undefined ? null : member !== undefined && !isStranger,
    sidecar_pid: status?.facts.sidecarPid ?? null,
    postmaster_pid: reachable ? (status?.facts.postmasterPid ?? null) : null,
    data_dir: status?.facts.dataDir ?? place.dataDir,
    phases: phasesJson(status),
    rejoin: rejoinJson(status),
    ...settingsJson(reachable ? status : null),
    ...troublesJson(reachable ? status : null),
    ...findingsJson(reachable ? status : null),
    ...roomJson(reachable ? status : null),
    // The ruleset identifies a witness even before it has sent a status.
    ...(status?.witness === undefined && member?.witness !== true
      ? {}
      : { wal_from: lsnText(status?.witness?.from ?? null) }),
    founds: status === null ? null : foundersNamed(status.initial),
  };
}

/** Clients cannot connect to a witness. */
function isWitness({ newest }: InForce, id: NodeId): boolean {
  return memberOf(newest, id)?.witness === true;
}

/** A follower whose current incarnation is in no ruleset is an observer and does not count toward the quorum. */
function roleOf(status: NodeStatus | null, rules: InForce | undefined, named: boolean) {
  if (status === null) return "none";
  if (status.role !== "follower") return status.role;
  return rules !== undefined && !named ? "observer" : status.witness === undefined ? "follower" : "witness";
}

function lag(leader: NodeStatus | null, flushLsn: Lsn | null): number | null {
  if (leader?.flushLsn == null || flushLsn === null) return null;
  const behind = leader.flushLsn - flushLsn;
  return behind > 0n ? Number(behind) : 0;
}

function blockedJson(state: State, seen: Map<NodeId, Seen>, leader: NodeStatus | null, rules: InForce | undefined) {
  const own =
    state.volatile.blocked ??
    (leader?.established
      ? null
      : ([...seen.values()].find((s) => s.reachable && s.status?.blocked != null)?.status?.blocked ?? null));
  if (own === null) return null;
  const there = rules === undefined ? [] : leader === null ? voting(rules, seen) : copying(rules, seen);
  return {
    code: own.code,
    reason: own.reason,
    missing: [...own.missing],
    next_step: own.nextStep,
    enough: enoughToGoOn({ blocked: own, rules, leader: leader?.node ?? null, there: new Set(there) }),
  };
}

function lsnText(lsn: Lsn | null): string | null {
  return lsn === null ? null : formatLsn(lsn);
}
