/**
 * The checks of `quorate backup verify`. No statement reads the restored tables, so none of their code runs:
 * design/backups.md#scheduled-backups
 */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { formatLsn } from "../../../core/wal/lsn.js";
import type { CheckJson } from "../../../json_output/backup.js";
import { errorMessage, hasCode } from "../../../platform/errors.js";
import { ifExists } from "../../../platform/exists.js";
import { formatBytes } from "../../../platform/format.js";
import type { OsUser } from "../../../platform/process/os_user.js";
import type { BaseBackup, ReadOnlyRepository } from "../../../postgres/backup_repository/repository.js";
import { guardedRestoreCommand } from "../../../postgres/backup_repository/restore_command.js";
import { runTool } from "../../../postgres/backup_repository/tool_process.js";
import { type Binaries, isExecutable } from "../../../postgres/binaries/binaries.js";
import { readControlData } from "../../../postgres/data_directory/control_data.js";
import { type PrivateServer, startPrivateServer } from "../../../postgres/private_server/private_server.js";
import { readLogPart } from "../../../postgres/server/collector_log.js";
import { checkFreeSpace, whileSpaceRemains } from "../../../sidecar/node/free_space.js";
import { type ArchiveRange, archiveRange } from "./archive_range.js";
import type { BackupJob } from "./job.js";
import { ScratchDirectory } from "./scratch_directory.js";
import type { TestRestore, Verification } from "./verifier.js";

/** A listing is not atomic, and parallel archiving completes segments out of order. */
const RELIST_MS = 3_000;
const LOG_TAIL_BYTES = 64 * 1024;
const DETAIL_CHARS = 1000;
/** The messages of xlogreader.c. PostgreSQL takes an invalid record for the end of the WAL. */
const INVALID_WAL = /LOG: +((?:invalid|incorrect|unexpected|record with|there is no cont|out-of-seq|WAL file is).*)/;

export interface TestRestoreOptions {
  readonly repository: ReadOnlyRepository;
  readonly binaries: () => Binaries;
  readonly user: OsUser;
  readonly stateDir: string;
  readonly dataDir: string;
  readonly superuser: string;
  /** The free space that the replication slots need on the disk of the WAL. */
  readonly slotReserveBytes: () => number;
}

export class ScratchRestore implements TestRestore {
  private readonly scratch: ScratchDirectory;

  constructor(private readonly options: TestRestoreOptions) {
    this.scratch = new ScratchDirectory(options.dataDir, options.user);
  }

  /** The scratch directory has no links, so only its own disk counts. */
  checkSpace(backup: BaseBackup): Promise<void> {
    return checkFreeSpace(this.scratch.root, backup.databaseBytes, this.slotReserve);
  }

  /** A test can be repeated, so it ends before a slot loses WAL. */
  private readonly slotReserve = async (path: string): Promise<number> => {
    const wal = await ifExists(stat(join(this.options.dataDir, "pg_wal")));
    return wal?.dev === (await stat(path)).dev ? this.options.slotReserveBytes() : 0;
  };

  remove(): Promise<void> {
    return this.scratch.remove();
  }

  /** Replay can grow the copy without limit, so the run is aborted before it fills the disk. */
  run(verification: Verification): Promise<void> {
    return whileSpaceRemains(
      this.scratch.root,
      verification.signal,
      (signal) =>
        this.runChecks({ ...verification, signal }).catch((error: unknown) => {
          throw signal.aborted ? signal.reason : error;
        }),
      this.slotReserve,
    );
  }

  private async runChecks(verification: Verification): Promise<void> {
    const { job, backup, history, signal } = verification;
    const { repository, user, stateDir, superuser } = this.options;
    const { dataDir: dir } = this.scratch;
    job.progress("creating the scratch directory");
    await this.scratch.create();
    await check(verification, "backup_checksums", () => this.restoreFiles(verification));
    const restored = `restored ${formatBytes(backup.databaseBytes)}`;
    if (repository.config.tool === "pgbackrest") pass(job, "backup_checksums", restored);
    else skip(job, "backup_checksums", `${restored}; commands.restore may not verify checksums`);

    const control = await check(verification, "system_identifier", async () => {
      const read = await readControlData(dir);
      if (String(read.systemIdentifier) === verification.systemIdentifier) return read;
      throw new Error(`the backup has the system identifier ${read.systemIdentifier} of another cluster`);
    });
    pass(job, "system_identifier", verification.systemIdentifier);

    const segmentBytes = BigInt(control.walSegmentBytes);
    const range = await this.findRange(verification, segmentBytes);
    const restoreCommand = guardedRestoreCommand(history, segmentBytes, await repository.fetchCommand());
    const onProgress = (lsn: bigint) =>
      job.progress("replaying the WAL archive", Number(lsn - backup.start.lsn) / Number(range.end - backup.start.lsn));
    onProgress(backup.start.lsn);
    const host = { binaries: this.options.binaries(), user, stateDir, superuser, lowPriority: true };
    const settings = { fsync: "off" };
    const server = await check(verification, "consistency", () =>
      startPrivateServer({ ...host, name: "verify", dir, history, restoreCommand, settings, signal, onProgress }),
    );
    try {
      pass(job, "consistency", "PostgreSQL accepts read-only connections");
      const reached = await check(verification, "wal_archive", () => replay(server, range));
      pass(job, "wal_archive", `replayed ${range.segments} segments, up to ${formatLsn(reached)}`);
      await server.stop();
    } finally {
      await server.kill();
    }
    await this.checkPages(verification, control.dataChecksums);
  }

