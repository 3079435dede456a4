/** Builds the output of `quorate status`: the cluster state as observed by this node. */

import { lookUp } from "../core/lookup.js";
import { isGuardInactive } from "../core/messages/commit_guard.js";
import type { NodeStatus } from "../core/messages/nodes.js";
import { isLowOnDiskSpace } from "../core/messages/postgres_facts.js";
import { isStuck, ownRisks, risksOfSuccessor } from "../core/messages/takeover.js";
import { strandedWitnesses } from "../core/proposal/catch_up.js";
import { isWitnessIn } from "../core/proposal/decide.js";
import { durableStandbyReads } from "../core/quorum/durable_pairs.js";
import type { EffectiveRulesets } from "../core/ruleset/effective_rulesets.js";
import { effectiveRulesetsOf } from "../core/ruleset/effective_rulesets.js";
import { isAwayFromHome } from "../core/ruleset/home.js";
import type { Member, NodeId, Ruleset } from "../core/ruleset/ruleset.js";
import { memberOf, parseBootstrapNodes, priorityOf, sameRuleset } from "../core/ruleset/ruleset.js";
import { lastContactMsOf } from "../core/state/clock.js";
import type { State } from "../core/state/state.js";
import { statusOf } from "../core/status/status.js";
import { refineBlocked } from "../core/view/blocked.js";
import { isExpectedBack, knownLeader } from "../core/view/leaders.js";
import { fittestOf } from "../core/view/takeover.js";
import type { Lsn } from "../core/wal/lsn.js";
import { formatLsn, LSN_ZERO, maxLsn } from "../core/wal/lsn.js";
import { TERM_NONE } from "../core/wal/position.js";
import type { BackupStatusJson } from "./backup.js";
import { forcedRemovalJson, isOutsideHistory } from "./fork_status.js";
import { homeJson } from "./home_json.js";
import type { HostJson } from "./host.js";
import type { RestoredCopyJson } from "./restore.js";
import type { StandbyCacheJson } from "./standby_cache.js";
import { failoverEstimateJson, type ReplayRates, replayJson } from "./status/failover_estimate.js";
import { nodeSetsToUnblock, spareFollowers, tolerableFailures } from "./status/fault_tolerance.js";
import { unsupervisedJson } from "./status/unsupervised.js";
import { lookUpMembership, type PeerObservation, voteJson } from "./status/voter_status.js";
import type { KnownNode } from "./status_snapshot_parts.js";
import {
  adminRequestsJson,
  changeJson,
  diskSpaceJson,
  findingsJson,
  isKnownToStream,
  leaseJson,
  multiHostUri,
  phasesJson,
  problemsJson,
  readinessJson,
  rejoinJson,
  replicationTlsJson,
  settingsJson,
  settingsVersionJson,
  stepJson,
  takeoverJson,
  timelineJson,
} from "./status_snapshot_parts.js";

export interface SnapshotOptions {
  readonly cluster: string;
  readonly addresses: readonly KnownNode[];
  readonly superuser: string;
  readonly jobs?: readonly RequestJson[];
  /** The last leader, if it has become a standalone primary. */
  readonly uninstalled?: string | undefined;
  readonly backup?: BackupStatusJson | undefined;
  readonly host?: HostJson | undefined;
  readonly standbyCache?: StandbyCacheJson | undefined;
  readonly restoredCopy?: Pick<RestoredCopyJson, "copy" | "preparation"> | undefined;
}

type RequestJson = ReturnType<typeof adminRequestsJson>[number] & { readonly job?: string };

function requestsAndJobs(state: State, { jobs = [] }: SnapshotOptions): RequestJson[] {
  return [...adminRequestsJson(state), ...jobs];
}

