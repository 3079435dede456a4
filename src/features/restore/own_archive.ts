import { ownRepositories } from "../../postgres/backup_repository/read_each.js";
import { describeRepository } from "../../postgres/backup_repository/settings.js";
import type { Repositories } from "../../postgres/backup_repository/source.js";
import type { RecoveryRefusal } from "./decide/interlocks.js";

/** For a new copy. The WAL of an earlier one may have the same names as the original's, with other contents. */
export async function checkOwnArchiveIsEmpty(own: Repositories, signal: AbortSignal): Promise<RecoveryRefusal | null> {
  for (const repository of ownRepositories(own))
    if ((await repository.list(signal))?.archive != null)
      return {
        code: "repository_not_empty",
        reason: `a copy needs an empty repository of its own, but ${describeRepository(repository.config)} has WAL`,
        nextStep: "set backup to an unused stanza or repository on every node, and run quorate reload --all",
      };
  return null;
}
