/**
 * Keeps a failed backup and a failed verification across sidecar restarts and leader changes. The repository cannot
 * store them, because it is often the cause.
 */

import { join } from "node:path";
import * as z from "zod";
import { formatLsn, maxLsn, parseLsn } from "../../../core/wal/lsn.js";
import { type BackupFailureJson, type BackupStatusJson, backupFailureShape } from "../../../json_output/backup.js";
import { BackgroundFile } from "../../../platform/background_file.js";
import type { BaseBackup } from "../../../postgres/backup_repository/repository.js";
import type { RepoNumber } from "../../../postgres/backup_repository/settings.js";
import type { NodeView } from "../../../sidecar/node/node_view.js";
import type { NodeContext } from "../../../sidecar/node/service.js";
import { failureProblem } from "../decide/problems.js";

const SCHEMA = z.object({
  /** The failures do not apply to another repository. */
  repositoryId: z.string().optional(),
  backup: backupFailureShape.nullable(),
  verification: z.object({ label: z.string(), message: z.string(), atMs: z.number() }).nullable(),
});
type Stored = z.infer<typeof SCHEMA>;
export type FailureFile = Pick<BackgroundFile<Stored>, "value" | "set" | "close">;

const NONE: Stored = { backup: null, verification: null };
const EXPIRE_FAILED = "backup_expire_failed";

export function openFailureFile(
  { environment: { stateDir, user }, log }: NodeContext,
  repo?: RepoNumber,
): Promise<FailureFile> {
  const warn = (text: string, err: unknown) => log.logger.warn({ err }, text);
  const path = join(stateDir, repo === 2 ? "backup_failures_second.json" : "backup_failures.json");
  return BackgroundFile.open({ path, user, schema: SCHEMA, empty: NONE, warn });
}

export class BackupFailures {
  backup: Stored["backup"];
  verification: Stored["verification"];
  private isReportedByLeader = false;

  constructor(
    private readonly file: FailureFile,
    private readonly repositoryId: string,
    private readonly self: string,
  ) {
    const stored = file.value.repositoryId === repositoryId ? file.value : NONE;
    this.backup = stored.backup;
    this.verification = stored.verification;
  }

  /** Ignores the failures that each leader finds again when it reads the repository. @param backups the usable ones. */
  record(failure: { code: string; message: string }, view: NodeView, backups: readonly BaseBackup[]): void {
    if (!["backup_failed", EXPIRE_FAILED].includes(failureProblem(failure).code)) return;
    // The observed LSN can be older than a backup that has just ended.
    const lsn = formatLsn(backups.reduce((end, { stop }) => maxLsn(end, stop.lsn), view.flushLsn ?? 0n));
    this.backup = { ...failure, node: this.self, timeline: Number(view.history.timeline), lsn };
    this.isReportedByLeader = false;
    this.store();
  }

  onExpired(): void {
    if (this.backup?.code === EXPIRE_FAILED) this.backup = null;
  }

  /** A follower copies the leader's failed backup, so that the loss of that node does not hide it. */
  onLeaderStatus({ last_failure: failure, repository_id: id = this.repositoryId }: BackupStatusJson): void {
    // The repository would not show the follower that `quorate backup expire` has succeeded since.
    const isCopied = failure !== undefined && failure.code !== EXPIRE_FAILED && id === this.repositoryId;
    if (isCopied) this.backup = failure;
    this.isReportedByLeader = isCopied;
  }

  /** Compares WAL positions, because the clocks of two leaders may differ. @param backups the usable ones. */
  clearIfFollowedBy(backups: readonly BaseBackup[]): void {
    if (this.backup === null) return;
    const [timeline, lsn] = [BigInt(this.backup.timeline), parseLsn(this.backup.lsn)];
    if (backups.some(({ stop }) => stop.timeline > timeline || (stop.timeline === timeline && stop.lsn > lsn)))
      this.backup = null;
  }

  /** A follower reports a failure only if the leader does not. */
  toReport(isLeader: boolean): BackupFailureJson | null {
    return isLeader || !this.isReportedByLeader ? this.backup : null;
  }

  store(): void {
    const { repositoryId, backup, verification } = this;
    this.file.set(backup === null && verification === null ? NONE : { repositoryId, backup, verification });
  }

  close(): Promise<void> {
    this.store();
    return this.file.close();
  }
}
