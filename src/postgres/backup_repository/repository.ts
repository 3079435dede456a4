/**
 * The interface to a backup tool. A repository can be slow, hung or gone: every call takes a signal, and no election,
 * promotion or commit may wait for one. An aborted call rejects with the signal's reason after the tool has ended.
 */
import type { Position, Term } from "../../core/wal/position.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { BackupConfig, RepositoryConfig } from "./settings.js";

export type BackupType = "full" | "differential" | "incremental";

export interface BaseBackup {
  readonly label: string;
  readonly type: BackupType;
  readonly startedAtMs: number;
  /** Never earlier than the moment at which the backup became consistent, and at most a few seconds later. */
  readonly stoppedAtMs: number;
  readonly start: Position;
  /** The name of the segment that contains `start`. Absent if the tool does not list it. */
  readonly startSegment?: string;
  /** Recovery must reach this position before the data is consistent. */
  readonly stop: Position;
  /** The size of the restored data. */
  readonly databaseBytes: number;
  /** What this backup adds to the repository. */
  readonly storedBytes: number;
  /** The tool found pages with an invalid checksum, and copied them, or a verification failed. Absent if unknown. */
  readonly isDamaged?: boolean | undefined;
  readonly failedVerification?: true;
  readonly annotations: Readonly<Record<string, string>>;
}

export interface RepositoryContents {
  /** In decimal. Null if the tool records it only with the first backup. */
  readonly systemIdentifier: string | null;
  /** The major version of PostgreSQL. Null under the same condition. */
  readonly major: number | null;
  /** Oldest first. Includes backups on abandoned timelines: see `chooseBackup`. */
  readonly backups: readonly BaseBackup[];
  /** The backups of this system under older major versions, oldest first. No recovery leads from them to `major`. */
  readonly beforeUpgrade?: readonly BaseBackup[];
  /** The node's data has a newer major version. All backups are then in `beforeUpgrade`. */
  readonly needsUpgrade?: true;
  /** The repository's newest major version, if this node has an older one. */
  readonly upgradedTo?: number | undefined;
  /** The lowest and highest segment name, or null if no WAL is archived. There may be gaps between them. */
  readonly archive: { readonly first: string; readonly last: string } | null;
  /** Further repositories in the tool's configuration, such as `repo2`. They get WAL, but no backups. */
  readonly otherRepositories?: readonly string[];
}

/** Both lists are in ascending order. */
export interface ArchivedTimelines {
  /** Includes the generated history files of unused timeline numbers. */
  readonly withHistory: readonly Term[];
  readonly withWal: readonly Term[];
}

export interface Tablespace {
  readonly oid: string;
  /** Its location on the node that took the backup. */
  readonly path: string;
}

export interface Transfer {
  readonly signal: AbortSignal;
  /** For backups and test restores. A real restore or clone must not yield to other processes. */
  readonly lowPriority?: boolean | undefined;
  /** Receives the completed share, from 0 to 1, whenever the tool reports it. */
  readonly onProgress?: ((fraction: number) => void) | undefined;
  /** Receives the warnings of a tool that has succeeded. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

export interface BackupRequest extends Transfer {
  /** Without a full backup to build on, the result is a full backup. */
  readonly type: BackupType;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  /** Called repeatedly while the backup waits for its WAL to be archived. */
  readonly onArchiveWait?: (() => void) | undefined;
  /** Describes the last failure of `archive_command`. Null if it has succeeded since. */
  readonly lastArchiveFailure?: (() => Promise<string | null>) | undefined;
}

export interface RestoreRequest extends Transfer {
  readonly label: string;
  /** Must be empty or missing. After a failure the caller removes it, and the tablespace directories. */
  readonly directory: string;
  /** Returns an empty or missing directory for a tablespace. Its original location may be in use. */
  readonly tablespaceDirectory: (tablespace: Tablespace) => string | Promise<string>;
}

