import type { Client } from "pg";
import { parseLsn } from "../../core/wal/lsn.js";
import { UnixSocket } from "../../platform/unix_socket.js";
import type { Target } from "../session/connect_remote.js";
import { ScramClient, type ScramClientConfig } from "../session/scram_client.js";
import type { Identity } from "./revoke.js";

/** `host` is a host name, an IP address or a socket directory. */
export interface ReplicationTarget extends Target {
  readonly user: string;
  /** Null if pg_hba.conf requires no password. */
  readonly password: string | null;
  readonly applicationName: string;
  readonly connectTimeoutMs: number;
  /** Session parameters, as `-c name=value`. */
  readonly options?: string;
}

/**
 * A base backup sends nothing, so without keepalives it would wait forever for a source that lost power or dropped the
 * connection during a network outage. The source waits equally long (`tcp_user_timeout`).
 */
const KEEPALIVE_IDLE_MS = 120_000;

/** Creates an unconnected client in physical replication mode, which accepts only replication commands. */
export function replicationClient(target: ReplicationTarget): Client {
  // `pg` sends `replication` in the startup packet, although its type declarations omit it.
  const config: ScramClientConfig & { replication: string } = {
    host: target.host,
    port: target.port,
    stream: target.stream ?? (() => new UnixSocket()),
    ssl: target.ssl,
    requireChannelBinding: target.requireChannelBinding === true,
    user: target.user,
    ...(target.password === null ? {} : { password: target.password }),
    application_name: target.applicationName,
    ...(target.options === undefined ? {} : { options: target.options }),
    connectionTimeoutMillis: target.connectTimeoutMs,
    keepAlive: true,
    keepAliveInitialDelayMillis: KEEPALIVE_IDLE_MS,
    replication: "true",
  };
  return new ScramClient(config);
}

type SyncStandbyNamesRow = { synchronous_standby_names: string };
type IdentifyRow = { systemid: string; timeline: number; xlogpos: string };

/** A connection that stays open for IDENTIFY_SYSTEM. */
export interface IdentifyConnection {
  identify(): Promise<Identity>;
  close(): Promise<void>;
}

/** On a standby, IDENTIFY_SYSTEM reports the timeline of the last replayed record. */
export async function openIdentifyConnection(target: ReplicationTarget): Promise<IdentifyConnection> {
  const client = await connectReplication(target);
  return { identify: () => identify(client), close: () => client.end() };
}

/** Opens a replication connection. The caller closes it. */
export async function connectReplication(target: ReplicationTarget): Promise<Client> {
  const client = replicationClient(target);
  // An unhandled error event would terminate the sidecar. The pending call rejects anyway.
  client.on("error", () => undefined);
  try {
    await client.connect();
  } catch (error) {
    await client.end();
    throw error;
  }
  return client;
}

/** Runs IDENTIFY_SYSTEM on a new connection. */
export async function identifySystem(target: ReplicationTarget): Promise<Identity> {
  const identifier = await openIdentifyConnection(target);
  try {
    return await identifier.identify();
  } finally {
    await identifier.close();
  }
}

/**
 * Reads synchronous_standby_names on a new connection. A physical walsender starts in half the time of a regular
 * backend. Commits wait for the result, so the connection is closed in the background.
 */
export async function fetchSyncStandbyNames(target: ReplicationTarget): Promise<string> {
  const client = await connectReplication(target);
  try {
    return await showSyncStandbyNames(client);
  } finally {
    client.end().catch(() => undefined);
  }
}

async function showSyncStandbyNames(client: Client): Promise<string> {
  const { rows } = await client.query<SyncStandbyNamesRow>("SHOW synchronous_standby_names");
  return rows[0]?.synchronous_standby_names ?? "";
}

export async function identify(client: Client): Promise<Identity> {
  const { rows } = await client.query<IdentifyRow>("IDENTIFY_SYSTEM");
  const row = rows[0];
  if (row === undefined) throw new Error("IDENTIFY_SYSTEM returned no row");
  const names = await showSyncStandbyNames(client);
  return {
    systemIdentifier: BigInt(row.systemid),
    timeline: BigInt(row.timeline),
    lsn: parseLsn(row.xlogpos),
    names,
  };
}
