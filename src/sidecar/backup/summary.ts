/** Turns the contents of the repository into the JSON of `quorate status` and `quorate backup list`. */

import type { BackupJson, BackupStatusJson, RecoverableJson } from "../../api/backup_schemas.js";
import type { BaseBackup } from "../../backup/repository.js";
import { lookUp } from "../../core/lookup.js";
import { formatLsn, type Lsn, maxLsn } from "../../core/wal/lsn.js";
import { ANNOTATION, type Situation, slotOf, upcoming, usable } from "./decision.js";

/** How far the WAL archive reaches, if known. */
export interface ArchiveEnd {
  readonly lsn: Lsn | null;
  readonly atMs: number | null;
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
    node: lookUp(backup.annotations, ANNOTATION.node) ?? null,
    term: /^\d{1,10}$/.test(term) ? Number(term) : null,
    scheduled_at: slotMs === null ? null : isoTime(slotMs),
  };
}

/** The tool has checked that the WAL of each backup is archived, so the range includes the newest backup's end. */
export function recoverableJson(situation: Situation, end: ArchiveEnd): RecoverableJson | null {
  const backups = usable(situation);
  const [newest, oldest] = [backups[0], backups.at(-1)];
  if (newest === undefined || oldest === undefined) return null;
  return {
    from: isoTime(oldest.stoppedAtMs),
    to: isoTime(Math.max(newest.stoppedAtMs, end.atMs ?? 0)),
    to_lsn: formatLsn(maxLsn(newest.stop.lsn, end.lsn ?? 0n)),
  };
}

export function repositorySummary(
  situation: Situation | null,
  end: ArchiveEnd,
): Pick<BackupStatusJson, "last" | "last_full" | "recoverable" | "next"> {
  if (situation === null) return { last: null, last_full: null, recoverable: null, next: null };
  const backups = usable(situation);
  const aged = (backup: BaseBackup | undefined) =>
    backup === undefined ? null : withAge(backupJson(backup, true), situation.nowMs);
  const [next] = upcoming(situation);
  return {
    last: aged(backups[0]),
    last_full: aged(backups.find(({ type }) => type === "full")),
    recoverable: recoverableJson(situation, end),
    next: next === undefined ? null : { type: next.type, at: isoTime(next.atMs) },
  };
}

export function withAge(backup: BackupJson, nowMs: number): BackupJson & { age_ms: number } {
  return { ...backup, age_ms: Math.max(0, nowMs - Date.parse(backup.finished_at)) };
}
