/**
 * Finds the LSN of a transaction, a restore point or the end of the archive. Which base backup precedes such a target
 * is otherwise unknown, and PostgreSQL would look for it only after that backup.
 */

import { Failure } from "../../../../core/failure.js";
import { formatLsn, type Lsn, minLsn, parseLsn } from "../../../../core/wal/lsn.js";
import { describeTarget, type ExactTarget, type RestorePlan } from "../../../../json_output/restored_copy.js";
import type { BaseBackup } from "../../../../postgres/backup_repository/repository.js";
import { isSegmentInHistory } from "../../../../postgres/backup_repository/restore_command.js";
import { parseSegmentName } from "../../../../postgres/data_directory/segment_name.js";
import {
  restorePointName,
  scanWal,
  transactionEnd,
  type WalSource,
} from "../../../../postgres/data_directory/wal_scan.js";
import type { WalkedRecord } from "../../../../postgres/data_directory/wal_walk.js";

/** Returns null if the target must be searched for. */
export function exactTargetOf({ request: { target }, leader }: RestorePlan): ExactTarget | null {
  if (target.kind === "time" || target.kind === "lsn") return target;
  return target.kind === "latest" && leader !== null ? { kind: "lsn", lsn: leader.lsn, inclusive: false } : null;
}

function limitOf(plan: RestorePlan): Lsn | null {
  const limit = plan.leader?.lsn ?? plan.branch_lsn;
  return limit === null ? null : parseLsn(limit);
}

/**
 * Searches the WAL after the newest backup first, and then between older ones. Of several restore points with one
 * name, the last counts.
 */
export async function findRecord(
  wal: WalSource,
  plan: RestorePlan,
  backups: readonly BaseBackup[],
): Promise<ExactTarget> {
  const { target } = plan.request;
  const matches = (record: WalkedRecord) =>
    target.kind === "name"
      ? restorePointName(record) === target.name
      : target.kind === "xid" && transactionEnd(record, wal.major)?.xid === target.xid;
  const missing: string[] = [];
  let limit = limitOf(plan);
  for (const { stop } of backups) {
    const hits: Lsn[] = [];
    const { endedAt } = await scanWal(wal, stop.lsn, (record) => {
      if (limit !== null && record.start >= limit) return true;
      if (record.start >= stop.lsn && matches(record)) hits.push(record.start);
      return target.kind === "xid" && hits.length > 0;
    });
    const hit = hits.at(-1);
    if (hit !== undefined)
      return { kind: "lsn", lsn: formatLsn(hit), inclusive: target.kind !== "xid" || target.inclusive };
    if (endedAt !== null && limit !== null) missing.push(endedAt);
    limit = stop.lsn;
  }
  const gaps = missing.length === 0 ? "" : ` The search ended early at the missing segment ${missing.join(", ")}.`;
  throw new Failure(
    "target_not_found",
    `could not restore to ${describeTarget(target)}: it is not in the WAL archive of timeline ` +
      `${plan.history.timeline}. The recoverable range begins at ${plan.recoverable_from}.${gaps}`,
  );
}

/** The last complete record in the last archived segment of the history. Replay fails at any gap before it. */
export async function findArchiveEnd(
  wal: WalSource,
  plan: RestorePlan,
  segments: readonly string[],
): Promise<ExactTarget> {
  const size = BigInt(wal.segmentBytes);
  const limit = limitOf(plan);
  let tried: Lsn | null = null;
  // Along one history, the names sort like the WAL. Parsing all of a large archive would block the sidecar for seconds.
  for (const name of [...segments].reverse()) {
    const segment = isSegmentInHistory(name, wal.history, size) ? parseSegmentName(name, size) : null;
    if (segment === null) continue;
    const from: Lsn = limit === null ? segment.number * size : minLsn(segment.number * size, limit - 1n);
    if (from === tried) continue;
    tried = from;
    let last: Lsn | null = null;
    await scanWal(wal, from, ({ start, end }) => {
      if (limit !== null && end > limit) return true;
      last = start;
      return false;
    });
    if (last !== null) return { kind: "lsn", lsn: formatLsn(last), inclusive: true };
  }
  throw new Failure("target_not_found", `the archive has no WAL of timeline ${plan.history.timeline}.`);
}