export function buildSnapshot(state: State, options: SnapshotOptions, rates: ReplayRates) {
  const addresses = knownNodes(state, options.addresses);
  const observed = observeNodes(state, addresses);
  const leader = observedLeader(state, observed);
  const rulesets = (leader ?? statusOf(state)).rulesets;
  const effective = effectiveRulesetsOf(rulesets);
  const term = leader?.term ?? highestPromise(observed, statusOf(state));
  const lowOnDisk = new Set([...observed.keys()].filter((id) => isLowOnDiskSpace(observed.get(id)?.status)));
  const survives = effective === undefined ? [] : survivedFailures(state, effective, observed, leader, lowOnDisk);
  return {
    schema: "quorate.status/1",
    cluster: options.cluster,
    system_identifier: leader?.systemIdentifier ?? state.durable.systemIdentifier,
    term: effective === undefined && leader === null ? null : Number(term),
    leader: leader?.node ?? null,
    established: leader?.established ?? false,
    ...clientAccessJson(state),
    paused: state.durable.pause.paused,
    pause: { number: state.durable.pause.number, by: state.durable.pause.by === "" ? null : state.durable.pause.by },
    quorum_lsn: lsnText(leader?.quorumLsn ?? null),
    ruleset: effective === undefined ? null : rulesetJson(effective),
    enforced_by: effective === undefined ? null : "native",
    survives,
    failover_estimate: estimateFailover(state, observed, leader, effective, survives, rates),
    enforced: leader?.enforced ?? null,
    change: changeJson(leader),
    orders: requestsAndJobs(state, options),
    poolers: state.volatile.poolers.map(({ name, problems }) => ({ name, ...(problems && { problems }) })),
    spare:
      effective === undefined || leader === null
        ? []
        : spareFollowers(effective, leader.node, streamingVoters(effective, observed), lowOnDisk),
    nodes: addresses.map((address) => nodeJson(state, address, observed, leader, effective, rates)),
    timeline: timelineJson(state, leader),
    ...forcedRemovalJson(leader ?? statusOf(state)),
    restore_term: leader === null ? null : Number(leader.restoreTerm),
    ...backupJson(options),
    ...restoredCopiesJson(state.config.self, options),
    ...standbyCachesJson(options),
    ...(options.host === undefined ? {} : { hosts: [options.host] }),
    lease: leaseJson(state),
    blocked: uninstalledJson(options) ?? blockedJson(state, observed, leader, effective),
    uri:
      effective === undefined
        ? null
        : multiHostUri(
            options.superuser,
            memberAddresses(effective, addresses, observed).filter(({ id }) => !isWitness(effective, id)),
          ),
    ...unsupervisedJson(state),
  };
}

/** Only the leader reports this, because it does not publish each change of its client access. */
function clientAccessJson({ volatile: { leading, postgres } }: State): { readonly rejects_clients?: true } {
  return leading?.stage === "established" && postgres.clientAccess !== "open" ? { rejects_clients: true } : {};
}

function survivedFailures(
  { durable }: State,
  effective: EffectiveRulesets,
  observed: Map<NodeId, PeerObservation>,
  leader: NodeStatus | null,
  lowOnDisk: ReadonlySet<NodeId>,
): NodeId[][] {
  const voters = streamingVoters(effective, observed);
  // The promotion of an unguarded node loses nothing by itself.
  const isUnfit = (id: NodeId) => !risksOfSuccessor(observed.get(id)?.status, leader).every(isGuardInactive);
  // While automatic failover is paused, a failed leader is not replaced.
  const isIrreplaceable = (id: NodeId) => durable.pause.paused && observed.get(id)?.status?.role === "leader";
  const succession = { leader: leader?.node ?? null, unfit: new Set(voters.filter(isUnfit)) };
  return tolerableFailures(effective.effectiveRulesets, voters, isIrreplaceable, lowOnDisk, succession);
}

export type Snapshot = ReturnType<typeof buildSnapshot>;

function restoredCopiesJson(node: string, { restoredCopy }: SnapshotOptions): { restored_copies?: RestoredCopyJson[] } {
  const { copy = null, preparation = null } = restoredCopy ?? {};
  return copy === null && preparation === null ? {} : { restored_copies: [{ node, copy, preparation }] };
}

function standbyCachesJson({ standbyCache }: SnapshotOptions): { standby_caches?: StandbyCacheJson[] } {
  return standbyCache === undefined ? {} : { standby_caches: [standbyCache] };
}

function backupJson({ backup }: SnapshotOptions): { readonly backup?: BackupStatusJson } {
  return backup === undefined ? {} : { backup };
}

