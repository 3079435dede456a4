/** The results of `quorate backup verify` that are stored with the backups. */
import { lookUp } from "../../core/lookup.js";
import type { BaseBackup } from "./repository.js";

/** The annotation, `failed` or `passed`. It is stored in the repository, so it must not change. */
export const VERDICT = "quorate-verification";

const verdictOf = ({ annotations }: BaseBackup) => lookUp(annotations, VERDICT);
const fullBackupOf = ({ label }: BaseBackup) => label.split("_")[0];

/** A full backup shares its files with those that build on it, so one failure marks all of them until each has passed. */
export function withVerdicts(backups: readonly BaseBackup[]): BaseBackup[] {
  const failed = new Set(backups.filter((backup) => verdictOf(backup) === "failed").map(fullBackupOf));
  return backups.map((backup) =>
    failed.has(fullBackupOf(backup)) && verdictOf(backup) !== "passed"
      ? { ...backup, isDamaged: true, failedVerification: true }
      : backup,
  );
}
