/** Turns the contents of the repository into the JSON of `quorate status` and `quorate backup list`. */

import { lookUp } from "../../../core/lookup.js";
import { formatLsn, type Lsn, maxLsn } from "../../../core/wal/lsn.js";
import type { BackupJson, BackupStatusJson, RecoverableJson } from "../../../json_output/backup.js";
import type { Gap } from "../../../postgres/backup_repository/continuity.js";
import type { BaseBackup } from "../../../postgres/backup_repository/repository.js";
import { ANNOTATION, gapAfter, type Situation, slotOf, upcoming, usable } from "../decide.js";

/** The WAL archive, as far as its continuity has been checked. */
export interface CheckedArchive {
  /** 0 before the first check. */
  readonly end: Lsn;
  readonly gaps: readonly Gap[];
  /** The last time at which all WAL is known to have been before the LSN, or 0. */
  readonly timeAt: (lsn: Lsn) => number;
}

export const isoTime = (ms: number): string => new Date(ms).toISOString();

export function backupJson(backup: BaseBackup, isUsable: boolean | null): BackupJson {
  const term = lookUp(backup.annotations, ANNOTATION.term) ?? "";
  const slotMs = slotOf(backup);
  return {
    label: backup.label,
    type: backup.type,
    started_at: isoTime(backup.startedAtMs),
    finished_at: isoTime(backup.stoppedAtMs),
    timeline: Number(backup.stop.timeline),
    stop_lsn: formatLsn(backup.stop.lsn),
    size_bytes: backup.databaseBytes,
    usable: isUsable,
    damaged: backup.isDamaged,
    node: lookUp(backup.annotations, ANNOTATION.node) ?? null,
    term: /^\d{1,10}$/.test(term) ? Number(term) : null,
    scheduled_at: slotMs === null ? null : isoTime(slotMs),
  };
}

const intact = (situation: Situation) => usable(situation).filter(({ isDamaged }) => isDamaged !== true);

/** Each range begins at the end of an intact backup, and ends at the next gap or with the checked WAL. */
export function recoverableJson(situation: Situation, archive: CheckedArchive): RecoverableJson | null {
  const backups = intact(situation);
  const checked = backups.filter(({ stop }) => stop.lsn <= archive.end).reverse();
  const byEnd = new Map<Lsn, RecoverableJson>();
  // The tool has checked the WAL of the newest backup itself.
  for (const backup of checked.length > 0 ? checked : backups.slice(0, 1)) {
    const end = gapAfter(backup, archive.gaps)?.from ?? maxLsn(archive.end, backup.stop.lsn);
    if (end < backup.stop.lsn) continue;
    const from = byEnd.get(end)?.from ?? isoTime(backup.stoppedAtMs);
    byEnd.set(end, { from, to: isoTime(Math.max(backup.stoppedAtMs, archive.timeAt(end))), to_lsn: formatLsn(end) });
  }
  const earlier = [...byEnd.values()];
  const newest = earlier.pop();
  return newest === undefined ? null : { ...newest, earlier };
}

export function repositorySummary(
  situation: Situation | null,
  archive: CheckedArchive,
): Pick<BackupStatusJson, "last" | "last_full" | "recoverable" | "next"> {
  if (situation === null) return { last: null, last_full: null, recoverable: null, next: null };
  const backups = intact(situation);
  const aged = (backup: BaseBackup | undefined) =>
    backup === undefined ? null : withAge(backupJson(backup, true), situation.nowMs);
  const [next] = upcoming(situation);
  return {
    last: aged(backups[0]),
    last_full: aged(backups.find(({ type }) => type === "full")),
    recoverable: recoverableJson(situation, archive),
    next: next === undefined ? null : { type: next.type, at: isoTime(next.atMs) },
  };
}

export function withAge(backup: BackupJson, nowMs: number): BackupJson & { age_ms: number } {
  return { ...backup, age_ms: Math.max(0, nowMs - Date.parse(backup.finished_at)) };
}
