/**
 * Health checks with the paths and status codes of Patroni's REST API (200 or 503, never 404), so that existing HAProxy
 * configurations work. https://patroni.readthedocs.io/en/latest/rest_api.html
 */

import { parseLsn } from "../core/log/lsn.js";
import { lookUp } from "../core/look_up.js";
import { keepsReadersAway } from "../core/ruleset/ruleset.js";
import type { Own, View } from "./view.js";

/** Default lag limit of `/readiness`: the default of Patroni's `maximum_lag_on_failover`. */
const READINESS_LAG_BYTES = 1_048_576;

/** Whether read-write clients may be routed to this node. */
export function servesWrites(own: Own): boolean {
  return own.leads && own.alive && own.doorOpen;
}

/** Whether read-only clients may be routed to this node, regardless of its lag. */
export function servesReads(own: Own): boolean {
  return own.standby && own.alive && own.doorOpen;
}

/** Whether this node's acknowledgements count toward the quorum. */
export function isListed({ own, cluster }: View): boolean {
  const { ruleset, nodes } = cluster();
  const node = nodes.find(({ id }) => id === own.id);
  return own.status.streaming && node?.voter === true && ruleset?.cohort.includes(own.id) === true;
}

/**
 * Whether a health check returns 200. Like Patroni, it matches substrings of the path, so `/replica/` and a prefix
 * added by a proxy both work.
 */
export function isHealthy(path: string, query: URLSearchParams, view: View): boolean {
  const { own } = view;
  const is = (...words: readonly string[]) => words.some((word) => path.includes(word));
  // Quorate has no standby clusters.
  if (is("standby-leader", "standby_leader")) return false;
  if (is("leader")) return own.leads;
  if (path === "/" || is("master", "primary", "read-write")) return servesWrites(own);
  if (is("liveness")) return true;
  if (is("readiness")) return isReady(query, view);
  const tagged = () => hasTags(query, own);
  const replica = () =>
    servesReads(own) && !keepsReadersAway(own.status.facts.labels) && tagged() && isCloseEnough(query, view);
  if (is("replica")) return replica();
  if (is("read-only-sync", "read-only-quorum")) return (servesWrites(own) && tagged()) || (replica() && isListed(view));
  if (is("read-only")) return (servesWrites(own) && tagged()) || replica();
  if (is("health")) return own.alive;
  if (is("async")) return replica() && !isListed(view);
  if (is("sync", "quorum")) return replica() && isListed(view);
  return false;
}

function isReady(query: URLSearchParams, view: View): boolean {
  if (servesWrites(view.own)) return true;
  if (!servesReads(view.own) || !view.own.status.streaming) return false;
  const limit = bytesOf(query.get("lag") ?? "") ?? READINESS_LAG_BYTES;
  return isWithin(limit, query.get("mode") === "write" ? "write" : "apply", view) === true;
}

/** Applies the `?lag=` and `?replication_state=` filters of Patroni's `/replica`. */
function isCloseEnough(query: URLSearchParams, view: View): boolean {
  const wanted = query.get("replication_state");
  if (wanted !== null && (wanted !== "streaming" || !view.own.status.streaming)) return false;
  // Patroni ignores an invalid value. Without a leader the lag is unknown, and replicas stay available to readers.
  const limit = bytesOf(query.get("lag") ?? "");
  return limit === null || isWithin(limit, "apply", view) !== false;
}

/** Null if the lag is unknown because no leader is reachable. */
function isWithin(limitBytes: number, mode: "write" | "apply", view: View): boolean | null {
  const { leader, nodes } = view.cluster();
  const self = nodes.find(({ id }) => id === view.own.id);
  const from = nodes.find(({ id }) => id === leader)?.flush_lsn ?? null;
  const to = mode === "write" ? self?.flush_lsn : self?.replay_lsn;
  if (from === null) return null;
  if (to === null || to === undefined) return false;
  return parseLsn(from) - parseLsn(to) <= BigInt(limitBytes);
}

const UNITS: Readonly<Record<string, number>> = { "": 1, B: 1, kB: 2 ** 10, MB: 2 ** 20, GB: 2 ** 30, TB: 2 ** 40 };

/** Parses a size in PostgreSQL syntax: bytes, or a number with a unit. Null if invalid. */
export function bytesOf(text: string): number | null {
  const [, digits, unit = ""] = /^\s*(\d{1,15})\s*([a-zA-Z]{0,2})\s*$/.exec(text) ?? [];
  const factor = lookUp(UNITS, unit);
  return digits === undefined || factor === undefined
    ? null
    : Math.min(Number(digits) * factor, Number.MAX_SAFE_INTEGER);
}

/** `?tag_zone=a` matches a node with the label `zone: a`. */
function hasTags(query: URLSearchParams, { status }: Own): boolean {
  const tags = [...query].filter(([name]) => name.startsWith("tag_"));
  return tags.every(([name, value]) => lookUp(status.facts.labels, name.slice("tag_".length)) === value);
}
