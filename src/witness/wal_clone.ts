/**
 * Initializes the WAL of a witness from the leader, next to any existing WAL. It is complete when it reaches the
 * leader's WAL end.
 */

import { isFailure } from "../core/failure.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { History } from "../core/wal/history.js";
import { formatLsn, type Lsn, maxLsn, parseLsn } from "../core/wal/lsn.js";
import type { Term } from "../core/wal/position.js";
import { hasCode } from "../platform/errors.js";
import { parseHistoryFile } from "../postgres/data_directory/history_file.js";
import { ownSlot, slotName } from "../postgres/replication/slots.js";
import { connectToLeader, queryReplicationRow } from "../postgres/wal_stream/leader_client.js";
import { streamWal, WAL_REMOVED } from "../postgres/wal_stream/stream.js";
import type { WitnessOptions } from "./options.js";
import { WalStore } from "./wal_store.js";

const RULESET_TIMEOUT_MS = 30_000;

export interface WalCloneOptions {
  readonly witness: WitnessOptions;
  readonly dir: string;
  readonly leader: NodeId;
  readonly term: Term;
  readonly signal: AbortSignal;
  readonly progress: (percent: number) => void;
}

/** @throws if streaming fails or is cancelled before it reaches the leader's WAL end. */
export async function cloneWal(options: WalCloneOptions): Promise<WalStore> {
  const { witness, leader, term, signal } = options;
  const name = `${witness.self}-witness-clone@${term}`;
  const client = await connectToLeader(leader, name, witness, signal);
  const leaderInfo = await queryLeader(client, witness).finally(() => client.end());
  for (const from of leaderInfo.startLsns) {
    const wal = await WalStore.begin(options.dir, witness.user, { ...leaderInfo, from });
    try {
      await streamUntilComplete(options, wal, name, leaderInfo.end);
      return wal;
    } catch (error) {
      await wal.close();
      // Try a later start LSN if the leader no longer has the WAL that the slowest data node needs, or it does not fit
      // on this disk.
      const isTooLong = isFailure(error, "WAL_NOT_STORED") && from !== leaderInfo.startLsns.at(-1);
      if (!isTooLong && !hasCode(error, WAL_REMOVED)) throw error;
    }
  }
  throw new Error(`leader ${leader} has already removed the WAL that the witness would start from`);
}

async function streamUntilComplete(
  { witness, leader, signal, progress }: WalCloneOptions,
  wal: WalStore,
  name: string,
  end: Lsn,
) {
  const client = await connectToLeader(leader, name, witness, signal);
  const stop = new AbortController();
  const isComplete = () => wal.flushedTo >= end && wal.position !== null && wal.storedRulesets.text !== "";
  const rulesetTimer = setTimeout(() => stop.abort(), RULESET_TIMEOUT_MS);
  const onProgress = () => {
    const [done, all] = [Number(wal.flushedTo - wal.from), Number(end - wal.from)];
    progress(all <= 0 ? 100 : Math.min(100, Math.round((100 * done) / all)));
    if (isComplete()) stop.abort();
    // A large backlog can take any time. The timeout applies only to the ruleset message, once all other WAL has
    // arrived.
    else if (wal.flushedTo < end) rulesetTimer.refresh();
  };
  try {
    await streamWal({
      client,
      log: wal,
      slot: null,
      signal: AbortSignal.any([signal, stop.signal]),
      moved: onProgress,
    });
  } finally {
    clearTimeout(rulesetTimer);
    client.end().catch(() => undefined);
  }
  signal.throwIfAborted();
  if (isComplete()) return;
  if (wal.flushedTo >= end)
    throw new Error(`no ruleset message (members and durability policy) received in the WAL of leader ${leader}`);
  throw new Error(`replication connection to ${leader} closed at ${formatLsn(wal.flushedTo)}`);
}

async function queryLeader(client: Awaited<ReturnType<typeof connectToLeader>>, options: WitnessOptions) {
  const { systemid, timeline, xlogpos } = await queryReplicationRow(client, "IDENTIFY_SYSTEM");
  const segmentBytes = parseSegmentSize(
    String((await queryReplicationRow(client, "SHOW wal_segment_size")).wal_segment_size),
  );
  const { server_version: serverVersion } = await queryReplicationRow(client, "SHOW server_version");
  const { restart_lsn: slot } = await queryReplicationRow(
    client,
    `READ_REPLICATION_SLOT "${slotName(ownSlot(options))}"`,
  );
  const end = parseLsn(String(xlogpos));
  const lowest = options.lowestCopy();
  const slotLsn = typeof slot === "string" ? parseLsn(slot) : end;
  // No node needs WAL before the lowest replica position, and the slot of a witness that was down can retain gigabytes.
  const candidateLsns = lowest === null ? [slotLsn, end] : [lowest, maxLsn(slotLsn, lowest), end];
  const starts = candidateLsns.filter((lsn) => lsn <= end).map((lsn) => lsn - (lsn % BigInt(segmentBytes)));
  return {
    systemIdentifier: String(systemid),
    serverVersion: String(serverVersion),
    segmentBytes,
    end,
    history: await fetchHistory(client, BigInt(String(timeline))),
    startLsns: [...new Set(starts)].sort((a, b) => (a < b ? -1 : 1)),
  };
}

async function fetchHistory(client: Awaited<ReturnType<typeof connectToLeader>>, timeline: Term): Promise<History> {
  if (timeline === 1n) return { timeline, ancestors: [] };
  const { content } = await queryReplicationRow(client, `TIMELINE_HISTORY ${timeline}`);
  const read = parseHistoryFile(timeline, Buffer.from(content as Buffer | string));
  if (read.kind !== "history") throw new Error(`the leader returned no valid history for timeline ${timeline}`);
  return read.history;
}

/** Parses a size as PostgreSQL displays it, such as `16MB`. */
function parseSegmentSize(text: string): number {
  const [, number = "", unit = ""] = /^(\d+)(MB|GB)$/.exec(text) ?? [];
  const bytes = Number(number) * 2 ** (unit === "GB" ? 30 : 20);
  if (bytes === 0) throw new Error(`the leader reported an invalid wal_segment_size: ${text}`);
  return bytes;
}
