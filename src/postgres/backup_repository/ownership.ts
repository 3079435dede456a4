/**
 * Keeps a cluster out of another cluster's repository. A copy has the system identifier of its original, so the tool
 * would accept its WAL and its backups: design/backups.md#recovery-from-an-empty-cluster
 */

import { createHash } from "node:crypto";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { exists, readIfExists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { backupsOfAllVersions } from "./major_version.js";
import type { BaseBackup, Repository } from "./repository.js";
import { commandText } from "./restore_command.js";
import { type BackupConfig, describeRepository, type RepositoryConfig, repositoryId } from "./settings.js";
import { makePrivateDirectory, writeIfChanged } from "./tool_files.js";

/** Stored in the repository, so the names must not change. */
const ANNOTATION = { cluster: "quorate-cluster", copy: "quorate-copy" } as const;
/** In the data directory of a cluster that was made from `restore_from`, and thus in its clones and backups. */
const COPY_MARKER = "quorate_copy_id";
/** Next to it: a digest of the archive_command with which the original took the backup. */
const ORIGINAL_COMMAND = "quorate_original_archive";

export interface Owner {
  readonly cluster: string;
  /** Distinguishes a copy from an original of the same name. Null for an original. */
  readonly copy: string | null;
}

export interface Claimant {
  readonly cluster: string;
  readonly dataDir: string;
  readonly stateDir: string;
  readonly user: OsUser;
  readonly hasRestoreFrom: boolean;
}

export function markAsCopy(dataDir: string, id: string, user: OsUser): Promise<void> {
  return writeFileDurably({ path: join(dataDir, COPY_MARKER), content: `${id}\n`, user });
}

/** Returns null unless the data descends from `restore_from`. */
export function readCopyId(dataDir: string): Promise<string | null> {
  return readLine(join(dataDir, COPY_MARKER));
}

export function recordOriginalCommand(dataDir: string, archiveCommand: string, user: OsUser): Promise<void> {
  return writeFileDurably({ path: join(dataDir, ORIGINAL_COMMAND), content: `${digest(archiveCommand)}\n`, user });
}

/** Whether this data is a copy, and the command is its original's. Nothing else identifies a command's archive. */
export async function isOriginalCommand(dataDir: string, archiveCommand: string): Promise<boolean> {
  return (await readLine(join(dataDir, ORIGINAL_COMMAND))) === digest(archiveCommand);
}

async function readLine(path: string): Promise<string | null> {
  return (await readIfExists(path))?.trim() ?? null;
}

function digest(text: string): string {
  return createHash("sha256").update(text.trim()).digest("hex").slice(0, 12);
}

export function ownerAnnotations({ cluster, copy }: Owner): Record<string, string> {
  return copy === null ? { [ANNOTATION.cluster]: cluster } : { [ANNOTATION.cluster]: cluster, [ANNOTATION.copy]: copy };
}

/** Returns null for a backup that no sidecar has annotated. */
export function ownerOf({ annotations }: Pick<BaseBackup, "annotations">): Owner | null {
  const cluster = lookUp(annotations, ANNOTATION.cluster);
  return cluster === undefined ? null : { cluster, copy: lookUp(annotations, ANNOTATION.copy) ?? null };
}

/**
 * Describes whose backups these are; null if this cluster may use the repository. One backup of its own is enough, so
 * another cluster cannot take a repository away.
 * @param data null on a node without data.
 */
export function findOtherOwner(
  backups: readonly Pick<BaseBackup, "annotations">[],
  { cluster, hasRestoreFrom }: Pick<Claimant, "cluster" | "hasRestoreFrom">,
  data: Pick<Owner, "copy"> | null,
): string | null {
  const isCopy = data === null ? hasRestoreFrom : data.copy !== null;
  const isOwn = (owner: Owner) =>
    owner.cluster === cluster && (data === null ? !isCopy || owner.copy !== null : owner.copy === data.copy);
  const owners = backups.flatMap((backup) => ownerOf(backup) ?? []);
  if (backups.length === 0 || owners.some(isOwn)) return null;
  const other = owners.at(-1);
  if (other === undefined) return isCopy ? "has backups that this copy did not take" : null;
  return `belongs to ${other.cluster === cluster ? "another cluster named" : "cluster"} ${other.cluster}`;
}

/**
 * Returns a repository whose `list` rejects if it belongs to another cluster. Every backup, expiration and restore
 * begins with that call. Its `archiveCommand` fails until a call has succeeded on this node.
 */
export function withOwnershipCheck(repository: Repository, claimant: Claimant): Repository {
  const { dataDir, stateDir, user } = claimant;
  const confirmation = confirmationPath(stateDir, repository.config);
  const list: Repository["list"] = async (signal) => {
    const contents = await repository.list(signal).catch(async (error: unknown) => {
      // Unlike pgBackRest, a user's command would archive into the empty location.
      if (repository.config.tool === "command" && hasCode(error, "backup_repository_missing"))
        await rm(confirmation, { force: true });
      throw error;
    });
    const data = (await exists(join(dataDir, "PG_VERSION"))) ? { copy: await readCopyId(dataDir) } : null;
    const other = findOtherOwner(backupsOfAllVersions(contents), claimant, data);
    if (other !== null) {
      await rm(confirmation, { force: true });
      throw new Failure(
        "repository_not_owned",
        `${describeRepository(repository.config)} ${other}, and is left unchanged`,
        {
          hint:
            "set backup to an unused stanza or repository. To make a copy of that cluster, name its repository in " +
            "restore_from",
        },
      );
    }
    await makePrivateDirectory(dirname(confirmation), user);
    await writeIfChanged(confirmation, `${describeRepository(repository.config)}\n`, user);
    return contents;
  };
  const archiveCommand = `${commandText(["test", "-e", confirmation])} && ${repository.archiveCommand}`;
  return Object.create(repository, { list: { value: list }, archiveCommand: { value: archiveCommand } });
}

/** Whether the data is a copy, and this node has not confirmed that the repository is the copy's own. */
export async function isUnconfirmedCopy(dataDir: string, stateDir: string, config: BackupConfig): Promise<boolean> {
  if (config.second !== undefined && (await isUnconfirmedCopy(dataDir, stateDir, config.second))) return true;
  return (await readCopyId(dataDir)) !== null && !(await exists(confirmationPath(stateDir, config)));
}

/** The name depends on the location, so that a reload cannot redirect the archiver to an unchecked repository. */
function confirmationPath(stateDir: string, config: RepositoryConfig): string {
  return join(stateDir, "backup", `owned.${repositoryId(config)}`);
}
