import { contains, type History } from "../../core/wal/history.js";
import type { Lsn } from "../../core/wal/lsn.js";
import type { BaseBackup } from "./repository.js";

/** A restore point or a transaction ID has no known position, so the caller decides which backups to try. */
export type BackupBound =
  | { readonly kind: "latest" }
  | { readonly kind: "time"; readonly atMs: number }
  | { readonly kind: "lsn"; readonly lsn: Lsn };

/** The backups from which recovery along `history` can stop at the target, newest first. */
export function usableBackups(backups: readonly BaseBackup[], history: History, target: BackupBound): BaseBackup[] {
  return backups
    .filter((backup) => contains(history, backup.start) && contains(history, backup.stop) && endsBy(backup, target))
    .sort((a, b) => Number(b.stop.lsn - a.stop.lsn));
}

/** The intact, usable backup that needs the least replay, or null. */
export function chooseBackup(backups: readonly BaseBackup[], history: History, target: BackupBound): BaseBackup | null {
  return usableBackups(backups, history, target).find(({ isDamaged }) => isDamaged !== true) ?? null;
}

function endsBy({ stop, stoppedAtMs }: BaseBackup, target: BackupBound): boolean {
  if (target.kind === "latest") return true;
  return target.kind === "time" ? stoppedAtMs <= target.atMs : stop.lsn <= target.lsn;
}