/** The configured nodes, plus nodes that joined later and report their own addresses. */
function knownNodes(state: State, configured: readonly KnownNode[]): KnownNode[] {
  const others = Object.entries(state.volatile.peers).flatMap(([id, { status }]) => {
    if (status === null || configured.some((address) => address.id === id)) return [];
    const { host, postgresPort, labels, dataDir } = status.facts;
    return [{ id, host, postgresPort, labels, dataDir }];
  });
  return [...configured, ...others].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** The addresses for the client URI: all members, each at the address that it reports. */
function memberAddresses(
  effective: EffectiveRulesets,
  addresses: readonly KnownNode[],
  observed: Map<NodeId, PeerObservation>,
): KnownNode[] {
  const members = addresses.filter(({ id }) => memberOf(effective.newest, id) !== undefined);
  return members.map((address) => {
    const facts = observed.get(address.id)?.status?.facts;
    return facts === undefined ? address : { ...address, host: facts.host, postgresPort: facts.postgresPort };
  });
}

function observeNodes(state: State, addresses: readonly KnownNode[]): Map<NodeId, PeerObservation> {
  const all = new Map<NodeId, PeerObservation>();
  const { volatile, config } = state;
  for (const { id } of addresses) {
    if (id === config.self) {
      all.set(id, { status: statusOf(state), ageMs: 0, reachable: true, lost: null });
      continue;
    }
    const peer = lookUp(volatile.peers, id);
    const ageMs =
      peer?.status == null ? null : Math.max(0, Math.round(volatile.nowMs - lastContactMsOf(volatile, peer.id)));
    const reachable = peer?.connected === true && ageMs !== null && ageMs < config.timings.detectMs;
    all.set(id, { status: peer?.status ?? null, ageMs, reachable, lost: peer?.lost ?? null });
  }
  return all;
}

function observedLeader(state: State, observed: Map<NodeId, PeerObservation>): NodeStatus | null {
  const known = knownLeader(state);
  if (known === null) return null;
  const holder = observed.get(known.leader);
  if (holder === undefined || holder.status === null) return null;
  if (!holder.reachable && !isExpectedBack(state, known)) return null;
  return holder.status.role === "leader" && holder.status.term === known.term ? holder.status : null;
}

function highestPromise(observed: Map<NodeId, PeerObservation>, own: NodeStatus): bigint {
  let term = TERM_NONE;
  for (const { status } of observed.values())
    if (status !== null && status.promise > term && !isOutsideHistory(status, own)) term = status.promise;
  return term;
}

function rulesetJson(effective: EffectiveRulesets) {
  const { newest, newestNumber, newestDecided, effectiveRulesets } = effective;
  const also = effectiveRulesets.filter((ruleset) => !sameRuleset(ruleset, newest)).map(contentJson);
  return {
    number: [Number(newestNumber.term), newestNumber.subterm],
    decided: newestDecided,
    durable_standby_reads: durableStandbyReads(newest),
    ...contentJson(newest),
    ...(also.length === 0 ? {} : { also }),
  };
}

function contentJson(ruleset: Ruleset) {
  const { policy, members } = ruleset;
  return {
    policy,
    ...homeJson(ruleset),
    cohort: members.map((m) => m.id),
    members: members.map((m) => ({
      id: m.id,
      labels: { ...m.labels },
      lead: m.eligible,
      priority: priorityOf(m),
    })),
  };
}

/** The members that are reachable and can vote. */
function reachableVoters(effective: EffectiveRulesets, observed: Map<NodeId, PeerObservation>): NodeId[] {
  const members = effective.newest.members.filter((m) => {
    const entry = observed.get(m.id);
    return entry?.reachable === true && entry.status?.voter === true && entry.status.incarnation === m.incarnation;
  });
  return members.map((m) => m.id);
}

/**
 * The voters that receive all writes. Excludes a node that has not caught up, or is further behind than a witness
 * retains WAL, because it could not replace the leader.
 */
function streamingVoters(effective: EffectiveRulesets, observed: Map<NodeId, PeerObservation>): NodeId[] {
  const members = reachableVoters(effective, observed);
  const from = members.map((id) => observed.get(id)?.status?.witness?.from ?? LSN_ZERO).reduce(maxLsn, LSN_ZERO);
  return members.filter((id) => {
    const status = observed.get(id)?.status;
    if (status?.role === "leader") return true;
    return (
      status != null &&
      isKnownToStream(status) &&
      !ownRisks(status).some(isStuck) &&
      (status.flushLsn ?? LSN_ZERO) >= from
    );
  });
}

/** The primary learns a standby's flush LSN before the sidecars exchange it. */
function flushLsnOf(state: State, id: NodeId, status: NodeStatus | null): Lsn | null {
  const sender = lookUp(state.volatile.leading?.senders, id);
  const reported = status?.flushLsn ?? null;
  return sender !== undefined && (reported === null || sender.flushLsn > reported) ? sender.flushLsn : reported;
}

/** Null if losing the leader would not lead to a failover. */
function estimateFailover(
  state: State,
  observed: Map<NodeId, PeerObservation>,
  leader: NodeStatus | null,
  effective: EffectiveRulesets | undefined,
  survives: readonly (readonly NodeId[])[],
  rates: ReplayRates,
) {
  const established = leader?.established === true;
  if (effective === undefined || (established && !survives.some((lost) => lost.includes(leader.node)))) return null;
  if (leader === null && blockedJson(state, observed, leader, effective)?.code === "needs_catch_up") return null;
  // A leader that is not established yet has already been elected, so it is the only candidate.
  const ids = leader === null || established ? reachableVoters(effective, observed) : [leader.node];
  const fittest = fittestOf(
    state,
    ids.filter((id) => memberOf(effective.newest, id)?.eligible === true && !(established && id === leader.node)),
  );
  const voters = ids.flatMap((id) => {
    const status = observed.get(id)?.status;
    if (status == null || (established && id === leader.node)) return [];
    const eligible = memberOf(effective.newest, id)?.eligible === true && fittest.includes(id);
    const isAway = isAwayFromHome(effective.newest, id);
    return [{ status, eligible, isAway, flushLsn: flushLsnOf(state, id, status) ?? LSN_ZERO }];
  });
  const staysHome = voters.some(({ eligible, isAway }) => eligible && !isAway);
  const preferred = voters.map((voter) => (staysHome && voter.isAway ? { ...voter, eligible: false } : voter));
  return failoverEstimateJson({ voters: preferred, established, detectMs: state.config.timings.detectMs }, rates);
}

function nodeJson(
  state: State,
  address: KnownNode,
  observed: ReadonlyMap<string, PeerObservation>,
  leader: NodeStatus | null,
  effective: EffectiveRulesets | undefined,
  rates: ReplayRates,
) {
  const entry = observed.get(address.id);
  const status = entry?.status ?? null;
  const { member, isOtherIncarnation } = lookUpMembership(address.id, status, effective);
  const sender = lookUp(state.volatile.leading?.senders, address.id);
  const reachable = entry?.reachable ?? false;
  const flushLsn = flushLsnOf(state, address.id, status);
  return {
    id: address.id,
    role: roleOf(reachable ? status : null, effective, member !== undefined && !isOtherIncarnation),
    reachable,
    // The PostgreSQL state of an unreachable node is unknown.
    postgres: reachable ? (status?.postgres ?? null) : null,
    version: status?.facts.postgresVersion ?? null,
    quorate_version:
      lookUp(state.volatile.peers, address.id)?.unsupportedVersion ?? status?.facts.quorateVersion ?? null,
    ...(status?.facts.commitGuard === undefined ? {} : { commit_guard: reachable && status.facts.commitGuard }),
    host: status?.facts.host ?? address.host,
    port: status?.facts.postgresPort ?? address.postgresPort,
    labels: { ...reportedZone(state, member), ...(status?.facts.labels ?? address.labels) },
    term: status === null ? null : Number(status.term),
    timeline: status === null ? null : Number(status.position.timeline),
    promise: status === null ? null : Number(status.promise),
    flush_lsn: lsnText(flushLsn),
    replay_lsn: lsnText(status?.replayLsn ?? null),
    lag_bytes: isOutsideHistory(status, leader) ? null : lag(leader, flushLsn),
    ...replayJson(reachable ? status : null, rates),
    ack_age_ms: sender === undefined ? null : Math.max(0, Math.round(state.volatile.nowMs - sender.changedMs)),
    seen_age_ms: entry?.ageMs ?? null,
    streaming: isKnownToStream(status),
    upstream: reachable && status?.streaming === true ? (status.upstream ?? status.leader) : null,
    ...stepJson(reachable ? status?.work : undefined),
    durable_reads: reachable && status?.durableReads === true,
    ...replicationTlsJson(reachable ? status : null, leader),
    ...voteJson(state, address.id, entry, effective),
    eligible: member?.eligible ?? true,
    member: status === null || effective === undefined ? null : member !== undefined && !isOtherIncarnation,
    sidecar_pid: status?.facts.sidecarPid ?? null,
    postmaster_pid: reachable ? (status?.facts.postmasterPid ?? null) : null,
    data_dir: status?.facts.dataDir ?? address.dataDir,
    phases: phasesJson(status),
    rejoin: rejoinJson(status),
    ...settingsJson(state, reachable ? status : null),
    ...settingsVersionJson(status),
    ...problemsJson(reachable ? status : null, reachableStatuses(observed), leader),
    ...findingsJson(reachable ? status : null),
    takeover: takeoverJson(reachable ? status : null, leader),
    ...readinessJson(reachable ? status : null, leader, member?.eligible === true && !isOtherIncarnation),
    ...diskSpaceJson(reachable ? status : null),
    // The ruleset identifies a witness even before it has sent a status.
    ...(status?.witness === undefined && member?.witness !== true
      ? {}
      : { wal_from: lsnText(status?.witness?.from ?? null) }),
    founds: status === null ? null : parseBootstrapNodes(status.initial),
  };
}

function reachableStatuses(observed: ReadonlyMap<string, PeerObservation>): readonly NodeStatus[] {
  return [...observed.values()].flatMap(({ reachable, status }) => (reachable && status !== null ? [status] : []));
}

/** With `automatic.zone`, a node's zone is in the ruleset but not in its configuration. */
function reportedZone({ config }: State, member: Member | undefined): Record<string, string> {
  const zone = config.automatic?.zone === true ? lookUp(member?.labels, "zone") : undefined;
  return zone === undefined ? {} : { zone };
}

/** Clients cannot connect to a witness. */
function isWitness({ newest }: EffectiveRulesets, id: NodeId): boolean {
  return memberOf(newest, id)?.witness === true;
}

/** A follower whose current incarnation is in no ruleset is an observer and does not count toward the quorum. */
function roleOf(status: NodeStatus | null, effective: EffectiveRulesets | undefined, isMember: boolean) {
  if (status === null) return "none";
  if (status.role !== "follower") return status.role;
  return effective !== undefined && !isMember ? "observer" : status.witness === undefined ? "follower" : "witness";
}

function lag(leader: NodeStatus | null, flushLsn: Lsn | null): number | null {
  if (leader?.flushLsn == null || flushLsn === null) return null;
  const behind = leader.flushLsn - flushLsn;
  return behind > 0n ? Number(behind) : 0;
}

function strandedAmong(effective: EffectiveRulesets, observed: Map<NodeId, PeerObservation>): NodeId[] {
  const voters = reachableVoters(effective, observed).flatMap((id) => {
    const status = observed.get(id)?.status;
    if (status == null) return [];
    return [{ ...status, id, ...(status.witness?.from == null ? {} : { walFrom: status.witness.from }) }];
  });
  return strandedWitnesses(voters, isWitnessIn(effective));
}

function uninstalledJson({ uninstalled: node }: SnapshotOptions): ReturnType<typeof blockedJson> {
  if (node === undefined) return null;
  return {
    code: "uninstalled",
    reason: `quorate uninstall has converted ${node} to a standalone primary, so an election would create a second primary`,
    missing: [],
    next_step:
      "stop the remaining sidecars, and run quorate uninstall --standby on each data node. To continue without " +
      `${node} and lose its later commits, stop its PostgreSQL server permanently and run quorate resume --force`,
    enough: [],
  };
}

function blockedJson(
  state: State,
  observed: Map<NodeId, PeerObservation>,
  leader: NodeStatus | null,
  effective: EffectiveRulesets | undefined,
) {
  const reported =
    state.volatile.blocked ??
    (leader?.established
      ? null
      : ([...observed.values()].find((s) => s.reachable && s.status?.blocked != null)?.status?.blocked ?? null));
  if (reported === null) return null;
  // A failed election reports only which replies were missing, although those nodes may be running.
  const blocked = leader === null ? refineBlocked(state, reported) : reported;
  const there =
    effective === undefined
      ? []
      : leader === null
        ? reachableVoters(effective, observed)
        : streamingVoters(effective, observed);
  const stranded = effective === undefined ? [] : strandedAmong(effective, observed);
  return {
    ...(stranded.length === 0 ? {} : { stranded }),
    code: blocked.code,
    reason: blocked.reason,
    missing: [...blocked.missing],
    next_step: blocked.nextStep,
    enough: nodeSetsToUnblock({
      blocked,
      rulesets: effective,
      leader: leader?.node ?? null,
      available: new Set(there),
    }),
  };
}

function lsnText(lsn: Lsn | null): string | null {
  return lsn === null ? null : formatLsn(lsn);
}
