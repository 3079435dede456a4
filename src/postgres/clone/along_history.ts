/**
 * Stores WAL that is read from the segment files of a history. A segment in which timelines end exists for certain only
 * under the name of the last one, so the timeline of each byte follows from its LSN.
 */
import type { History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { segmentTimeline } from "../data_directory/wal_scan.js";
import type { PgWalSink } from "../wal_stream/pg_wal_sink.js";
import type { WalSink } from "../wal_stream/stream.js";

export interface LeaderHistory {
  readonly history: History;
  /** As the leader has it. */
  readonly historyFile: Buffer;
}

/** Stores the part of `bytes` that the sink lacks, and switches timelines as streaming would. */
export async function appendWal(sink: PgWalSink, start: Lsn, bytes: Buffer, leader: LeaderHistory): Promise<void> {
  const { ancestors } = leader.history;
  const end = start + BigInt(bytes.length);
  while (sink.flushedTo < end) {
    const index = ancestors.findIndex(({ timeline }) => timeline === sink.timeline);
    const switchPoint = ancestors[index]?.end ?? end;
    if (switchPoint < sink.flushedTo) throw new Error("the local WAL is not in the leader's timeline history");
    if (switchPoint > sink.flushedTo) {
      const until = switchPoint < end ? switchPoint : end;
      await sink.append(sink.timeline, [bytes.subarray(Number(sink.flushedTo - start), Number(until - start))]);
      continue;
    }
    const timeline = ancestors[index + 1]?.timeline ?? leader.history.timeline;
    const history = { timeline, ancestors: ancestors.slice(0, index + 1) };
    await sink.branch(history, switchPoint, firstEntries(leader.historyFile, index + 1));
  }
}

/** Returns the start of the segment in which the sink ends. */
export function segmentStartOf({ flushedTo, segmentBytes }: PgWalSink): Lsn {
  return flushedTo - (flushedTo % BigInt(segmentBytes));
}

/**
 * For one connection, which starts on the last timeline of the sink's current segment. For an earlier one, a walsender
 * opens the file of its direct successor, which the server may lack after another promotion within that segment.
 * Starting at a segment boundary also keeps a message from spanning a segment that fails in this way.
 */
export function alongHistory(sink: PgWalSink, leader: LeaderHistory): WalSink {
  const size = BigInt(sink.segmentBytes);
  const log = {
    segmentBytes: sink.segmentBytes,
    flushedTo: segmentStartOf(sink),
    resume: async () => ({ timeline: segmentTimeline(leader.history, log.flushedTo / size, size), lsn: log.flushedTo }),
    append: async (_: unknown, chunks: readonly Buffer[]) => {
      for (const chunk of chunks) {
        await appendWal(sink, log.flushedTo, chunk, leader);
        log.flushedTo += BigInt(chunk.length);
      }
    },
    // `appendWal` switches with the first byte of the next timeline.
    branch: async () => undefined,
  };
  return log;
}

/** A history file begins with that of its parent. The bytes matter, since this node may later archive the file. */
function firstEntries(historyFile: Buffer, count: number): Buffer {
  const text = historyFile.toString("latin1");
  const last = [...text.matchAll(/^[ \t]*\d.*\n/gm)][count - 1];
  return last === undefined ? historyFile : historyFile.subarray(0, last.index + last[0].length);
}
