/** The parts of `quorate status` that are derived from a single node's state. */

import { type Findings, NO_FINDINGS } from "../core/messages/informational.js";
import type { NodeStatus } from "../core/messages/nodes.js";
import type { RejoinWork } from "../core/messages/postgres_facts.js";
import { offersTls } from "../core/messages/replication_tls.js";
import { corruptSourcesOf, effectOf, ownRisks, risksOfSuccessor, sortsDifferently } from "../core/messages/takeover.js";
import type { WorkStatus } from "../core/messages/work.js";
import { followerName } from "../core/quorum/sync_standby_names.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { type SnakeCase, snakeCase } from "../core/snake_case.js";
import type { State } from "../core/state/state.js";
import { ruleDriftProblems } from "../core/status/rule_drift.js";
import { leaseOf } from "../core/term/lease_deadlines.js";
import { activeAdminRequests } from "../core/view/active_requests.js";
import { pathProblems } from "../core/view/client_path.js";
import { areSettingsChecked } from "../core/view/postgres.js";
import { reportsRecovery } from "../core/view/without_sql.js";
import { formatLsn } from "../core/wal/lsn.js";
import { formatHostPort } from "../platform/host_port.js";

const ANCESTORS_MAX = 100;

/** The ruleset change in progress, or null if there is none. */
export function changeJson(leader: NodeStatus | null) {
  if (leader?.change == null) return null;
  const { stage, number, cause, members, waitsFor } = leader.change;
  return {
    stage,
    number: number === null ? null : [Number(number.term), number.subterm],
    cause,
    cohort: [...members],
    waits_for: waitsFor === "" ? null : waitsFor,
  };
}

/** Only the requests that this node received. */
export function adminRequestsJson(state: State) {
  return activeAdminRequests(state).map(({ description, waitsFor, untilMs, tooLate }) => ({
    node: state.config.self,
    order: description,
    waits_for: waitsFor === "" ? null : waitsFor,
    left_ms: untilMs === null ? null : Math.max(0, Math.round(untilMs - state.volatile.nowMs)),
    cancellable: tooLate === null,
  }));
}

export function phasesJson(status: NodeStatus | null) {
  const phases = status?.facts.phases;
  if (phases == null) return null;
  return {
    term: Number(phases.term),
    started_unix_ms: phases.startedUnixMs,
    detect_ms: phases.detectMs,
    recruit_ms: phases.recruitMs,
    promote_ms: phases.promoteMs,
    establish_ms: phases.establishMs,
  };
}

export function rejoinJson(status: NodeStatus | null) {
  const rejoin = status?.facts.rejoin;
  return rejoin == null
    ? null
    : {
        term: Number(rejoin.term),
        method: rejoin.method,
        ms: rejoin.ms,
        percent: rejoin.percent,
        work: workJson(rejoin.work),
      };
}

function workJson(work: RejoinWork | null) {
  if (work === null) return null;
  const { source, origin, attempt, reason, phase, bytes, totalBytes, bytesPerS, leftMs } = work;
  return {
    source,
    origin: origin ?? null,
    attempt,
    reason,
    phase,
    bytes,
    total_bytes: totalBytes,
    bytes_per_s: bytesPerS,
    left_ms: leftMs === null ? null : Math.round(leftMs),
  };
}

/** The fields are null for an unreachable node, and for this node until it has checked its running server. */
export function settingsJson({ config, volatile }: State, status: NodeStatus | null) {
  const isOwnServer = status?.node === config.self && status.postgres === "running" && status.witness === undefined;
  if (status === null || (isOwnServer && !areSettingsChecked(volatile.postgres)))
    return { pending_restart: null, held_settings: null };
  const { pending = [], held = [] } = status.settings ?? {};
  return { pending_restart: pending.map((s) => ({ ...s })), held_settings: held.map((s) => ({ ...s })) };
}

/** The fields are null for an unreachable node. */
export function problemsJson(status: NodeStatus | null, reachable: readonly NodeStatus[], leader: NodeStatus | null) {
  if (status === null) return { troubles: null, data_suspect: null };
  const problems = [
    ...(status.problems ?? []),
    ...pathProblems(status.node, reachable),
    ...ruleDriftProblems(status, reachable, leader?.node ?? null),
  ];
  return {
    troubles: problems.map((problem) => ({ ...problem })),
    data_suspect:
      reachable.flatMap(corruptSourcesOf).includes(status.node) || (status.interlocks.isDataSuspect ?? null),
  };
}

/** The fields are null for an unreachable node. */
export function findingsJson(status: NodeStatus | null) {
  const keys = Object.keys(NO_FINDINGS) as (keyof Findings)[];
  return Object.fromEntries(keys.map((key) => [snakeCase(key), status?.[key] ?? null])) as {
    readonly [K in keyof Findings as SnakeCase<K>]: number | null;
  };
}

