/**
 * Appends the leader's WAL to a stopped data directory: design/clones.md#clones-without-a-base-backup
 *
 * The connections use the clone's application name and no slot, so they never count toward a quorum.
 */

import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Client } from "pg";
import { Failure, isFailure } from "../../core/failure.js";
import { contains } from "../../core/wal/history.js";
import { parseLsn } from "../../core/wal/lsn.js";
import { comparePositions, formatPosition, type Position, type Term } from "../../core/wal/position.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { parseHistoryFile, readHistory } from "../data_directory/history_file.js";
import { normalize } from "../data_directory/normalize.js";
import { findRecoveryEnd } from "../data_directory/wal_end.js";
import { requireResponse } from "../session/deadline.js";
import type { Source } from "../session/sources.js";
import { connectToLeader, queryReplicationRow } from "../wal_stream/leader_client.js";
import { PgWalSink } from "../wal_stream/pg_wal_sink.js";
import { streamWal, WAL_REMOVED } from "../wal_stream/stream.js";
import { alongHistory, type LeaderHistory, segmentStartOf } from "./along_history.js";
import { cleanHistoryFiles, removeRecoverySettings } from "./history_files.js";

const QUERY_TIMEOUT_MS = 30_000;
/** A lost connection is retried, because the alternative is a base backup. */
const ATTEMPTS = 3;
const RETRY_MS = 200;

/** The server of the leader for which a clone is built. */
export interface LeaderServer {
  readonly source: Source;
  readonly term: Term;
  /** A witness serves the WAL in place of the lost leader of `term`. */
  readonly isWitness?: boolean;
  /** Aborted when the clone is cancelled. */
  readonly signal: AbortSignal;
}

export interface LeaderState extends LeaderHistory {
  readonly systemIdentifier: bigint;
  readonly flushed: Position;
}

/** @throws unless the server is on the timeline of its term. */
export async function inspectLeader(leader: LeaderServer): Promise<LeaderState> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await inspectOnce(leader);
    } catch (error) {
      if (attempt === ATTEMPTS) throw error;
      await delay(RETRY_MS, undefined, { signal: leader.signal });
    }
  }
}

function inspectOnce(leader: LeaderServer): Promise<LeaderState> {
  const { term } = leader;
  const read = async (client: Client): Promise<LeaderState> => {
    const { systemid, timeline, xlogpos } = await queryReplicationRow(client, "IDENTIFY_SYSTEM");
    if (BigInt(String(timeline)) !== term) throw new Error(`the leader is on timeline ${timeline}, expected ${term}`);
    const { content } = await queryReplicationRow(client, `TIMELINE_HISTORY ${term}`);
    const historyFile = Buffer.isBuffer(content) ? content : Buffer.from(String(content));
    const file = parseHistoryFile(term, historyFile);
    if (file.kind !== "history") throw new Error(`the leader sent no valid history file for timeline ${term}`);
    const flushed = { timeline: term, lsn: parseLsn(String(xlogpos)) };
    return { systemIdentifier: BigInt(String(systemid)), history: file.history, historyFile, flushed };
  };
  return withConnection(leader, (client) => requireResponse(client, read(client), QUERY_TIMEOUT_MS));
}

async function withConnection<T>({ source, signal }: LeaderServer, use: (client: Client) => Promise<T>): Promise<T> {
  const { address, credentials, replicationUser, name } = source;
  const login = { replicationUser, password: () => credentials.replicationPassword, addressOf: () => address };
  const client = await connectToLeader(address.host, name, login, signal);
  try {
    return await use(client);
  } finally {
    // After streaming, the connection is closed or unusable.
    client.end().catch(() => undefined);
  }
}

/** The end of the last complete record of a stopped directory. */
export async function readWalEnd(dataDir: string): Promise<Position> {
  const end = await findRecoveryEnd(dataDir);
  if (end === null) throw new Error(`could not find the end of the WAL in ${dataDir}`);
  return end;
}

