/** Compares the WAL of a source with that of the directory that is kept. */
import type { Lsn } from "../../../../core/wal/lsn.js";
import { historyAt } from "../../../../postgres/data_directory/history_file.js";
import { relationOf, type WalExtent } from "../../decide/last_copy.js";
import type { OwnWal } from "./own_wal.js";

/** Each record has a checksum and the LSN of its predecessor, so two histories cannot share this much again. */
const COMPARED_BYTES = 8192;

export type SegmentReader = (number: bigint) => Promise<Buffer | null>;

export async function compareWithOwn(own: OwnWal, source: WalExtent, read: SegmentReader) {
  const { files, end } = own;
  const history = historyAt(files?.history ?? source.history, end.lsn - 1n);
  const relation = relationOf({ history, end }, source);
  if (relation === "diverged" || files === null || !own.hasCheckpoint) return relation;
  const common: Lsn = relation === "ahead" ? end.lsn : source.end.lsn;
  const number = (common - 1n) / files.segmentBytes;
  const start = number * files.segmentBytes;
  if ((await files.header(start)) === null) return relation;
  const [ours, theirs] = [await files.read(start, Buffer.alloc(Number(common - start))), await read(number)];
  // After a segment switch, only zeros follow.
  const to = ours.findLastIndex((byte) => byte !== 0) + 1;
  const from = Math.max(0, to - COMPARED_BYTES);
  return theirs === null || ours.subarray(from, to).equals(theirs.subarray(from, to)) ? relation : "diverged";
}
