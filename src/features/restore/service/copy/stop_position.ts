/** PostgreSQL does not store where it stopped at a recovery target. This finds that record, and the commits around it. */

import { Failure } from "../../../../core/failure.js";
import { formatLsn, type Lsn, maxLsn } from "../../../../core/wal/lsn.js";
import type { CommitJson, Reached } from "../../../../json_output/restored_copy.js";
import { formatMicros } from "../../../../platform/format.js";
import type { ControlData } from "../../../../postgres/data_directory/control_data.js";
import { historyAt } from "../../../../postgres/data_directory/history_file.js";
import { PAGE_BYTES } from "../../../../postgres/data_directory/wal_records.js";
import {
  scanWal,
  type TransactionEnd,
  transactionEnd,
  type WalSource,
} from "../../../../postgres/data_directory/wal_scan.js";
import { PAGE_HEADER_LONG_BYTES, type WalkedRecord } from "../../../../postgres/data_directory/wal_walk.js";
import type { StopPoint } from "../../../../postgres/private_server/options.js";

/** How far the commits before and after the target are searched for. */
const NEARBY_SEGMENTS = 32n;
const PAGE_HEADER_BYTES = 24n;

type Replayed = Pick<ControlData, "minRecoveryLsn" | "redoLsn">;

/** Applies the rules of `recoveryStopsBefore` and `recoveryStopsAfter` in PostgreSQL's xlogrecovery.c. */
export async function findReached(wal: WalSource, control: Replayed, stop: StopPoint): Promise<Reached> {
  const from = stop.kind === "lsn" ? stop.lsn : maxLsn(control.minRecoveryLsn, control.redoLsn);
  const isStop = (record: WalkedRecord) => {
    if (record.start < from) return false;
    if (stop.kind === "lsn") return true;
    const micros = transactionEnd(record, wal.major)?.micros;
    return micros !== undefined && (stop.inclusive ? micros > stop.micros : micros >= stop.micros);
  };
  const { found, endedAt } = await scanWal(wal, from, isStop);
  if (found === null)
    throw new Failure("target_not_reached", `could not find the recovery target in the WAL before ${endedAt}`);
  const lsn = stop.kind === "lsn" && stop.inclusive ? found.end : endBefore(found.start, BigInt(wal.segmentBytes));
  return {
    timeline: Number(historyAt(wal.history, lsn - 1n).timeline),
    lsn: formatLsn(lsn),
    last_commit: await commitBefore(wal, lsn),
    first_omitted_commit: await commitAfter(wal, lsn),
    readable: true,
  };
}

/** The end of the preceding record, which is before the page header if this record is the first on its page. */
function endBefore(start: Lsn, segmentBytes: bigint): Lsn {
  const page = start - (start % BigInt(PAGE_BYTES));
  const header = page % segmentBytes === 0n ? BigInt(PAGE_HEADER_LONG_BYTES) : PAGE_HEADER_BYTES;
  return start === page + header ? page : start;
}

/** The last commit that begins before the LSN, within a few segments. */
export async function commitBefore(wal: WalSource, lsn: Lsn): Promise<CommitJson | null> {
  const size = BigInt(wal.segmentBytes);
  const first = (lsn - 1n) / size;
  for (let number = first; number > 0n && number > first - NEARBY_SEGMENTS; number--) {
    const limit = number === first ? lsn : (number + 1n) * size;
    const commits: TransactionEnd[] = [];
    let hasRecords = false;
    const { endedAt } = await scanWal(wal, number * size, (record) => {
      if (record.start >= limit) return true;
      hasRecords = true;
      const end = transactionEnd(record, wal.major);
      if (end?.committed === true) commits[0] = end;
      return record.end >= limit;
    });
    if (commits[0] !== undefined) return commitJson(commits[0]);
    if (endedAt !== null && !hasRecords) break;
  }
  return null;
}

async function commitAfter(wal: WalSource, lsn: Lsn): Promise<CommitJson | null> {
  const limit = lsn + NEARBY_SEGMENTS * BigInt(wal.segmentBytes);
  const { found } = await scanWal(
    wal,
    lsn,
    (record) => record.start >= limit || (record.start >= lsn && transactionEnd(record, wal.major)?.committed === true),
  );
  const end = found && transactionEnd(found, wal.major);
  return end?.committed === true ? commitJson(end) : null;
}

function commitJson({ xid, micros, lsn }: TransactionEnd): CommitJson {
  return { xid, time: formatMicros(micros), lsn: formatLsn(lsn) };
}