/** Null for a witness and an unreachable node. */
export function takeoverJson(status: NodeStatus | null, leader: NodeStatus | null) {
  if (status?.takeover === undefined) return null;
  const isUnfit = risksOfSuccessor(status, status.node === leader?.node ? null : leader).length > 0;
  const risks = ownRisks(status).map((risk) => ({ code: risk.code, subject: risk.subject, effect: effectOf(risk) }));
  const consent = sortsDifferently(status) ? { needs_consent: true as const } : {};
  const checked = risks.some(({ effect }) => effect === "delay") ? "behind" : "ready";
  return { state: isUnfit ? "unfit" : status.takeover.isComplete ? checked : "unchecked", risks, ...consent };
}

/** The core keeps the last observation, since it would clone a node that does not stream. Only the display expires. */
export function isKnownToStream(status: NodeStatus | null): boolean {
  return status?.streaming === true && !status.problems?.some(({ code }) => code === "observation_expired");
}

/** A node in crash recovery already acknowledges commits, but its promotion would have to wait for replay. */
export function readinessJson(status: NodeStatus | null, leader: NodeStatus | null, isEligibleMember: boolean) {
  if (status === null || leader === null) return { acknowledges_commits: false, promotable: false };
  const streams = isKnownToStream(status) && status.term === leader.term;
  const isListed = leader.enforced?.names.includes(`"${followerName(status.node, leader.term)}"`) === true;
  const isReplaying = reportsRecovery(status) || ownRisks(status).some((risk) => effectOf(risk) === "delay");
  return {
    acknowledges_commits: streams && isListed && status.upstream === undefined,
    promotable: streams && isEligibleMember && status.voter && !isReplaying,
  };
}

/** The fields are null if the node is unreachable or has not checked its disks yet. */
export function diskSpaceJson(status: NodeStatus | null) {
  return { free_bytes: status?.room?.freeBytes ?? null, lacks_room: status?.room?.lacking ?? null };
}

/**
 * The leader's timeline, its parent and the switch point, as needed for point-in-time recovery
 * (design/backups.md#wal-archiving-and-restore).
 */
export function timelineJson({ volatile }: State, leader: NodeStatus | null) {
  const history = volatile.leading?.history ?? volatile.following?.ready?.history ?? null;
  if (leader === null || !leader.established || history?.timeline !== leader.term) return null;
  const parent = history.ancestors.at(-1);
  return {
    id: Number(history.timeline),
    parent: parent === undefined ? null : Number(parent.timeline),
    switch_lsn: parent === undefined ? null : formatLsn(parent.end),
    ancestors: history.ancestors
      .slice(-ANCESTORS_MAX)
      .map(({ timeline, end }) => ({ id: Number(timeline), end_lsn: formatLsn(end) })),
  };
}

/** Only the leader has information about its lease. */
export function leaseJson(state: State) {
  const lease = leaseOf(state);
  return lease === null
    ? null
    : { left_ms: lease.leftMs === null ? null : Math.round(lease.leftMs), lacks: [...lease.lacks] };
}

/** https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-MULTIPLE-HOSTS */
export function multiHostUri(superuser: string, nodes: readonly KnownNode[]): string {
  const hosts = nodes.map((p) => formatHostPort(p.host, p.postgresPort)).join(",");
  return `postgresql://${encodeURIComponent(superuser)}@${hosts}/postgres?target_session_attrs=read-write`;
}

/** A node's configured address and labels, shown until the node reports its own. */
export interface KnownNode {
  readonly id: NodeId;
  readonly host: string;
  readonly postgresPort: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly dataDir: string;
}

export function settingsVersionJson(status: NodeStatus | null): { settings_version?: number } {
  return status?.clusterSettings === undefined ? {} : { settings_version: status.clusterSettings.applied };
}

/** A follower's connection is encrypted if the leader's server offers TLS and the follower's sidecar supports it. */
export function replicationTlsJson(status: NodeStatus | null, leader: NodeStatus | null) {
  const isKnown = status !== null && leader !== null && leader.replicationTls !== "unknown";
  return {
    replication_tls: status?.replicationTls ?? null,
    replication_encrypted: isKnown ? status.replicationTls !== undefined && offersTls(leader.replicationTls) : null,
  };
}

export function stepJson(work: WorkStatus | undefined): { work?: { step: string; age_ms: number; stalled: boolean } } {
  return work === undefined ? {} : { work: { step: work.step, age_ms: work.ageMs, stalled: work.stalled } };
}
