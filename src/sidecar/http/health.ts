/**
 * Health checks with the paths and status codes of Patroni's REST API (200 or 503, never 404), so that existing HAProxy
 * configurations work. https://patroni.readthedocs.io/en/latest/rest_api.html
 */

import { withHint } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import { isHarmful, isUnfitForReads, ownRisks } from "../../core/messages/takeover.js";
import { hasNoLoadBalanceLabel } from "../../core/ruleset/ruleset.js";
import { parseLsn } from "../../core/wal/lsn.js";
import type { LocalNodeView, View } from "./view.js";

/** Default lag limit of `/readiness`: the default of Patroni's `maximum_lag_on_failover`. */
const READINESS_LAG_BYTES = 1_048_576;

/** Whether read-write clients may be routed to this node. */
export function servesWrites(local: LocalNodeView): boolean {
  return local.leads && local.alive && local.clientAccessOpen;
}

/** Whether read-only clients may be routed to this node, regardless of its lag. */
export function servesReads(local: LocalNodeView): boolean {
  return local.standby && local.alive && local.clientAccessOpen && !isUnfitForReads(local.status);
}

/** Whether this node's acknowledgements count toward the quorum. */
export function isQuorumStandby({ local, cluster }: View): boolean {
  const { ruleset, nodes } = cluster();
  const node = nodes.find(({ id }) => id === local.id);
  return local.status.streaming && node?.voter === true && ruleset?.cohort.includes(local.id) === true;
}

/** Like Patroni, the first row with a substring of the path applies, so `/replica/` and a prefix added by a proxy work. */
const CHECK_KINDS = [
  // Quorate has no standby clusters.
  ["unknown", /standby[-_]leader/],
  ["leader", /leader/],
  ["primary", /^\/$|master|primary|read-write/],
  ["liveness", /liveness/],
  ["readiness", /readiness/],
  ["replica", /replica/],
  ["read_only_quorum", /read-only-(sync|quorum)/],
  ["read_only", /read-only/],
  ["health", /health/],
  ["async", /async/],
  ["quorum", /sync|quorum/],
] as const;

function kindOf(path: string): (typeof CHECK_KINDS)[number][0] {
  return CHECK_KINDS.find(([, pattern]) => pattern.test(path))?.[0] ?? "unknown";
}

/** Whether a health check returns 200. */
export function isHealthy(path: string, query: URLSearchParams, view: View): boolean {
  const { local } = view;
  const replicates = () => meetsReplicationRules(path, query, replicationOf(view));
  const primary = () => servesWrites(local) && hasTags(query, view);
  const replica = () =>
    servesReads(local) &&
    !hasNoLoadBalanceLabel(local.status.facts.labels) &&
    isDelayed(local) === isFlagSet(query, "delayed") &&
    hasTags(query, view) &&
    replicates();
  switch (kindOf(path)) {
    case "unknown":
      return false;
    case "leader":
      return local.leads;
    case "primary":
      return servesWrites(local);
    case "liveness":
      return true;
    case "readiness":
      return isFlagSet(query, "member") ? isReadyMember(query, view) : isReady(query, view);
    case "replica":
      return replica();
    case "read_only_quorum":
      return primary() || (replica() && isQuorumStandby(view));
    case "read_only":
      return primary() || replica();
    case "health":
      return local.alive;
    case "async":
      return replica() && !isQuorumStandby(view);
    case "quorum":
      return replica() && isQuorumStandby(view);
  }
}

/** Whether only one node of the cluster passes this check. */
export function selectsPrimary(path: string): boolean {
  const kind = kindOf(path);
  return kind === "leader" || kind === "primary";
}

/** What can change on a standby without its sidecar's doing. */
export interface Replication {
  readonly isStreaming: boolean;
  readonly isDelayed: boolean;
  readonly hasDurableReads: boolean;
  /** Null if the lag is unknown. */
  readonly isLagWithin: (limitBytes: number, mode: LagMode) => boolean | null;
  /** The replay lag that applies while the current one is unknown, as during an election. Null if there is none. */
  readonly recentLagBytes: number | null;
}

type LagMode = "write" | "apply";

/** The conditions of a check on a standby's replication. The failsafe process also applies them. */
export function meetsReplicationRules(path: string, query: URLSearchParams, replication: Replication): boolean {
  switch (kindOf(path)) {
    case "readiness":
      return isCaughtUp(query, readinessMode(query, replication), replication);
    case "replica":
    case "read_only":
    case "async":
      return matchesReplicaFilters(query, replication);
    case "read_only_quorum":
    case "quorum":
      return replication.isStreaming && matchesReplicaFilters(query, replication);
    default:
      return true;
  }
}

function replicationOf(view: View): Replication {
  const { local } = view;
  return {
    isStreaming: local.status.streaming,
    isDelayed: isDelayed(local),
    hasDurableReads: local.status.durableReads === true,
    isLagWithin: (limitBytes, mode) => isLagWithin(limitBytes, mode, view),
    recentLagBytes: view.recentLagBytes ?? null,
  };
}

export function splitUrl(url: string): readonly [path: string, query: URLSearchParams] {
  const [path = "", search = ""] = url.split("?", 2);
  return [path, new URLSearchParams(search)];
}

const COMMON_CHECKS = ["/", "/primary", "/master", "/leader", "/read-write", "/replica", "/read-only", "/health"];

