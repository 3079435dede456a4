import { chmod, mkdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Failure } from "../../core/failure.js";
import { chownToUser, findInaccessibleDirectory, type OsUser } from "../../platform/process/os_user.js";
import type { Archiver, ReadOnlyRepository, Repository } from "../backup_repository/repository.js";
import type { Binaries } from "../binaries/binaries.js";
import type { LocalConnector, LockedOut } from "../session/local_connector.js";
import { socketDirFor } from "../session/socket_dir.js";
import type { HbaOptions } from "./client_access.js";

export interface SafeStartOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  readonly dataDir: string;
  /** Contains pg_hba.conf, the server log and the socket directory. */
  readonly stateDir: string;
  readonly port: number;
  readonly listenAddresses: readonly string[];
  /** Ignores `listenAddresses` for this start: design/rejoining.md#tcp-listener */
  readonly withoutListener?: boolean;
  /** The server answers every login with SQLSTATE 57P03, and the start lasts until a promotion. */
  readonly withoutHotStandby?: boolean;
  readonly hba: Omit<HbaOptions, "clientAccess">;
  /** `postgres.ident`. */
  readonly ident?: readonly string[];
  /** `postgres.socket_dirs`. */
  readonly socketDirs?: readonly string[];
  /** Those of `socketDirs` with which the previous attempt failed. */
  readonly skippedSockets?: readonly SkippedSocket[];
  /** The error of an attempt with the logging collector, which this start therefore leaves off. */
  readonly collectorFailure?: string | undefined;
  readonly userSettings?: Readonly<Record<string, string>>;
  /** The section `backup`. `userSettings` then includes its `archive_command`. */
  readonly repository?: Repository | undefined;
  /** The section `backup.second`. */
  readonly second?: Repository | undefined;
  readonly archiver?: Archiver | undefined;
  /** The section `restore_from`. */
  readonly restoreFrom?: ReadOnlyRepository | undefined;
  /**
   * Set while cluster-wide settings are in effect: what the configuration file alone would give. It decides whether a
   * new sidecar restarts the server, so that no settings version does.
   */
  readonly fromFile?: Pick<SafeStartOptions, "hba" | "userSettings"> | undefined;
  /** The valid lines of the data directory's postgresql.conf. By default the file is included as is. */
  readonly dataDirConfLines?: readonly string[];
  /** A module that has passed its test, and the value of `shared_preload_libraries` that includes it. */
  readonly commitGuard?: { readonly path: string; readonly libraries: string };
  /** The default for `ssl_cert_file` and `ssl_key_file`. Undefined if the cluster has no `tls`. */
  readonly nodeCertificate?: { readonly certificateFile: string; readonly hasChannelBinding: boolean } | undefined;
  /** Only for the first start after a rewind: parameters with which PostgreSQL streams until it is consistent. */
  readonly receive?: Readonly<Record<string, string>>;
  /** Only on a node with a configured apply delay. Returns the delay for the next start, which is 0 on a member. */
  readonly applyDelayMs?: (() => number) | undefined;
  /** Starts a primary on its own timeline, which it must have shut down cleanly. Clients are still rejected. */
  readonly asPrimary?: boolean;
  /** Aborted by emergency fencing, which cannot kill a process that does not exist yet. The start then fails. */
  readonly fenced?: AbortSignal;
  /** The start lasts while a replayed lock blocks the sidecar. The caller must supply WAL or promote the server. */
  readonly awaitsLocks?: boolean;
  /** With `awaitsLocks`, called after each login that finds the sidecar locked out. The login is repeated unless it rejects. */
  readonly whileLockedOut?: (lockout: LockedOut, connector: LocalConnector) => Promise<void>;
  /** A lock or a missing privilege has failed an operation, so `awaitsLocks` also waits for the end of replay. */
  readonly expectsLock?: boolean;
  /** The sidecar is stopping this server, so its exit is no sign of damage. */
  readonly isBeingStopped?: () => boolean;
  readonly onSpawned?: (postmasterPid: number) => void;
  /** Never empty. The default is a value that no follower satisfies. */
  readonly synchronousStandbyNames?: string;
  /** Maximum WAL that a slot retains, in kB; 4 GB by default. */
  readonly slotWalKeepKb?: number;
  /** Reports that the mode of the data directory was repaired. */
  readonly warn?: (text: string) => void;
  readonly fast?: boolean;
  /** How long the start may make no progress; 60 s by default. */
  readonly deadlineMs?: number;
}

export interface SkippedSocket {
  readonly dir: string;
  readonly reason: string;
}

export interface ServerPaths {
  readonly socketDir: string;
  readonly hbaFile: string;
  readonly logFile: string;
}

/** Returns the paths of the server's files under the state directory. */
export function serverPaths(stateDir: string): ServerPaths {
  const dir = join(resolve(stateDir), "postgres");
  return { socketDir: socketDirFor(stateDir), hbaFile: join(dir, "pg_hba.conf"), logFile: join(dir, "postgres.log") };
}

export function identFilePath(stateDir: string): string {
  return join(resolve(stateDir), "postgres", "pg_ident.conf");
}

/** Otherwise PostgreSQL reads the file that `ident_file` names, and the command line does not mention one. */
export function needsIdentFile({ ident = [], socketDirs = [] }: SafeStartOptions): boolean {
  return ident.length > 0 || socketDirs.length > 0;
}

/** Creates the directory for the server's files under the state directory, owned by PostgreSQL's OS user. */
export async function makeServerDir(directory: string, user: OsUser): Promise<string> {
  const stateDir = resolve(directory);
  await mkdir(stateDir, { recursive: true, mode: 0o711 });
  // PostgreSQL's OS user must be able to traverse this directory. The sidecar's files in it have mode 0600.
  if ((await findInaccessibleDirectory(user, stateDir)) === stateDir)
    await chmod(stateDir, ((await stat(stateDir)).mode & 0o777) | 0o111);
  const inaccessible = await findInaccessibleDirectory(user, stateDir);
  if (inaccessible !== null)
    throw new Failure("START_OPTIONS_FAILED", `user ${user.name} cannot access directory ${inaccessible}`, {
      hint: "grant execute permission on it, or choose another data_dir",
    });
  const serverDir = join(stateDir, "postgres");
  await mkdir(serverDir, { recursive: true, mode: 0o700 });
  await chownToUser(user, serverDir);
  return serverDir;
}
