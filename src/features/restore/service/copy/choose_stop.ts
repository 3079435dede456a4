/** Reads the WAL before a recovery target, and chooses the record at which replay stops. */

import { Failure } from "../../../../core/failure.js";
import { formatLsn, type Lsn, maxLsn, parseLsn } from "../../../../core/wal/lsn.js";
import {
  describeTarget,
  type ExactTarget,
  parseMicros,
  type RestorePlan,
} from "../../../../json_output/restored_copy.js";
import type { BaseBackup } from "../../../../postgres/backup_repository/repository.js";
import { isSegmentInHistory } from "../../../../postgres/backup_repository/restore_command.js";
import { parseSegmentName } from "../../../../postgres/data_directory/segment_name.js";
import { scanWal, transactionEnd, type WalSource } from "../../../../postgres/data_directory/wal_scan.js";
import type { WalkedRecord } from "../../../../postgres/data_directory/wal_walk.js";
import type { CopyMarker } from "./copy_marker.js";
import { OpenTransactions } from "./open_transactions.js";

/** How much WAL before the target is read. `inspectCopy` reports the effects that began earlier. */
const WINDOW_BYTES = 2n ** 30n;

export interface StopSearch {
  readonly wal: WalSource;
  readonly plan: RestorePlan;
  readonly target: ExactTarget;
  readonly backup: BaseBackup;
  readonly segments: () => Promise<readonly string[]>;
}

export type ChosenStop = Pick<CopyMarker, "unlocked_before" | "ends_with_archive"> & { readonly stop: ExactTarget };

/** Returns the target itself if the WAL does not reach it. Replay then finds the first missing segment. */
export async function chooseStop(search: StopSearch): Promise<ChosenStop> {
  const { wal, plan, target, backup } = search;
  const open = new OpenTransactions(wal.major);
  const bound = target.kind === "lsn" ? parseLsn(target.lsn) : parseMicros(target.time) + (target.inclusive ? 1n : 0n);
  const branch = plan.branch_lsn === null ? null : parseLsn(plan.branch_lsn);
  const isUndecided = ({ end }: WalkedRecord) => branch !== null && end > branch;
  const inclusive = target.kind === "lsn" && target.inclusive;
  let last = 0n;
  const visit = (record: WalkedRecord, body: Buffer | null) => {
    if (isUndecided(record)) return true;
    const isTarget =
      (target.kind === "lsn" ? record.start : (transactionEnd(record, wal.major)?.micros ?? 0n)) >= bound;
    if (!isTarget || inclusive) open.add(record, body);
    last = record.start;
    return isTarget;
  };
  const near = target.kind === "lsn" ? bound : await approach(wal, backup.start.lsn, bound);
  const { found, endedAt } = await scanWal(wal, maxLsn(backup.start.lsn, near - WINDOW_BYTES), visit, open.keeps);
  const hasEnded = found === null || isUndecided(found);
  if (hasEnded && (target.kind === "lsn" || last < backup.stop.lsn || !(await mayEndAt(endedAt, search))))
    return { stop: target };
  const drop = open.unavoidableDrop(backup.stop.lsn);
  if (drop !== undefined)
    throw new Failure(
      "target_within_drop",
      `could not restore to ${describeTarget(plan.request.target)}: ${drop.statement} in transaction ${drop.xid} ` +
        `took effect at LSN ${formatLsn(drop.lsn)}, before later commits that this target includes`,
      { hint: `to stop before the drop and those commits, use --to-lsn ${formatLsn(drop.lsn)} --before` },
    );
  const avoided = open.firstAvoidable(backup.stop.lsn);
  return {
    stop: { kind: "lsn", lsn: formatLsn(avoided ?? last), inclusive: avoided === null && (hasEnded || inclusive) },
    unlocked_before: open.unlockedBefore === null ? undefined : formatLsn(open.unlockedBefore),
    ends_with_archive: hasEnded,
  };
}

/** Finds an LSN shortly before the time, by reading a logarithmic number of segments. */
async function approach(wal: WalSource, from: Lsn, micros: bigint): Promise<Lsn> {
  const isEarlier = async (lsn: Lsn) => {
    const { found } = await scanWal(wal, lsn, (record) => transactionEnd(record, wal.major) !== null);
    return found !== null && (transactionEnd(found, wal.major)?.micros ?? micros) < micros;
  };
  let [lsn, step] = [from, WINDOW_BYTES];
  for (; await isEarlier(lsn + step); step *= 2n) lsn += step;
  for (step /= 2n; lsn > from && step >= WINDOW_BYTES / 8n; step /= 2n) if (await isEarlier(lsn + step)) lsn += step;
  return lsn;
}

/**
 * A time needs no later commit if the leader has observed that all WAL up to that time precedes the missing segment.
 * Without a leader, the archive has all that is left, provided that it really ends here.
 */
async function mayEndAt(missing: string | null, { wal, plan, segments }: StopSearch): Promise<boolean> {
  if (missing === null) return true;
  const size = BigInt(wal.segmentBytes);
  if (plan.leader === null)
    return !(await segments()).some((name) => name >= missing && isSegmentInHistory(name, wal.history, size));
  const end = (parseSegmentName(missing, size)?.number ?? 0n) * size;
  return plan.range_end_lsn !== undefined && end >= parseLsn(plan.range_end_lsn);
}
