import type { History } from "../../../../../src/core/wal/history.js";
import type { BackupType, BaseBackup } from "../../../../../src/postgres/backup_repository/repository.js";

export const at = (time: string): number => Date.parse(`${time}Z`);

/** Timeline 2 ends at LSN 1000. Timeline 3 never had a leader. */
export const HISTORY: History = { timeline: 4n, ancestors: [{ timeline: 2n, end: 1000n }] };

/** Full on Sunday, incremental on the other days. 2026-03-01 is a Sunday. */
export const WEEKLY = { full: "0 2 * * 0", incremental: "0 2 * * 1-6" };

export function backupAt(
  startedAtMs: number,
  type: BackupType,
  [timeline, lsn]: readonly [bigint, bigint],
  annotations: BaseBackup["annotations"] = {},
): BaseBackup {
  return {
    label: `${type}-${timeline}-${lsn}`,
    type,
    startedAtMs,
    stoppedAtMs: startedAtMs + 1000,
    start: { timeline, lsn: lsn - 1n },
    stop: { timeline, lsn },
    databaseBytes: 1,
    storedBytes: 1,
    annotations,
  };
}
