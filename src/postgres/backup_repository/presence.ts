/**
 * Distinguishes a repository that has disappeared from a new one. A mount point without its file system is an empty
 * directory, and WAL that is archived into it leaves a gap in the real archive.
 */

import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { exists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { Repository } from "./repository.js";
import { describeRepository, type RepositoryConfig, repositoryId } from "./settings.js";
import { makePrivateDirectory, writeIfChanged } from "./tool_files.js";

interface Node {
  readonly stateDir: string;
  readonly user: OsUser;
}

function markerPath(config: RepositoryConfig, { stateDir }: Node): string {
  return join(stateDir, "backup", `initialized.${repositoryId(config)}`);
}

export async function recordPresence(config: RepositoryConfig, node: Node): Promise<void> {
  const path = markerPath(config, node);
  await makePrivateDirectory(dirname(path), node.user);
  await writeIfChanged(path, `${describeRepository(config)}\n`, node.user);
}

/** Returns a repository whose listings reject if it was initialized and no longer is, until `initialize` is called. */
export function withPresenceCheck(repository: Repository, node: Node): Repository {
  const { config } = repository;
  const list: Repository["list"] = async (signal) => {
    // Read first, because the stanza may be created during the listing.
    const wasPresent = await exists(markerPath(config, node));
    const contents = await repository.list(signal);
    const isPresent = contents?.systemIdentifier != null;
    if (isPresent && !wasPresent) await recordPresence(config, node);
    if (isPresent || !wasPresent) return contents;
    throw new Failure("backup_repository_missing", `${describeRepository(config)} has disappeared`, {
      hint:
        "mount or reconnect its storage. Only if the backups are lost for good, run quorate backup now " +
        "--new-repository",
    });
  };
  const timelines: Repository["timelines"] = async (signal) => {
    const listed = await repository.timelines(signal);
    if (listed.withWal.length === 0) await list(signal);
    return listed;
  };
  const initialize: Repository["initialize"] = async (signal) => {
    await repository.initialize(signal);
    await rm(markerPath(config, node), { force: true });
  };
  return Object.assign(Object.create(repository), { list, timelines, initialize });
}
