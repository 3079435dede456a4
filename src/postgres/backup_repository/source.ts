/** Chooses between a node's own repository and `restore_from`. */
import { Failure } from "../../core/failure.js";
import { backupsOfAllVersions } from "./major_version.js";
import { ownRepositories, readEach } from "./read_each.js";
import type { ReadOnlyRepository } from "./repository.js";

export interface Repositories {
  readonly repository?: ReadOnlyRepository | undefined;
  readonly second?: ReadOnlyRepository | undefined;
  readonly restoreFrom?: ReadOnlyRepository | undefined;
}

export interface Source {
  readonly repositories: readonly ReadOnlyRepository[];
  /** The source is `restore_from`. */
  readonly isCopy: boolean;
}

/** A copy that has backups of its own returns to those: the original's would discard all its changes. */
export async function chooseSource(node: Repositories, signal: AbortSignal): Promise<Source> {
  const own = ownRepositories(node);
  if (node.restoreFrom !== undefined) {
    const { read, failed } = await readEach(own, signal, (repository, limit) => repository.list(limit));
    let hasBackups = read.some(({ value }) => backupsOfAllVersions(value).length > 0);
    // The other repository may only have been slower.
    for (const { repository } of failed) hasBackups ||= backupsOfAllVersions(await repository.list(signal)).length > 0;
    if (!hasBackups) return { repositories: [node.restoreFrom], isCopy: true };
  }
  if (own.length > 0) return { repositories: own, isCopy: false };
  throw new Failure("backup_not_configured", "no backup repository is configured", {
    hint: "add the section backup or restore_from, and reload the configuration",
  });
}

/** The backups of all readable repositories, ending with the one whose annotations are the most current. */
export async function listAllBackups(
  repositories: readonly ReadOnlyRepository[],
  signal: AbortSignal,
  { needsAll = false } = {},
) {
  const { read, failed } = await readEach(repositories, signal, (each, limit) => each.list(limit), { needsAll });
  // The leader updates the annotations in a repository for as long as it archives there, so the longer archive is last.
  const lastOf = ({ value }: (typeof read)[number]) => value?.archive?.last ?? "";
  const ordered = read.toReversed().sort((a, b) => lastOf(a).localeCompare(lastOf(b), "en"));
  return { backups: ordered.flatMap(({ value }) => backupsOfAllVersions(value)), failed };
}
