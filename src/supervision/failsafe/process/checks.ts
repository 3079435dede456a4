/** The responses to health checks while the sidecar is silent. A check passes only while its last result is still true. */

import type { StandbyView } from "../../../postgres/replication/observe.js";
import type { HttpResponse, Request } from "../../../sidecar/http/connection.js";
import { readHaproxyState } from "../../../sidecar/http/haproxy_state.js";
import { meetsReplicationRules, type Replication, selectsPrimary, splitUrl } from "../../../sidecar/http/health.js";
import type { Checks } from "../instructions.js";

export interface Situation {
  readonly checks: Checks | null;
  /** `stopped` also if the node's role has changed since the checks were evaluated. */
  readonly server: "serving" | "suspended" | "stopped";
  /** Null if this process has not observed the standby. */
  readonly standby: StandbyView | null;
  /** The sidecar has announced its restart, and is not overdue. */
  readonly isRestarting: boolean;
}

const METHODS = ["GET", "HEAD", "OPTIONS"];

export function passingResponse({ method, url, haproxyState }: Request, situation: Situation): HttpResponse | null {
  const { checks, server } = situation;
  if (checks === null || server === "stopped" || !METHODS.includes(method) || !checks.passing.includes(url))
    return null;
  const [path, query] = splitUrl(url);
  // As with a sidecar, the sessions of a suspended primary stay open until HAProxy has another server.
  if (server === "suspended" && !(selectsPrimary(path) && readHaproxyState(haproxyState) === "alone")) return null;
  if (!checks.isPrimary && !meetsReplicationRules(path, query, replicationOf(checks, situation))) return null;
  return json(200, memberBody(checks, situation));
}

/** Until this process has observed the standby, the sidecar's results stand. Only a sidecar knows whether reads are durable. */
function replicationOf({ isDelayed }: Checks, { standby, isRestarting }: Situation): Replication {
  const isStreaming = standby === null || standby.walreceiver?.status === "streaming";
  const isLagWithin: Replication["isLagWithin"] = (limitBytes, mode) => {
    if (!isStreaming) return null;
    if (standby?.walreceiver?.latestEndLsn == null) return true;
    const lsn = mode === "write" ? standby.walreceiver.flushedLsn : standby.replayLsn;
    return standby.walreceiver.latestEndLsn - (lsn ?? 0n) <= limitBytes;
  };
  return { isStreaming, isDelayed, hasDurableReads: isRestarting, isLagWithin, recentLagBytes: null };
}

/** Whether the check fails whatever a stalled sidecar would respond. */
export function certainlyFails({ url }: Request, { checks }: Situation): boolean {
  const [path] = splitUrl(url);
  return checks?.isPrimary === false && path !== "/" && selectsPrimary(path);
}

/** Also for `/metrics`: an alert on a sidecar that is down must keep firing. */
export function failingResponse({ url }: Request, situation: Situation): HttpResponse {
  const { checks, server, isRestarting } = situation;
  if (url === "/patroni" && checks !== null && server === "serving") return json(200, memberBody(checks, situation));
  const error = isRestarting ? "the sidecar is restarting" : "the sidecar is not running, or does not respond";
  return json(503, { state: "unknown", error });
}

function memberBody({ member }: Checks, { isRestarting }: Situation): object {
  return { ...member, quorate: { ...member.quorate, ...(isRestarting ? {} : { unsupervised: true }) } };
}

function json(status: number, body: object): HttpResponse {
  return { status, type: "application/json", body: JSON.stringify(body) };
}
