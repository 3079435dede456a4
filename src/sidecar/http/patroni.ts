/**
 * Response bodies of `/patroni`, `/cluster`, `/config` and `/history`, in the format of Patroni's REST API so that
 * existing tools can read them. Additional fields are under the key `quorate`.
 * https://patroni.readthedocs.io/en/latest/rest_api.html
 */

import { redactSetting } from "../../config/redaction.js";
import type { NodeStatus } from "../../core/messages/nodes.js";
import type { PendingSetting } from "../../core/messages/postgres_facts.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import type { Leadership } from "../../core/status/leaderships.js";
import type { Ancestor, History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { parseLsn } from "../../core/wal/lsn.js";
import type { Snapshot } from "../../json_output/status_snapshot.js";
import { isQuorumStandby, servesReads, servesWrites } from "./health.js";
import type { LocalNodeView, View } from "./view.js";

/**
 * The Patroni version whose REST API is emulated. Monitoring tools use `patroni.version` to interpret other fields: a
 * healthy replica is `running` before 3.0.4 and `streaming` since.
 */
export const PATRONI_VERSION = "4.1.4";

export interface PatroniOptions {
  readonly self: NodeId;
  readonly cluster: string;
  /** The version of Quorate. */
  readonly version: string;
  /** Start time of the local server, or null if unknown. Must not block, because health checks call it. */
  readonly startedUnixSeconds: () => number | null;
  /** The URL of a node's HTTP endpoint, or null if it has none. */
  readonly apiUrlOf: (id: NodeId) => string | null;
  /** The part of this node's `postgres.settings` that unauthenticated clients may read. */
  readonly publicSettings: () => Readonly<Record<string, string>>;
}

/** The start of a term, from the table `quorate.leadership_history`. */
export type TermStart = Pick<Leadership, "term" | "leader" | "cause" | "at">;

type Row = Snapshot["nodes"][number];

const STATES = {
  running: "running",
  starting: "starting",
  stopped: "stopped",
  cloning: "creating replica",
  rewinding: "running pg_rewind",
  failed: "start failed",
} as const satisfies Record<NodeStatus["postgres"], string>;

/** The body of `/patroni` and of every GET health check. */
export function memberBody(view: View, { cluster, version, startedUnixSeconds }: PatroniOptions) {
  const { local } = view;
  const { status } = local;
  const snapshot = view.cluster();
  const started = startedUnixSeconds();
  const isRunning = local.alive && status.witness === undefined;
  return {
    state: isRunning ? "running" : status.postgres === "running" ? "unknown" : STATES[status.postgres],
    ...(started === null ? {} : { postmaster_start_time: formatPatroniTime(started) }),
    role: servesWrites(local) ? "primary" : local.standby ? "replica" : "uninitialized",
    server_version: versionNumber(status.facts.postgresVersion),
    xlog: xlogOf(local),
    timeline: Number(status.position.timeline),
    ...(status.streaming ? { replication_state: "streaming" } : {}),
    // Patroni omits these two keys when false, and clients test only for their presence.
    ...(local.standby && isQuorumStandby(view) ? { quorum_standby: true } : {}),
    ...(snapshot.paused ? { pause: true } : {}),
    replication: servesWrites(local) ? replicationOf(snapshot) : [],
    cluster_unlocked: snapshot.leader === null || !snapshot.established,
    ...(Object.keys(status.facts.labels).length === 0 ? {} : { tags: status.facts.labels }),
    database_system_identifier: status.systemIdentifier,
    ...pendingRestart(status.settings?.pending ?? []),
    patroni: { version: PATRONI_VERSION, scope: cluster, name: local.id },
    quorate: {
      version,
      role: status.role,
      term: Number(status.term),
      promise: Number(status.promise),
      established: status.established,
      serves_writes: servesWrites(local),
      serves_reads: servesReads(local),
      voter: status.voter,
      why_not: status.whyNot,
      quorum_lsn: snapshot.quorum_lsn,
      blocked: snapshot.blocked,
    },
  };
}

/** The part of `memberBody` that stays true while WAL is written. */
export function steadyMemberBody(view: View, options: PatroniOptions) {
  const { xlog: _, replication: __, quorate, ...steady } = memberBody(view, options);
  return { ...steady, quorate: { ...quorate, quorum_lsn: null } };
}

/** Patroni's timestamp format: `2024-01-01 10:00:00.000000+00:00`. */
function formatPatroniTime(unixSeconds: number): string {
  const micros = Math.round(unixSeconds * 1e6);
  const seconds = new Date(Math.floor(micros / 1e6) * 1000).toISOString().slice(0, 19).replace("T", " ");
  return `${seconds}.${String(micros % 1e6).padStart(6, "0")}+00:00`;
}

/** Like Patroni, omits these keys if no restart is pending. Shows the same values as `/config`. */
function pendingRestart(pending: readonly PendingSetting[]): object {
  if (pending.length === 0) return {};
  const reasons = pending.map(
    ({ name, from, to }) =>
      [name, { old_value: redactSetting(name, from), new_value: redactSetting(name, to) }] as const,
  );
  return { pending_restart: true, pending_restart_reason: Object.fromEntries(reasons) };
}

function xlogOf({ status, leads }: LocalNodeView): object {
  if (leads) return { location: bytes(status.flushLsn) };
  return {
    received_location: bytes(status.flushLsn),
    replayed_location: bytes(status.replayLsn),
    replayed_timestamp: null,
    paused: status.problems?.some(({ code }) => code === "replay_paused") === true,
  };
}

function replicationOf({ nodes }: Snapshot): object[] {
  return nodes
    .filter(({ role, streaming }) => role === "follower" && streaming)
    .map(({ id, host, voter }) => ({
      application_name: id,
      client_addr: host,
      state: "streaming",
      sync_state: voter ? "quorum" : "async",
    }));
}

/**
 * `/cluster` lists all data nodes, including unreachable ones. Witnesses are omitted because tools connect to every
 * entry.
 */
export function clusterBody(view: View, { cluster, apiUrlOf }: PatroniOptions): object {
  const snapshot = view.cluster();
  const end = snapshot.nodes.find(({ id }) => id === snapshot.leader)?.flush_lsn ?? null;
  return {
    members: snapshot.nodes.filter(hasPostgres).map((node) => {
      const url = apiUrlOf(node.id);
      return {
        name: node.id,
        role: roleOf(node, snapshot),
        state: stateOf(node, view),
        ...(url === null ? {} : { api_url: url }),
        host: node.host,
        port: node.port,
        // check_patroni fails on a replica without this key. 0 is not a valid timeline.
        timeline: node.timeline ?? 0,
        ...(Object.keys(node.labels).length === 0 ? {} : { tags: node.labels }),
        ...pendingRestart(node.pending_restart ?? []),
        ...(node.id === snapshot.leader ? {} : lagOf(node, end)),
      };
    }),
    scope: cluster,
    ...(snapshot.paused ? { pause: true } : {}),
  };
}

function roleOf(node: Row, { leader, established, ruleset }: Snapshot): string {
  if (node.id === leader && established) return "leader";
  const listed = node.streaming && node.voter && ruleset?.cohort.includes(node.id) === true;
  return listed && leader !== null ? "quorum_standby" : "replica";
}

function stateOf(node: Row, { local }: View): string {
  if (node.postgres === null) return "unknown";
  if (node.id === local.id && node.postgres === "running" && !local.alive) return "unknown";
  return node.postgres === "running" && node.streaming ? "streaming" : STATES[node.postgres];
}

function lagOf(node: Row, end: string | null): object {
  const behind = (lsn: string | null) =>
    end === null || lsn === null ? "unknown" : Math.max(0, Number(parseLsn(end) - parseLsn(lsn)));
  return {
    receive_lsn: node.flush_lsn ?? "unknown",
    receive_lag: behind(node.flush_lsn),
    replay_lsn: node.replay_lsn ?? "unknown",
    replay_lag: behind(node.replay_lsn),
    lsn: node.replay_lsn ?? "unknown",
    lag: behind(node.replay_lsn),
  };
}

/**
 * `/config`, or null if no ruleset is known. Monitoring tools compare a hash of the body, so it contains nothing that
 * an election changes, and keys are sorted.
 */
export function configBody(view: View, { publicSettings }: PatroniOptions): object | null {
  const { ruleset, paused } = view.cluster();
  if (ruleset === null) return null;
  const members = ruleset.members.map((member) => ({ ...member, labels: sortByKey(member.labels) }));
  return {
    synchronous_mode: "quorum",
    synchronous_mode_strict: true,
    ...(paused ? { pause: true } : {}),
    postgresql: { parameters: sortByKey(publicSettings()) },
    quorate: { policy: ruleset.policy, members: members.sort((a, b) => (a.id < b.id ? -1 : 1)) },
  };
}

function sortByKey(values: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * `/history` has one entry per leader change: the timeline that ended, its end LSN in bytes, the reason, the time and
 * the new leader.
 */
export function historyBody(
  history: History | null,
  termStarts: readonly TermStart[],
): readonly (readonly unknown[])[] {
  if (history === null) return [];
  const next = (index: number) => history.ancestors[index + 1]?.timeline ?? history.timeline;
  const leaderships = new Map(termStarts.map((entry) => [entry.term, entry]));
  return history.ancestors.map(({ timeline, end }: Ancestor, index) => {
    const term = Number(next(index));
    const known = leaderships.get(term);
    const entry = [Number(timeline), Number(end), known?.cause ?? `term ${term} began`];
    return known === undefined ? entry : [...entry, known.at, known.leader];
  });
}

/** Exact up to 2^53 bytes of WAL, the limit of a JSON number. */
function bytes(lsn: Lsn | null): number | null {
  return lsn === null ? null : Number(lsn);
}

/** Converts a version such as `15.18` to the format of `server_version_num`. Null if unknown. */
export function versionNumber(text: string | null): number | null {
  const [, major, minor] = /^(\d+)(?:\.(\d+))?/.exec(text ?? "") ?? [];
  return major === undefined ? null : Number(major) * 10_000 + Number(minor ?? 0);
}
