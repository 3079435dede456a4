/** The backups of one leadership: creates the stanza, takes the due and the requested backups, and expires old ones. */

import { setTimeout as sleep } from "node:timers/promises";
import { refuseIfReplaced } from "../../backup/forks.js";
import { type BackupType, type BaseBackup, type Repository, RepositoryError } from "../../backup/repository.js";
import { describeRepository } from "../../backup/settings.js";
import { whyKeep } from "../../core/retention/rule.js";
import type { Term } from "../../core/wal/position.js";
import { CodedError, errorMessage } from "../../platform/errors.js";
import type { Logger } from "../../telemetry/log.js";
import type { RecoveryAnnotations } from "../recovery/annotations.js";
import type { Catalog } from "./catalog.js";
import {
  ANNOTATION,
  decideBackup,
  feasibleType,
  mayExpire,
  retryDelayMs,
  type Situation,
  whyFullIsRequired,
} from "./decision.js";
import { codeOf, Job } from "./job.js";
import { isOtherSystem, type NodeView, ownBackups } from "./node_view.js";
import { backupJson } from "./summary.js";

/** A backup of the previous leader that was about to complete has appeared in the repository after this time. */
export const SETTLE_MS = 10_000;
const QUORUM_POLL_MS = 200;
const QUEUE_MAX = 8;

/** `starting`: the leader has not set `archive_command` yet. `off`: `archive_mode` requires a restart. */
export type Archiving = "on" | "starting" | "off";

export interface LeadershipOptions {
  readonly self: string;
  readonly repository: Pick<Repository, "config" | "initialize" | "backup" | "annotate" | "expire">;
  readonly recovery: Pick<RecoveryAnnotations, "current" | "isOutdated">;
  readonly catalog: Catalog;
  readonly view: () => NodeView | null;
  readonly archiving: () => Promise<Archiving>;
  /** PostgreSQL pauses for a minute after archiving has failed, as it does without a stanza. */
  readonly wakeArchiver: () => Promise<unknown>;
  readonly logger: Pick<Logger, "info" | "warn">;
}

interface Request {
  readonly job: Job;
  readonly type: BackupType;
  readonly cause: string;
}

export class BackupLeadership {
  running: Job | null = null;
  failure: { readonly count: number; readonly code: string; readonly message: string } | null = null;
  needsRestart = false;
  private readonly ended = new AbortController();
  private readonly requests: Request[] = [];
  private readonly beganMs = performance.now();
  private notBeforeMs = 0;
  private isPrepared = false;
  private work: Promise<void> | null = null;

  constructor(
    readonly term: Term,
    private readonly options: LeadershipOptions,
  ) {}

  /** A requested backup waits for a running one, but not for the delay after a failure. */
  request(request: Request): void {
    if (this.requests.length >= QUEUE_MAX)
      throw new CodedError("backup_queue_full", `could not request a backup: ${QUEUE_MAX} others are already waiting.`);
    this.requests.push(request);
    this.tick();
  }

  /** Starts the next piece of work, unless one is running. */
  tick(): void {
    if (this.work !== null || this.ended.signal.aborted) return;
    const request = this.requests.shift() ?? null;
    if (request === null && !this.hasScheduledWork()) return;
    this.work = this.attempt(request).finally(() => {
      this.work = null;
    });
  }

  /** Aborts the running backup. Resolves when the tool has exited. */
  async end(why: string): Promise<void> {
    const hint = "Hint: a scheduled backup is taken again automatically; repeat quorate backup now.";
    const reason = new CodedError("backup_aborted", `backup aborted: ${why}. ${hint}`);
    this.ended.abort(reason);
    for (const { job } of this.requests.splice(0)) job.fail(reason, reason.code);
    await this.work;
  }

  private hasScheduledWork(): boolean {
    if (performance.now() < this.notBeforeMs || this.options.view() === null) return false;
    return !this.isPrepared || this.dueBackup() !== null || this.outdatedBackup() !== null;
  }

  /** The newest backup, if it lacks the current configuration. After a restore, it keeps the original's. */
  private outdatedBackup(): BaseBackup | null {
    const newest = this.situation().backups.at(-1);
    const isOutdated = newest !== undefined && this.options.recovery.isOutdated(newest);
    return isOutdated && whyFullIsRequired(this.situation()) === null ? newest : null;
  }

  private async storeConfiguration(): Promise<void> {
    const { repository, catalog, recovery, logger } = this.options;
    const backup = this.outdatedBackup();
    if (backup === null) return;
    const { label } = backup;
    await repository.annotate(label, await recovery.current(), this.ended.signal);
    await catalog.refresh(this.ended.signal);
    logger.info({ mark: "configuration_stored", label }, `stored the current configuration with backup ${label}`);
  }

  private dueBackup() {
    const due = decideBackup(this.situation());
    return due?.reason === "schedule" && performance.now() - this.beganMs < SETTLE_MS ? null : due;
  }

  private view(): NodeView {
    this.ended.signal.throwIfAborted();
    const view = this.options.view();
    if (view === null)
      throw new CodedError("backup_aborted", `backup aborted: ${this.options.self} is not the leader.`);
    return view;
  }

  private situation(): Situation {
    const { catalog, repository } = this.options;
    const view = this.view();
    const backups = ownBackups(catalog.known?.contents ?? null, view);
    return { ...view, backups, schedule: repository.config.schedule, nowMs: Date.now() };
  }

