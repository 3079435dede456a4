/** Runs one verification at a time on this node, and keeps a failure for `quorate status`. */

import { errorCodeOf, Failure } from "../../../core/failure.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { History } from "../../../core/wal/history.js";
import { wrapError } from "../../../platform/errors.js";
import { withTimeout } from "../../../platform/polling.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import type { BaseBackup } from "../../../postgres/backup_repository/repository.js";
import { verificationProblem } from "../decide/problems.js";
import { backupJson } from "../decide/summary.js";
import { lastTest } from "../decide/verification.js";
import { usable } from "../decide.js";
import type { BackupFailures } from "./failures.js";
import type { BackupJob } from "./job.js";
import type { RepositoryMonitor } from "./monitor.js";

/** Removing the scratch directory takes longer with more data, so a stopping sidecar leaves the rest to the next. */
const CLOSE_MS = 15_000;

export interface Verification {
  readonly job: BackupJob;
  readonly backup: BaseBackup;
  readonly history: History;
  readonly systemIdentifier: string;
  readonly signal: AbortSignal;
}

export interface TestRestore {
  /** Rejects if the node lacks the disk space. */
  checkSpace(backup: BaseBackup): Promise<void>;
  /** Adds its checks to the job, and rejects if one has failed. */
  run(verification: Verification): Promise<void>;
  /** Stops the server and removes the files of any test restore, also one of an earlier sidecar. */
  remove(): Promise<void>;
}

/** The use of the node's scratch directory, which the verifiers of two repositories share. */
export class ScratchUse {
  isBusy = false;
  work: Promise<void> = Promise.resolve();
}

export interface VerifierOptions {
  readonly monitor: Pick<RepositoryMonitor, "poll" | "situation">;
  readonly restore: TestRestore;
  readonly failures: Pick<BackupFailures, "verification">;
  readonly logger: Pick<Logger, "info" | "warn">;
}

export class Verifier {
  private readonly closed = new AbortController();

  constructor(
    private readonly options: VerifierOptions,
    private readonly scratch = new ScratchUse(),
  ) {}

  /** Removes what a crash has left. */
  cleanUp(): void {
    this.scratch.work = this.scratch.work.then(() => this.remove());
  }

  /** Resolves when the job has started, and rejects if it cannot start. @param label null for the newest backup. */
  async start(job: BackupJob, label: string | null, cause: string): Promise<void> {
    const { monitor, restore, logger } = this.options;
    if (this.scratch.isBusy) throw new Failure("verification_running", "another verification is running on this node");
    this.scratch.isBusy = true;
    try {
      await Promise.all([monitor.poll(this.closed.signal), this.scratch.work]);
      const chosen = this.choose(label);
      const { backup } = chosen;
      await restore.checkSpace(backup);
      job.backup = backupJson(backup, true);
      logger.info({ mark: "verification_started", label: backup.label, cause }, `verifying backup ${backup.label}`);
      this.scratch.work = this.run({ ...chosen, job, signal: AbortSignal.any([this.closed.signal, job.signal]) });
    } catch (error) {
      this.scratch.isBusy = false;
      throw error;
    }
  }

  async close(why: string): Promise<void> {
    this.closed.abort(new Failure("verification_aborted", `verification aborted: ${why}`));
    await withTimeout(this.scratch.work, CLOSE_MS, () => undefined);
  }

  /** A failure matters until the backup has expired or passed, or a newer full backup makes recovery independent of it. */
  problem(): Problem | null {
    const failure = this.options.failures.verification;
    if (failure === null) return null;
    const situation = this.options.monitor.situation();
    if (situation === null) return verificationProblem(failure.message);
    const backups = usable(situation);
    const isRetained = backups.some(({ label }) => label === failure.label);
    const passed = lastTest(situation);
    const isReplaced =
      (passed?.label === failure.label && passed.atMs - passed.tookMs > failure.atMs) ||
      backups.some(({ type, stoppedAtMs }) => type === "full" && stoppedAtMs > failure.atMs);
    if (isReplaced) this.options.failures.verification = null;
    return isRetained && !isReplaced ? verificationProblem(failure.message) : null;
  }

  private choose(label: string | null): Omit<Verification, "job" | "signal"> {
    const situation = this.options.monitor.situation();
    if (situation === null)
      throw new Failure("no_leader", "could not determine the current history: this node follows no leader");
    const backup = usable(situation).find((each) => label === null || each.label === label);
    if (backup !== undefined)
      return { backup, history: situation.history, systemIdentifier: situation.systemIdentifier };
    if (label === null)
      throw new Failure("no_backup", "the current history has no backup", {
        hint: "wait for a backup that quorate backup list shows in progress, or run quorate backup now",
      });
    const hint = "run quorate backup list";
    throw situation.backups.some((each) => each.label === label)
      ? new Failure("backup_not_in_history", `backup ${label} is not part of the current history`, { hint })
      : new Failure("backup_not_found", `the repository has no backup ${label}`, { hint });
  }

  private async run(verification: Verification): Promise<void> {
    const { job, backup } = verification;
    const { restore, failures, logger } = this.options;
    const { label } = backup;
    const error = await restore.run(verification).then(
      (): Failure | null => job.signal.reason ?? null,
      (cause: unknown) => this.classify(job, label, cause),
    );
    job.tooLate = "the verification has ended, and its files are being removed";
    job.progress("removing the scratch directory");
    await this.remove();
    this.scratch.isBusy = false;
    if (error !== null) {
      logger.warn({ mark: "verification_failed", label, code: error.code }, error.message);
      return job.fail(error, error.code);
    }
    if (failures.verification?.label === label) failures.verification = null;
    logger.info({ mark: "verification_passed", label }, `backup ${label} passed all checks`);
    job.succeed();
  }

  /** Only a failed check is evidence against the backup. */
  private async classify(job: BackupJob, label: string, cause: unknown): Promise<Failure> {
    if (job.signal.aborted) return job.signal.reason;
    const { monitor } = this.options;
    const { signal } = this.closed;
    const isReadable = await monitor.poll(signal).then(
      () => true,
      () => false,
    );
    if (signal.aborted) return signal.reason;
    if (monitor.situation()?.backups.some((each) => each.label === label) === false)
      return new Failure("backup_expired", `backup ${label} expired during the verification`, {
        hint: "run it again",
      });
    if (!isReadable || !job.checks.some(({ result }) => result === "failed"))
      return wrapError(errorCodeOf(cause, "verification_incomplete"), `could not verify backup ${label}: `, cause);
    const error = wrapError("backup_verification_failed", `backup ${label} failed its verification: `, cause);
    this.options.failures.verification = { label, message: error.message, atMs: Date.now() };
    return error;
  }

  private remove(): Promise<void> {
    const { restore, logger } = this.options;
    return restore
      .remove()
      .catch((err: unknown) => logger.warn({ err }, "could not remove the files of a verification"));
  }
}
