/** Reads WAL segments from the archive, through the same guarded command as replay. */

import { copyFile, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import type { History } from "../../core/wal/history.js";
import { hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { chownToUser } from "../../platform/process/os_user.js";
import type { ReadOnlyRepository } from "../../postgres/backup_repository/repository.js";
import { guardedRestoreCommand } from "../../postgres/backup_repository/restore_command.js";
import { runTool } from "../../postgres/backup_repository/tool_process.js";
import { readControlData } from "../../postgres/data_directory/control_data.js";
import type { WalSource } from "../../postgres/data_directory/wal_scan.js";
import type { PrivateServerOptions } from "../../postgres/private_server/options.js";
import { makeOwnDirectory } from "../../postgres/private_server/tablespaces.js";
import { makeServerDir } from "../../postgres/server/start_options.js";

export interface ArchiveReaderOptions extends Pick<PrivateServerOptions, "binaries" | "user" | "stateDir" | "signal"> {
  readonly repository: ReadOnlyRepository;
  readonly history: History;
  /** Any data directory of the same system. A tool may identify the archive by its pg_control. */
  readonly controlDir: string;
  /** A segment in this directory is used instead of the archived one. */
  readonly walDir?: string | undefined;
}

const FETCHED = "pg_wal/RECOVERYXLOG";

/** Only one reader can be open on a node. */
export async function withArchive<T>(options: ArchiveReaderOptions, use: (wal: WalSource) => Promise<T>): Promise<T> {
  const { history, controlDir, walDir, user, signal } = options;
  const scratch = join(await makeServerDir(options.stateDir, user), "archive_reader");
  const { walSegmentBytes } = await readControlData(controlDir);
  const command = guardedRestoreCommand(history, BigInt(walSegmentBytes), await options.repository.fetchCommand());
  const fetch = async (name: string) => {
    const expanded = command.replace(/%[fp%]/g, (key) => (key === "%f" ? name : key === "%p" ? FETCHED : "%"));
    const args = ["-c", `cd "$1" || exit 255; shift; ${expanded}`, "sh", scratch];
    await rm(join(scratch, FETCHED), { force: true });
    const { status, stdout, stderr } = await runTool({ program: "/bin/sh", args, user, signal });
    if (status === 0) return readFile(join(scratch, FETCHED));
    if (status === 1) return null;
    const detail = stderr.trim() || stdout.toString().trim();
    throw new Failure("wal_fetch_failed", `could not read ${name} from the WAL archive: ${detail}`);
  };
  const read = async (name: string) => {
    signal.throwIfAborted();
    return (walDir === undefined ? null : await readIfExists(join(walDir, name))) ?? fetch(name);
  };
  await rm(scratch, { recursive: true, force: true });
  try {
    for (const name of ["global", "pg_wal"]) await makeOwnDirectory(join(scratch, name), user);
    // Recent versions of pgBackRest reject the pg_control of a restored backup without its backup_label.
    const label = (await exists(join(controlDir, "backup_label"))) ? ["backup_label"] : [];
    for (const name of ["PG_VERSION", "global/pg_control", ...label]) {
      await copyFile(join(controlDir, name), join(scratch, name));
      await chownToUser(user, join(scratch, name));
    }
    return await use({ history, segmentBytes: walSegmentBytes, major: options.binaries.major, read });
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

function readIfExists(path: string): Promise<Buffer | null> {
  return readFile(path).catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  });
}