/**
 * @throws unless the leader's history has all WAL of the directory up to `position`. The timeline number alone is no
 * proof, since a server that was promoted by hand may have used the number of a term.
 */
export async function checkContained(dataDir: string, position: Position, leader: LeaderState): Promise<void> {
  const { systemIdentifier } = await readControlData(dataDir);
  if (systemIdentifier !== leader.systemIdentifier)
    throw new Failure(
      "foreign_data",
      `${dataDir} has system identifier ${systemIdentifier}, but the leader has ${leader.systemIdentifier}`,
    );
  const { timeline } = position;
  const own = await readHistory(dataDir, timeline);
  const expected = leader.history.ancestors.filter((each) => each.timeline < timeline);
  // A base backup has no history files.
  const isSame =
    own.kind === "missing" || (own.kind === "history" && isDeepStrictEqual(own.history.ancestors, expected));
  if (!isSame || !contains(leader.history, position) || comparePositions(position, leader.flushed) > 0)
    throw new Failure(
      "not_in_history",
      `WAL position ${formatPosition(position)} of ${dataDir} is not in the leader's timeline history`,
    );
}

export interface AppendOptions {
  readonly dataDir: string;
  readonly user: OsUser;
  /** The end of the directory's last complete record. */
  readonly end: Position;
  readonly onProgress: (bytes: number, totalBytes: number) => void;
}

/**
 * Streams all WAL that the leader has flushed by now, and returns the position that the files then prove. It is on the
 * leader's timeline, and thus at or beyond every position that this node has reported (design/invariants.md#h7).
 * @throws with the code `WAL_REMOVED` if the leader no longer has the WAL after `end`.
 */
export async function appendLeaderWal(leader: LeaderServer, options: AppendOptions): Promise<Position> {
  const { dataDir, user, end } = options;
  const served = await inspectLeader(leader);
  // A leader archives WAL without waiting for a witness.
  const isAhead = leader.isWitness === true && end.timeline === leader.term && end.lsn > served.flushed.lsn;
  const state = isAhead ? { ...served, flushed: end } : served;
  await checkContained(dataDir, end, state);
  await cleanHistoryFiles(dataDir, state.history, user);
  await normalize(dataDir);
  await streamUntil(leader, state, options);
  const position = await readWalEnd(dataDir);
  if (position.timeline !== leader.term)
    throw new Error(`the WAL in ${dataDir} ends at ${formatPosition(position)}, before timeline ${leader.term}`);
  await removeRecoverySettings(dataDir, user);
  return position;
}

async function streamUntil(leader: LeaderServer, state: LeaderState, options: AppendOptions): Promise<void> {
  const target = state.flushed;
  const { dataDir, user, end, onProgress } = options;
  const sink = await PgWalSink.open(dataDir, user, end, leader.term);
  const isDone = () => sink.timeline === target.timeline && sink.flushedTo >= target.lsn;
  const done = new AbortController();
  const signal = AbortSignal.any([leader.signal, done.signal]);
  const moved = () => {
    onProgress(Number(sink.flushedTo - end.lsn), Number(target.lsn - end.lsn));
    if (isDone()) done.abort();
  };
  try {
    for (let failures = 0; !isDone();) {
      const from = segmentStartOf(sink);
      const error: unknown = await withConnection(leader, (client) =>
        streamWal({ client, log: alongHistory(sink, state), slot: null, signal, moved }),
      ).then(
        () => null,
        (cause: unknown) => cause,
      );
      leader.signal.throwIfAborted();
      if (isFailure(error, "WAL_NOT_STORED")) throw error;
      // A later segment may exist under another timeline's name.
      if (isDone() || segmentStartOf(sink) > from) continue;
      if (hasCode(error, WAL_REMOVED) || ++failures === ATTEMPTS)
        throw error ?? new Error("the leader closed the connection");
    }
  } finally {
    await sink.close();
  }
}
