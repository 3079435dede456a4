/**
 * Archives WAL to two repositories, with one pgBackRest call for each. A single call for both would stop at the first
 * file that either rejects: design/backups.md#two-repositories
 */

import { join } from "node:path";
import { exists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { readScript } from "../../platform/process/script_file.js";
import { shellQuote } from "../../platform/shell_quote.js";
import type { Archiver, Repository } from "./repository.js";
import { commandText } from "./restore_command.js";
import { type BackupConfig, type RepositoryConfig, repositoryId } from "./settings.js";
import { makePrivateDirectory, writeIfChanged } from "./tool_files.js";

const SCRIPT = readScript(new URL("dual_archiver.sh", import.meta.url));
/** A push may take this long, plus a second per MB. A backup to the other repository waits 60 s for its WAL. */
const PUSH_SECONDS = 20;

export const pushLimitMs = (bytes: bigint): number => (PUSH_SECONDS + Number(bytes >> 20n)) * 1000;

/** While this file exists, `archive_command` skips the repository. It has the name of the first skipped file. */
export function suspensionPath(stateDir: string, config: RepositoryConfig): string {
  return join(stateDir, "backup", `suspended.${repositoryId(config)}`);
}

export async function suspendedRepositories(stateDir: string, backup?: BackupConfig): Promise<BackupConfig[]> {
  const suspended: BackupConfig[] = [];
  for (const config of backup?.second === undefined ? [] : [backup, backup.second])
    if (await exists(suspensionPath(stateDir, config))) suspended.push(config);
  return suspended;
}

type Target = Archiver & Pick<Repository, "config">;

export function dualArchiver(first: Target, second: Target, node: { stateDir: string; user: OsUser }): Archiver {
  const directory = join(node.stateDir, "backup");
  // pgBackRest refuses a backup unless archive_command contains its name. After a change of location, the previous
  // script must not run: it would push to the new repository on the strength of the old one's ownership check.
  const script = join(directory, `pgbackrest_push.${repositoryId(first.config)}.${repositoryId(second.config)}.sh`);
  const variables = [first, second].flatMap(({ archiveCommand, config }, index) => [
    `push${index + 1}=${shellQuote(archiveCommand.replace(/%[p%]/g, (key) => (key === "%p" ? '"$1"' : "%")))}`,
    `suspended${index + 1}=${shellQuote(suspensionPath(node.stateDir, config))}`,
  ]);
  return {
    archiveCommand: `${commandText(["test", "-e", script])} && ${commandText(["sh", script])} %p`,
    configure: async () => {
      await makePrivateDirectory(directory, node.user);
      const results = await Promise.allSettled([first.configure(), second.configure()]);
      await writeIfChanged(script, [...variables, `push_seconds=${PUSH_SECONDS}`, SCRIPT].join("\n"), node.user);
      for (const result of results) if (result.status === "rejected") throw result.reason;
    },
  };
}