export interface ReadOnlyRepository {
  readonly config: RepositoryConfig;
  /** Returns null if the repository is reachable but has not been initialized. */
  list(signal: AbortSignal): Promise<RepositoryContents | null>;
  /** Does not list the segments, so it is cheap. Both lists are empty if the repository has not been initialized. */
  timelines(signal: AbortSignal): Promise<ArchivedTimelines>;
  /** Returns the contents of an archived timeline history file, or null if there is none. */
  historyFile(timeline: Term, signal: AbortSignal): Promise<Uint8Array | null>;
  /** When the highest segment was stored, by the storage's clock. Null without WAL; absent if the tool cannot tell. */
  lastArchivedMs?(signal: AbortSignal): Promise<number | null>;
  /**
   * The names of all complete archived segments, sorted. The cost grows with the archive.
   * @param prefixes the first 16 digits of the names that are needed. The tool may then omit the others.
   */
  segments(signal: AbortSignal, prefixes?: readonly string[]): Promise<readonly string[]>;
  /**
   * Restores the files of a backup, owned by the PostgreSQL user and synced. The result has a `backup_label`, a plain
   * `pg_wal` directory without WAL, no signal file, and the configuration files of the node that took the backup. The
   * tool may have added recovery parameters.
   */
  restore(request: RestoreRequest): Promise<void>;
  /** Writes the tool's configuration and returns the command. Pass it to `guardedRestoreCommand`. */
  fetchCommand(): Promise<FetchCommand>;
}

export interface FetchCommand {
  /** In the syntax of `restore_command`. It works in any data directory of this cluster on this node. */
  readonly command: string;
  /** The exit code for a file that is not in the archive. Every other code except 0 is a failure. */
  readonly notFoundCode: number;
}

export interface Repository extends ReadOnlyRepository {
  readonly config: BackupConfig;
  /** The value of `archive_command`. It works after `configure`. */
  readonly archiveCommand: string;
  /** Reads the secrets and writes the tool's configuration if it has changed. Every other method does that too. */
  configure(): Promise<void>;
  /** Creates the stanza unless it exists. Needs the local server to be a primary. */
  initialize(signal: AbortSignal): Promise<void>;
  /** Continues the repository with the major version of the local primary, which began on this timeline. */
  upgrade(timeline: Term, signal: AbortSignal): Promise<void>;
  /** Backs up the local server, which must be a primary that archives. Expires nothing. */
  backup(request: BackupRequest): Promise<BaseBackup>;
  /** Adds or replaces annotations of a backup. Fails while a backup or an expiration runs on this node. */
  annotate(label: string, annotations: Readonly<Record<string, string>>, signal: AbortSignal): Promise<void>;
  /** Removes the files of backups that never completed. Absent if the tool cannot identify them. */
  removeIncomplete?(signal: AbortSignal): Promise<void>;
  /** Removes the backups and the WAL that the retention no longer requires. */
  expire(signal: AbortSignal): Promise<void>;
}

/** Writes WAL to all repositories of the cluster. */
export type Archiver = Pick<Repository, "archiveCommand" | "configure">;

/** The node on which a tool runs. */
export interface ToolHost {
  readonly user: OsUser;
  /** For the tool's generated configuration and its locks. */
  readonly directory: string;
  /** Reads the repository as it was under this major version, if it has such backups. The default is its newest. */
  readonly major?: number | undefined;
}

/** The server that is backed up. */
export interface LocalServer {
  readonly dataDir: string;
  readonly socketDir: string;
  readonly port: number;
  readonly login: () => Promise<ToolLogin>;
  /** `ready` has the files that wait for the archiver, sorted. */
  readonly archiveQueue: () => Promise<{ readonly ready: readonly string[]; readonly segmentBytes: bigint }>;
}

/** A superuser that can log in on the private socket. */
export interface ToolLogin {
  readonly role: string;
  /** PGOPTIONS with the parameters of the sidecar's own sessions. */
  readonly toolOptions: string;
  /** PGOPTIONS for a user's command, whose SQL keeps the search path, the triggers and the logging. */
  readonly commandOptions: string;
}

export type RepositoryErrorCode =
  | "backup_tool_missing"
  | "backup_tool_too_old"
  | "backup_secret_unreadable"
  /** The stanza belongs to a server with another system identifier or major version. */
  | "backup_repository_mismatch"
  /** Another backup or expiration is running on this node. */
  | "backup_tool_busy"
  /** The stanza has the backups of another cluster, which may have the same system identifier. */
  | "repository_not_owned"
  /** The repository records that this leader was force-removed. */
  | "archive_forked"
  /** The location had a stanza, or has only the remains of one. */
  | "backup_repository_missing"
  | "backup_repository_full"
  /** The WAL that a backup needs has stopped arriving in the repository. */
  | "archive_stalled"
  | "backup_setup_unsupported"
  | "backup_not_found"
  | "backup_path_unusable"
  | "restore_has_tablespaces"
  | "restore_directory_not_empty"
  | "backup_tool_failed";