/**
 * Which of the common checks and of `urls` pass, except those that are about the sidecar itself or a follower's vote.
 * A primary stays a ready member, because Kubernetes would remove its pod from each Service that selects it.
 */
export function passingChecks(urls: Iterable<string>, view: View): readonly string[] {
  return [...new Set([...COMMON_CHECKS, ...urls])].filter((url) => {
    const [path, query] = splitUrl(url);
    const needsSidecar = path.includes("liveness") || (isFlagSet(query, "member") && !view.local.leads);
    return !needsSidecar && isHealthy(path, query, view);
  });
}

function isReady(query: URLSearchParams, view: View): boolean {
  if (servesWrites(view.local)) return true;
  const replication = replicationOf(view);
  return servesReads(view.local) && isCaughtUp(query, readinessMode(query, replication), replication);
}

function readinessMode(query: URLSearchParams, { isDelayed }: Replication): LagMode {
  return query.get("mode") === "write" || isDelayed ? "write" : "apply";
}

function isCaughtUp(query: URLSearchParams, mode: LagMode, replication: Replication): boolean {
  const limit = parseByteSize(query.get("lag") ?? "") ?? READINESS_LAG_BYTES;
  return replication.isStreaming && replication.isLagWithin(limit, mode) === true;
}

/** Any value but `false` sets the flag, so a misspelled value of `member` selects the stricter check. */
function isFlagSet(query: URLSearchParams, name: string): boolean {
  return query.has(name) && query.get(name) !== "false";
}

export function isDelayed({ status }: LocalNodeView): boolean {
  return status.facts.applyDelayMs !== undefined;
}

/**
 * Whether the cluster can rely on this node while another one is stopped, as a PodDisruptionBudget assumes of every
 * ready pod. Without an established leader no node passes, so the budget allows no eviction.
 */
function isReadyMember(query: URLSearchParams, view: View): boolean {
  const { id, status } = view.local;
  const { established, ruleset, nodes } = view.cluster();
  if (!established || ruleset === null || nodes.find((node) => node.id === id)?.voter !== true) return false;
  // A rolling update must stop at the first node whose new image lacks a library.
  if (!view.local.leads && ownRisks(status).some(isHarmful)) return false;
  // A change in progress can still end with either ruleset.
  if (![ruleset, ...(ruleset.also ?? [])].every(({ cohort }) => cohort.includes(id))) return false;
  return status.witness === undefined ? isReady(query, view) : isCaughtUp(query, "write", replicationOf(view));
}

/** Applies the `?lag=` and `?replication_state=` filters of Patroni's `/replica`, and `?durable`. */
function matchesReplicaFilters(query: URLSearchParams, replication: Replication): boolean {
  if (isFlagSet(query, "durable") && !replication.hasDurableReads) return false;
  const requiredState = query.get("replication_state");
  if (requiredState !== null && (requiredState !== "streaming" || !replication.isStreaming)) return false;
  // Patroni ignores an invalid value.
  const limit = parseByteSize(query.get("lag") ?? "");
  if (limit === null) return true;
  const { isLagWithin, recentLagBytes } = replication;
  return isLagWithin(limit, "apply") ?? (recentLagBytes !== null && recentLagBytes <= limit);
}

/** The check still passes, as in Patroni: a failure would take every replica out of a working load balancer. */
export function invalidLagWarning(url: string): string | undefined {
  const lag = splitUrl(url)[1].get("lag");
  if (lag === null || parseByteSize(lag) !== null) return undefined;
  return withHint(
    `ignoring invalid health check parameter lag=${encodeURIComponent(lag).slice(0, 32)}`,
    "the limit is an amount of WAL, not a time; use bytes, kB, MB, GB or TB, as in lag=16MB",
  );
}

/** Null if the lag is unknown because no leader is reachable. */
function isLagWithin(limitBytes: number, mode: LagMode, view: View): boolean | null {
  const { leader, nodes } = view.cluster();
  const self = nodes.find(({ id }) => id === view.local.id);
  const from = nodes.find(({ id }) => id === leader)?.flush_lsn ?? null;
  const to = mode === "write" ? self?.flush_lsn : self?.replay_lsn;
  if (from === null) return null;
  if (to === null || to === undefined) return false;
  return parseLsn(from) - parseLsn(to) <= BigInt(limitBytes);
}

const UNITS: Readonly<Record<string, number>> = { "": 1, B: 1, kB: 2 ** 10, MB: 2 ** 20, GB: 2 ** 30, TB: 2 ** 40 };

/** Parses a size in PostgreSQL syntax: bytes, or a number with a unit. Null if invalid. */
export function parseByteSize(text: string): number | null {
  const [, digits, unit = ""] = /^\s*(\d{1,15})\s*([a-zA-Z]{0,2})\s*$/.exec(text) ?? [];
  const factor = lookUp(UNITS, unit);
  return digits === undefined || factor === undefined
    ? null
    : Math.min(Number(digits) * factor, Number.MAX_SAFE_INTEGER);
}

/** `?tag_zone=a` matches a node with the label `zone: a`. */
function hasTags(query: URLSearchParams, { local, cluster }: View): boolean {
  const tags = [...query].filter(([name]) => name.startsWith("tag_"));
  // Only the cluster's status has a zone from `automatic.zone`.
  const label = (key: string) =>
    lookUp(local.status.facts.labels, key) ?? lookUp(cluster().nodes.find(({ id }) => id === local.id)?.labels, key);
  return tags.every(([name, value]) => label(name.slice("tag_".length)) === value);
}
