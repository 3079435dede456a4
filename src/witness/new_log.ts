/**
 * Initializes the WAL of a witness from the leader, next to any existing WAL. It is complete when it reaches the
 * leader's WAL end.
 */

import type { History } from "../core/log/history.js";
import { formatLsn, type Lsn, maxLsn, parseLsn } from "../core/log/lsn.js";
import type { Term } from "../core/log/position.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { hasCode } from "../platform/errors.js";
import { parseHistoryFile } from "../postgres/data_directory/history_file.js";
import { slotName } from "../postgres/replication/slots.js";
import { clientOf, rowOf } from "../postgres/wal_stream/leader_client.js";
import { stream, WAL_REMOVED } from "../postgres/wal_stream/stream.js";
import type { WitnessOptions } from "./options.js";
import { NotWritten, WalLog } from "./wal_log.js";

/** A leader of an older version never writes the ruleset message. */
const RULES_WITHIN_MS = 30_000;

export interface NewLogOptions {
  readonly witness: WitnessOptions;
  readonly dir: string;
  readonly leader: NodeId;
  readonly term: Term;
  readonly signal: AbortSignal;
  readonly progress: (percent: number) => void;
}

/** @throws if streaming fails or is cancelled before it reaches the leader's WAL end. */
export async function newLog(options: NewLogOptions): Promise<WalLog> {
  const { witness, leader, term, signal } = options;
  const name = `${witness.self}-witness-clone@${term}`;
  const client = await clientOf(leader, name, witness, signal);
  const facts = await factsOf(client, witness).finally(() => client.end());
  for (const from of facts.beginnings) {
    const log = await WalLog.begin(options.dir, witness.user, { ...facts, from });
    try {
      await fill(options, log, name, facts.end);
      return log;
    } catch (error) {
      await log.close();
      // Try a later start LSN if the leader no longer has the WAL that the slowest data node needs, or it does not fit
      // on this disk.
      const isTooLong = error instanceof NotWritten && from !== facts.beginnings.at(-1);
      if (!isTooLong && !hasCode(error, WAL_REMOVED)) throw error;
    }
  }
  throw new Error(`leader ${leader} has already removed the WAL that the witness would start from`);
}

async function fill({ witness, leader, signal, progress }: NewLogOptions, log: WalLog, name: string, end: Lsn) {
  const client = await clientOf(leader, name, witness, signal);
  const enough = new AbortController();
  const isThere = () => log.flushedTo >= end && log.position !== null && log.rulesKept.text !== "";
  const late = setTimeout(() => enough.abort(), RULES_WITHIN_MS);
  const hear = () => {
    const [done, all] = [Number(log.flushedTo - log.from), Number(end - log.from)];
    progress(all <= 0 ? 100 : Math.min(100, Math.round((100 * done) / all)));
    if (isThere()) enough.abort();
    // A large backlog can take any time. The timeout applies only to the ruleset message, once all other WAL has
    // arrived.
    else if (log.flushedTo < end) late.refresh();
  };
  try {
    await stream({ client, log, slot: null, signal: AbortSignal.any([signal, enough.signal]), moved: hear });
  } finally {
    clearTimeout(late);
    client.end().catch(() => undefined);
  }
  signal.throwIfAborted();
  if (isThere()) return;
  if (log.flushedTo >= end)
    throw new Error(
      `no ruleset message received in the WAL of leader ${leader}, which runs an older version of Quorate. Hint: ` +
        "upgrade that node.",
    );
  throw new Error(`replication connection to ${leader} closed at ${formatLsn(log.flushedTo)}`);
}

async function factsOf(
  client: Awaited<ReturnType<typeof clientOf>>,
  { self: id, incarnation, lowestCopy }: WitnessOptions,
) {
  const { systemid, timeline, xlogpos } = await rowOf(client, "IDENTIFY_SYSTEM");
  const segmentBytes = bytesOf(String((await rowOf(client, "SHOW wal_segment_size")).wal_segment_size));
  const { server_version: serverVersion } = await rowOf(client, "SHOW server_version");
  const { restart_lsn: slot } = await rowOf(client, `READ_REPLICATION_SLOT "${slotName({ id, incarnation })}"`);
  const end = parseLsn(String(xlogpos));
  const lowest = lowestCopy();
  const held = typeof slot === "string" ? parseLsn(slot) : end;
  // No node needs WAL before the lowest replica position, and the slot of a witness that was down can retain gigabytes.
  const known = lowest === null ? [held, end] : [lowest, maxLsn(held, lowest), end];
  const starts = known.filter((lsn) => lsn <= end).map((lsn) => lsn - (lsn % BigInt(segmentBytes)));
  return {
    systemIdentifier: String(systemid),
    serverVersion: String(serverVersion),
    segmentBytes,
    end,
    history: await historyOf(client, BigInt(String(timeline))),
    beginnings: [...new Set(starts)].sort((a, b) => (a < b ? -1 : 1)),
  };
}

async function historyOf(client: Awaited<ReturnType<typeof clientOf>>, timeline: Term): Promise<History> {
  if (timeline === 1n) return { timeline, ancestors: [] };
  const { content } = await rowOf(client, `TIMELINE_HISTORY ${timeline}`);
  const read = parseHistoryFile(timeline, Buffer.from(content as Buffer | string));
  if (read.kind !== "history") throw new Error(`the leader returned no valid history for timeline ${timeline}`);
  return read.history;
}

/** Parses a size as PostgreSQL displays it, such as `16MB`. */
function bytesOf(shown: string): number {
  const [, number = "", unit = ""] = /^(\d+)(MB|GB)$/.exec(shown) ?? [];
  const bytes = Number(number) * 2 ** (unit === "GB" ? 30 : 20);
  if (bytes === 0) throw new Error(`the leader reported an invalid wal_segment_size: ${shown}`);
  return bytes;
}
