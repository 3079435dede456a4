/** The leader and two connections to it: one for streaming, one for durability probes and health checks. */

import type { Client } from "pg";
import { connectionErrorMessage, errorParts } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import { INVALID_CONNINFO } from "../../../postgres/session/conninfo.js";
import { requireResponse } from "../../../postgres/session/deadline.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";
import { firstRow, hostPortOf, openSession, WRONG_PASSWORD } from "../../../postgres/session/logical_session.js";
import type { Address } from "../../../postgres/session/login.js";
import { FeedError } from "../decide/feed_error.js";

export interface Leader {
  /** Host and port. */
  readonly hostPort: string;
  readonly address: Address;
  readonly walsender: Client;
  readonly session: Client;
  readonly major: number;
  readonly system: string;
  readonly timeline: number;
}

/** The cluster identity that a leader must match after a reconnect. */
export interface ClusterIdentity {
  readonly system: string;
  /** A primary on an older timeline is a former leader, even if it has not detected that yet. */
  readonly timeline: number;
}

/** Hints for permanent errors, by SQLSTATE. */
const PERMANENT_ERROR_HINTS: ReadonlyMap<string, string> = new Map([
  [WRONG_PASSWORD, "check the role name and its password in PGPASSWORD, ~/.pgpass or the connection URI"],
  [INVALID_CONNINFO, "check the files that the connection string and the PG* variables name"],
  ["3D000", "specify an existing database"],
  ["42501", "grant the role the REPLICATION attribute and the CONNECT privilege on the database"],
]);

const SERVER_INFO_SQL = `
  select pg_catalog.pg_postmaster_start_time()::text as started, pg_catalog.pg_is_in_recovery()::text as follows,
         pg_catalog.current_setting('server_version_num') as version`;
type ServerInfo = { started: string; follows: string; version: string };

/**
 * Tries all nodes in parallel and returns the first leader to respond. @throws Error listing the failure of each node.
 */
export async function findLeader(
  addresses: readonly Address[],
  slot: string,
  known: ClusterIdentity | null,
): Promise<Leader> {
  let hasLeader = false;
  const attempts = addresses.map(async (address) => {
    const leader = await connectIfLeader(address, slot, known);
    if (!hasLeader) {
      hasLeader = true;
      return leader;
    }
    disconnectLeader(leader);
    throw new Error("another node responded first");
  });
  try {
    return await Promise.any(attempts);
  } catch (error) {
    const reasons = error instanceof AggregateError ? error.errors : [error];
    const text = reasons
      .map((reason, i) => `${hostPortOf(addresses[i]?.uri ?? "")}: ${connectionErrorMessage(reason)}`)
      .join("; ");
    // After the first connection, the same errors may come from a follower that has not yet replayed a new role or
    // database.
    const permanent = known === null ? reasons.find((reason) => PERMANENT_ERROR_HINTS.has(codeOf(reason))) : undefined;
    if (permanent !== undefined)
      throw new FeedError("refused", errorParts(permanent).reason, {
        hint: errorParts(permanent).hint ?? PERMANENT_ERROR_HINTS.get(codeOf(permanent)),
      });
    throw new Error(text);
  }
}

export function disconnectLeader({ walsender, session }: Pick<Leader, "walsender" | "session">): void {
  destroyClient(walsender);
  destroyClient(session);
}

const CHECK_INTERVAL_MS = 5_000;

interface WatchOptions {
  readonly addresses: readonly Address[];
  readonly slot: string;
  readonly signal: AbortSignal;
}

/**
 * A frozen host neither responds nor closes its connections, so close them when another node becomes leader or the feed
 * ends.
 */
export function watchLeader(leader: Leader, { addresses, slot, signal }: WatchOptions): () => void {
  const { system, timeline } = leader;
  const disconnect = () => disconnectLeader(leader);
  let stopped = false;
  const check = async () => {
    const next = await findLeader(addresses, slot, { system, timeline: timeline + 1 }).catch(() => null);
    if (next === null) return;
    disconnectLeader(next);
    if (!stopped) disconnect();
  };
  // Checks may overlap, so that an unresponsive host does not delay the next one.
  const timer = new Periodic(() => void check(), { intervalMs: CHECK_INTERVAL_MS, keepAlive: true }).start();
  signal.addEventListener("abort", disconnect);
  return () => {
    stopped = true;
    void timer.stop();
    signal.removeEventListener("abort", disconnect);
  };
}

async function connectIfLeader(address: Address, slot: string, known: ClusterIdentity | null): Promise<Leader> {
  const walsender = await openSession(address, slot, "walsender");
  let session: Client | null = null;
  try {
    const id = await requireResponse(
      walsender,
      firstRow<{ systemid: string; timeline: string }>(walsender, "IDENTIFY_SYSTEM"),
    );
    const info = await requireResponse(walsender, firstRow<ServerInfo>(walsender, SERVER_INFO_SQL));
    if (id === null || info === null) throw new Error("server did not identify itself");
    if (info.follows === "true") throw new Error("server is a standby");
    const timeline = Number(id.timeline);
    if (known !== null && id.systemid !== known.system) throw new Error("server belongs to another cluster");
    if (known !== null && timeline < known.timeline) throw new Error("server is a former leader on an older timeline");
    session = await openSession(address, slot, "sql");
    // Behind a load balancer, the two connections may reach different nodes.
    if ((await requireResponse(session, firstRow<ServerInfo>(session, SERVER_INFO_SQL)))?.started !== info.started)
      throw new Error("leader changed while connecting");
    const major = Math.floor(Number(info.version) / 10_000);
    return { hostPort: hostPortOf(address.uri), address, walsender, session, major, system: id.systemid, timeline };
  } catch (error) {
    destroyClient(walsender);
    if (session !== null) destroyClient(session);
    throw error;
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}