  private async attempt(request: Request | null): Promise<void> {
    const { self, logger } = this.options;
    const { signal } = this.ended;
    const startedMs = performance.now();
    this.running = request?.job ?? null;
    try {
      this.running?.progress("reading the repository");
      await this.prepare();
      // The cached contents may have lacked a backup, so the decision is made again.
      const due = this.dueBackup();
      if (request !== null) await this.take(request.job, feasibleType(request.type, this.situation()), request.cause);
      else if (due !== null && (await this.isArchiving())) {
        this.running = new Job(`scheduled-${Date.now()}`, "backup", self);
        await this.take(this.running, due.type, due.reason, due.slotMs);
      } else await this.storeConfiguration();
      this.failure = null;
      this.running?.succeed();
    } catch (cause) {
      const error = signal.aborted ? signal.reason : cause;
      const [code, message] = [codeOf(error, "backup_failed"), errorMessage(error)];
      this.running?.fail(error, code);
      if (signal.aborted && this.running !== null) logger.warn({ mark: "backup_aborted" }, message);
      if (signal.aborted || code === "backup_needs_restart") return;
      this.failure = { count: (this.failure?.count ?? 0) + 1, code, message };
      this.notBeforeMs = performance.now() + retryDelayMs(this.failure.count, performance.now() - startedMs);
      logger.warn({ mark: "backup_failed", code, failures: this.failure.count }, message);
    } finally {
      this.running = null;
    }
  }

  /** Leaves the catalog current, and the stanza existing and this cluster's. */
  private async prepare(): Promise<void> {
    const { repository, catalog, logger } = this.options;
    const { signal } = this.ended;
    const name = describeRepository(repository.config);
    this.isPrepared = false;
    let contents = await catalog.refresh(signal);
    if (contents === null) {
      await repository.initialize(signal);
      contents = await catalog.refresh(signal);
      if (contents === null)
        throw new RepositoryError("backup_tool_failed", `could not find ${name} after creating it.`);
      logger.info({ mark: "backup_repository_created" }, `created ${name}`);
      await this.options.wakeArchiver();
    }
    const view = this.view();
    if (isOtherSystem(contents, view))
      throw new RepositoryError(
        "backup_repository_mismatch",
        `could not use ${name}: it belongs to the system identifier ${contents.systemIdentifier}, and this cluster ` +
          `has ${view.systemIdentifier}.`,
      );
    this.requireNotReplaced();
    this.isPrepared = true;
  }

  private requireNotReplaced(): void {
    refuseIfReplaced(this.situation().backups, this.view().members ?? []);
  }

  private async isArchiving(): Promise<boolean> {
    const archiving = await this.options.archiving();
    this.needsRestart = archiving === "off";
    if (archiving !== "on") this.notBeforeMs = performance.now() + (this.needsRestart ? 15_000 : 1_000);
    return archiving === "on";
  }

  private async take(job: Job, type: BackupType, cause: string, slotMs: number | null = null): Promise<void> {
    const { self, repository, catalog, recovery, logger } = this.options;
    const { signal } = this.ended;
    while (!(await this.isArchiving())) {
      if (this.needsRestart)
        throw new CodedError(
          "backup_needs_restart",
          "could not take a backup: archive_mode is off until PostgreSQL restarts. Hint: run quorate restart --all --pending.",
        );
      await sleep(QUORUM_POLL_MS, undefined, { signal });
    }
    const slot = slotMs === null ? null : new Date(slotMs).toISOString();
    const annotations: Record<string, string> = {
      ...(await recovery.current()),
      [ANNOTATION.node]: self,
      [ANNOTATION.term]: String(this.term),
    };
    if (slot !== null) annotations[ANNOTATION.slot] = slot;
    logger.info({ mark: "backup_started", type, cause, slot }, `started a backup of type ${type}`);
    const onProgress = (fraction: number | null) => job.progress(`${type} backup in progress`, fraction);
    onProgress(null);
    // The existing backups may be the only copy of a history that a restore has just abandoned, perhaps by mistake.
    const startsHistory = this.situation().backups.length > 0 && whyFullIsRequired(this.situation()) !== null;
    const backup = await repository.backup({ type, annotations, signal, onProgress });
    await this.awaitQuorum(job, backup);
    job.backup = backupJson(backup, true);
    logger.info(
      { mark: "backup_completed", label: backup.label, type: backup.type },
      `completed backup ${backup.label}`,
    );
    await catalog.refresh(signal);
    this.requireNotReplaced();
    const { expiry } = this.view();
    if (startsHistory || expiry === undefined || !mayExpire(this.situation())) return;
    const refusal = whyKeep(expiry);
    if (refusal === null) return this.expire(job, backup);
    const { code, reason, nextStep, missing: nodes } = refusal;
    logger.warn({ mark: "backups_kept", code, nodes }, `no backup was expired: ${reason}. Hint: ${nextStep}.`);
  }

  /** Until a quorum has its last record, a failover can make the backup useless, so no other may be removed for it. */
  private async awaitQuorum(job: Job, { stop }: BaseBackup): Promise<void> {
    while ((this.view().quorumLsn ?? 0n) < stop.lsn) {
      job.progress("waiting for a quorum to flush the end of the backup");
      await sleep(QUORUM_POLL_MS, undefined, { signal: this.ended.signal });
    }
  }

  private async expire(job: Job, { label }: BaseBackup): Promise<void> {
    const { repository, catalog } = this.options;
    job.progress("removing expired backups");
    await repository.expire(this.ended.signal).catch((cause: unknown) => {
      const message = `backup ${label} completed, but expired backups could not be removed: ${errorMessage(cause)}`;
      throw new CodedError("backup_expire_failed", message, { cause });
    });
    await catalog.refresh(this.ended.signal);
  }
}