  /** pgBackRest compares the checksum of every file with the backup's manifest. */
  private restoreFiles({ job, backup, signal }: Verification): Promise<void> {
    const onProgress = (fraction: number | null) => job.progress(`restoring backup ${backup.label}`, fraction);
    onProgress(null);
    return this.options.repository.restore({
      label: backup.label,
      directory: this.scratch.dataDir,
      tablespaceDirectory: ({ oid }) => join(this.scratch.root, `tablespace_${oid}`),
      signal,
      onProgress,
      lowPriority: true,
    });
  }

  /** Replay alone would take a gap for the end of the archive. */
  private async findRange(verification: Verification, segmentBytes: bigint): Promise<ArchiveRange> {
    const { job, backup, history, signal } = verification;
    job.progress("listing the WAL archive");
    let previous: string | null = null;
    for (;;) {
      const archived = await this.options.repository.segments(signal);
      const range = await archiveRange(archived, backup, history, segmentBytes);
      const { missing, lastSegment } = range;
      if (missing === null) return range;
      if (missing === previous)
        await check(verification, "wal_archive", () =>
          Promise.reject(new Error(`WAL segment ${missing} is missing, so recovery cannot reach ${lastSegment}`)),
        );
      previous = missing;
      await sleep(RELIST_MS, undefined, { signal });
    }
  }

  private async checkPages(verification: Verification, hasChecksums: boolean): Promise<void> {
    const { job, signal } = verification;
    const program = join(this.options.binaries().binDir, "pg_checksums");
    if (!hasChecksums || !(await isExecutable(program))) {
      const detail = hasChecksums ? `${program} is not installed` : "data checksums are disabled";
      return skip(job, "page_checksums", detail);
    }
    job.progress("verifying page checksums");
    await check(verification, "page_checksums", async () => {
      const args = ["--check", "--pgdata", this.scratch.dataDir];
      const { status, stderr } = await runTool({ program, args, user: this.options.user, signal, lowPriority: true });
      if (status !== 0) throw new Error(`pg_checksums failed (${status}): ${stderr.trim().slice(-DETAIL_CHARS)}`);
    });
    pass(job, "page_checksums", "pg_checksums found no invalid page");
  }
}

/** Returns the LSN that replay has reached. The last record of the range may continue in a segment that is not archived. */
async function replay(server: PrivateServer, { end, lastSegment }: ArchiveRange): Promise<bigint> {
  const reached = await server.waitUntil((replayed, lacksWal) => replayed >= end || lacksWal);
  if (reached >= end) return reached;
  const log = (
    await readLogPart(server.logFile, LOG_TAIL_BYTES, (size) => Math.max(0, size - LOG_TAIL_BYTES))
  ).toString();
  const [, invalid] = INVALID_WAL.exec(log) ?? [];
  if (invalid === undefined && log.includes(`restored log file "${lastSegment}"`)) return reached;
  const cause = invalid ?? "the next segment could not be fetched";
  throw new Error(`replay ended at ${formatLsn(reached)}, but the archive ends at ${formatLsn(end)}: ${cause}`);
}

/** Records the check as failed if `work` rejects, unless the verification was aborted or is impossible on this node. */
async function check<T>({ job, signal }: Verification, name: CheckJson["name"], work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const isImpossible = hasCode(error, "restore_has_tablespaces", "major_version_mismatch");
    if (!signal.aborted && !isImpossible) job.checks.push({ name, result: "failed", detail: errorMessage(error) });
    throw error;
  }
}

function pass(job: BackupJob, name: CheckJson["name"], detail: string): void {
  job.checks.push({ name, result: "passed", detail });
}

function skip(job: BackupJob, name: CheckJson["name"], detail: string): void {
  job.checks.push({ name, result: "skipped", detail });
}
