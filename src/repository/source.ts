/** Chooses between a node's own repository and `restore_from`. */
import { CodedError } from "../platform/errors.js";
import type { ReadOnlyRepository } from "./repository.js";

export interface Repositories {
  readonly repository?: ReadOnlyRepository | undefined;
  readonly restoreFrom?: ReadOnlyRepository | undefined;
}

export interface Source {
  readonly repository: ReadOnlyRepository;
  /** The source is `restore_from`. */
  readonly isCopy: boolean;
}

/** A copy that has backups of its own returns to those: the original's would discard all its changes. */
export async function chooseSource({ repository, restoreFrom }: Repositories, signal: AbortSignal): Promise<Source> {
  if (restoreFrom !== undefined && ((await repository?.list(signal))?.backups.length ?? 0) === 0)
    return { repository: restoreFrom, isCopy: true };
  if (repository !== undefined) return { repository, isCopy: false };
  throw new CodedError(
    "backup_not_configured",
    "no backup repository is configured. Hint: add the section backup or restore_from, and reload the configuration.",
  );
}
