/** An upgrade keeps the system identifier, so a repository can hold several versions: design/upgrade.md#backups */
import { join } from "node:path";
import { readIfExists } from "../../platform/exists.js";
import type { BaseBackup, Repository, RepositoryContents } from "./repository.js";

/** Oldest first. For ownership, forks and retention, never for recovery. */
export function backupsOfAllVersions(contents: RepositoryContents | null | undefined): readonly BaseBackup[] {
  return [...(contents?.beforeUpgrade ?? []), ...(contents?.backups ?? [])];
}

/** Returns a repository that offers no backup and no WAL while its major version is older than the node's data. */
export function withVersionCheck(repository: Repository, dataDir: string): Repository {
  const list: Repository["list"] = async (signal) => {
    const contents = await repository.list(signal);
    const major = Number.parseInt((await readIfExists(join(dataDir, "PG_VERSION"))) ?? "", 10);
    if (contents?.major == null || Number.isNaN(major) || contents.major === major) return contents;
    if (contents.major > major) return { ...contents, upgradedTo: contents.major };
    return {
      ...contents,
      needsUpgrade: true,
      beforeUpgrade: backupsOfAllVersions(contents),
      backups: [],
      archive: null,
    };
  };
  return Object.assign(Object.create(repository), { list });
}
