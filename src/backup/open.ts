/** Chooses the driver for a configuration. Opening performs no I/O. */
import { join } from "node:path";
import type { OsUser } from "../platform/os_user.js";
import { BackrestReader } from "./pgbackrest/reader.js";
import { BackrestRepository } from "./pgbackrest/writer.js";
import type { LocalServer, ReadOnlyRepository, Repository } from "./repository.js";
import type { BackupConfig, RepositoryConfig } from "./settings.js";

interface Node {
  readonly user: OsUser;
  readonly stateDir: string;
}

export function openRepository(config: BackupConfig, { user, stateDir }: Node, server: LocalServer): Repository {
  return new BackrestRepository(config, { user, directory: join(stateDir, "backup") }, server);
}

/** Opens `restore_from`. The result has no method that writes to the repository. */
export function openReadOnly(config: RepositoryConfig, { user, stateDir }: Node): ReadOnlyRepository {
  return new BackrestReader(config, { user, directory: join(stateDir, "restore_from") });
}
