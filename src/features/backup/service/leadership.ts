/** The backups of one leadership: creates the stanza, takes the due and the requested backups, and expires old ones. */

import { setTimeout as sleep } from "node:timers/promises";
import { errorCodeOf, Failure } from "../../../core/failure.js";
import { lookUp } from "../../../core/lookup.js";
import type { Blocked } from "../../../core/messages/nodes.js";
import { whyKeep } from "../../../core/retention/rule.js";
import type { Term } from "../../../core/wal/position.js";
import type { BackupRequest } from "../../../json_output/backup.js";
import { errorMessage, hasCode, wrapError } from "../../../platform/errors.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import type { Gap } from "../../../postgres/backup_repository/continuity.js";
import { refuseIfReplaced } from "../../../postgres/backup_repository/forks.js";
import { backupsOfAllVersions } from "../../../postgres/backup_repository/major_version.js";
import type { BackupType, BaseBackup, Repository } from "../../../postgres/backup_repository/repository.js";
import { describeRepository } from "../../../postgres/backup_repository/settings.js";
import { VERDICT } from "../../../postgres/backup_repository/verdicts.js";
import { firstTimelineOfVersion } from "../../../postgres/data_directory/history_file.js";
import type { JobRegistry } from "../../../sidecar/node/jobs.js";
import { isOtherSystem, type NodeView, ownBackups } from "../../../sidecar/node/node_view.js";
import type { RecoveryAnnotations } from "../annotations.js";
import { damageProblem } from "../decide/problems.js";
import { backupJson } from "../decide/summary.js";
import { inheritedAnnotations, testAnnotation } from "../decide/verification.js";
import {
  ANNOTATION,
  decideBackup,
  feasibleType,
  mayExpire,
  retryDelayMs,
  type Situation,
  usable,
  whyFullIsRequired,
} from "../decide.js";
import type { BackupLock } from "./backup_lock.js";
import type { Catalog } from "./catalog.js";
import type { BackupFailures } from "./failures.js";
import { BackupJob } from "./job.js";

/** A backup of the previous leader that was about to complete has appeared in the repository after this time. */
export const SETTLE_MS = 10_000;
const QUORUM_POLL_MS = 200;
const QUEUE_MAX = 8;
/** A cancelled backup is still due, and would otherwise start again within a second. */
const POSTPONE_MS = 3_600_000;
/** These outcomes are reported from the state that causes them, and a retry would not change them. */
const NOT_RETRIED = ["backup_needs_restart", "backup_damaged", "backups_kept"];
const NO_REPLACEMENT = {
  code: "no_intact_backup",
  reason: "the newest backup is damaged, lacks its WAL, or precedes a restore",
  missing: [],
  nextStep: "check quorate status, then run quorate backup now --type full",
};

/** `starting`: the leader has not set `archive_command` yet. `off`: `archive_mode` requires a restart. */
export type Archiving = "on" | "starting" | "off";

export interface LeadershipOptions {
  readonly self: string;
  readonly repository: Pick<
    Repository,
    "config" | "initialize" | "upgrade" | "backup" | "annotate" | "expire" | "removeIncomplete"
  >;
  readonly recovery: Pick<RecoveryAnnotations, "current" | "isOutdated">;
  readonly catalog: Catalog;
  readonly failures: Pick<BackupFailures, "record" | "onExpired">;
  /** A switchover ends the session of a backup before this node steps down. */
  readonly isSwitchingOver: () => boolean;
  /** The last known backups in the other repository, which may be the only one that records a forced removal. */
  readonly otherBackups?: () => readonly BaseBackup[];
  readonly lock: BackupLock;
  /** Whether WAL archiving has been skipping this repository for some time. */
  readonly isSuspended?: () => boolean;
  readonly gaps: () => readonly Gap[];
  readonly view: () => NodeView | null;
  readonly segmentBytes: () => Promise<bigint>;
  readonly archiving: () => Promise<Archiving>;
  /** PostgreSQL pauses for a minute after archiving has failed, as it does without a stanza. */
  readonly wakeArchiver: () => Promise<unknown>;
  readonly lastArchiveFailure?: () => Promise<string | null>;
  readonly ensureCheckpoint: (term: Term, signal: AbortSignal) => Promise<void>;
  readonly jobs: JobRegistry;
  readonly logger: Pick<Logger, "info" | "warn">;
}

type Request = Extract<BackupRequest, { kind: "backup" | "expire" | "verdict" | "tested" }> & {
  readonly job: BackupJob;
};

export class BackupLeadership {
  running: BackupJob | null = null;
  /** The consecutive failures of any work in this term. */
  failure: { readonly count: number; readonly code: string; readonly message: string } | null = null;
  needsRestart = false;
  private readonly ended = new AbortController();
  private readonly requests: Request[] = [];
  private readonly beganMs = performance.now();
  private notBeforeMs = 0;
  private postponedUntilMs = 0;
  private isPrepared = false;
  private work: Promise<void> | null = null;

  constructor(
    readonly term: Term,
    private readonly options: LeadershipOptions,
  ) {}

  /** Whether the repository is known to be this cluster's, and nothing is changing it. */
  get isIdle(): boolean {
    return this.isPrepared && this.work === null;
  }

  /** A requested backup waits for a running one, but not for the delay after a failure. */
  request(request: Request): void {
    if (this.requests.length >= QUEUE_MAX)
      throw new Failure("backup_queue_full", `could not request a backup: ${QUEUE_MAX} others are already waiting.`);
    this.requests.push(request);
    request.job.signal.addEventListener("abort", () => this.dequeue(request));
    this.tick();
  }

  private dequeue(request: Request): void {
    if (!this.requests.includes(request)) return;
    this.requests.splice(this.requests.indexOf(request), 1);
    request.job.fail(request.job.signal.reason, "backup_aborted");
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
    const hint = "a scheduled backup is taken again automatically; repeat quorate backup now";
    const reason = new Failure("backup_aborted", `backup aborted: ${why}`, { hint });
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

  private async storeResult(result: Extract<Request, { kind: "verdict" | "tested" }>): Promise<void> {
    const { job, label, passed } = result;
    const { repository, catalog } = this.options;
    job.passPointOfNoReturn("the result is being recorded in the repository");
    job.progress("recording the result in the repository");
    const situation = this.situation();
    // The request may have waited for a backup, which may have expired the tested one.
    const requestedAtMs = Math.round(Date.now() - (performance.now() - job.createdMs));
    const [backup, annotations] =
      result.kind === "tested"
        ? [usable(situation)[0], testAnnotation(result, requestedAtMs)]
        : [situation.backups.find((each) => each.label === label), { [VERDICT]: passed ? "passed" : "failed" }];
    if (backup !== undefined) await repository.annotate(backup.label, annotations, this.ended.signal);
    const stored = (await catalog.refresh(this.ended.signal))?.backups.find((each) => each.label === backup?.label);
    if (stored && Object.entries(annotations).some(([name, value]) => lookUp(stored.annotations, name) !== value))
      throw new Failure("backup_tool_failed", `backup ${stored.label} lacks the annotation that was added.`);
    job.succeed();
  }

  private dueBackup() {
    if (performance.now() < this.postponedUntilMs) return null;
    const due = decideBackup(this.situation());
    return due?.reason === "schedule" && performance.now() - this.beganMs < SETTLE_MS ? null : due;
  }

  private view(): NodeView {
    this.ended.signal.throwIfAborted();
    const view = this.options.view();
    if (view === null) throw new Failure("backup_aborted", `backup aborted: ${this.options.self} is not the leader.`);
    return view;
  }

  private situation(): Situation {
    const { catalog, repository } = this.options;
    const view = this.view();
    const backups = ownBackups(catalog.known?.contents ?? null, view);
    return { ...view, backups, schedule: repository.config.schedule, gaps: this.options.gaps(), nowMs: Date.now() };
  }

  private async attempt(request: Request | null): Promise<void> {
    const { self, logger } = this.options;
    const startedMs = performance.now();
    this.running = request?.job ?? null;
    try {
      this.running?.progress("reading the repository");
      await this.prepare(request?.kind === "backup" && request.new_repository === true);
      if (request?.kind === "expire") return await this.expireNow(request.job);
      if (request?.kind === "verdict" || request?.kind === "tested") return await this.storeResult(request);
      // The cached contents may have lacked a backup, so the decision is made again.
      const due = this.dueBackup();
      if (request !== null) await this.take(request.job, feasibleType(request.type, this.situation()), request.cause);
      else if (due !== null && (await this.isArchiving())) {
        const { repo } = this.options.repository.config;
        const id = `scheduled-${Date.now()}${repo === 2 ? "-2" : ""}`;
        this.running = this.options.jobs.add(new BackupJob(id, "backup", self, "scheduled", repo));
        await this.take(this.running, due.type, due.reason, due.slotMs);
      } else await this.storeConfiguration();
      this.failure = null;
      this.running?.succeed();
    } catch (cause) {
      const cancelled = this.running?.signal.aborted ? this.running : null;
      if (cancelled !== null && request === null) this.postponedUntilMs = performance.now() + POSTPONE_MS;
      const { signal } = cancelled ?? this.ended;
      const error = signal.aborted ? signal.reason : cause;
      const [code, message] = [errorCodeOf(error, "backup_failed"), errorMessage(error)];
      this.running?.fail(error, code);
      if (signal.aborted && this.running !== null) logger.warn({ mark: "backup_aborted" }, message);
      // A result that could not be stored is no failed backup. Its sender reports the error.
      if (signal.aborted || NOT_RETRIED.includes(code) || this.running?.kind === "verify") return;
      this.failure = { count: (this.failure?.count ?? 0) + 1, code, message };
      this.keepFailure(code, message);
      this.notBeforeMs = performance.now() + retryDelayMs(this.failure.count, performance.now() - startedMs);
      logger.warn({ mark: "backup_failed", code, failures: this.failure.count }, message);
    } finally {
      this.running = null;
    }
  }

  private keepFailure(code: string, message: string): void {
    const { failures, view, isSwitchingOver } = this.options;
    if (this.running?.kind === "backup" && view() !== null && !isSwitchingOver())
      failures.record({ code, message }, this.view(), usable(this.situation()));
  }

  /** Leaves the catalog current, and the stanza existing and this cluster's. */
  private async prepare(mayRecreate: boolean): Promise<void> {
    const { repository, catalog, logger } = this.options;
    const { signal } = this.ended;
    const name = describeRepository(repository.config);
    this.isPrepared = false;
    let contents = await catalog.refresh(signal).catch((error: unknown) => {
      if (mayRecreate && hasCode(error, "backup_repository_missing")) return null;
      throw error;
    });
    if (contents === null) {
      await repository.initialize(signal);
      contents = await catalog.refresh(signal);
      if (contents === null) throw new Failure("backup_tool_failed", `could not find ${name} after creating it.`);
      logger.info({ mark: "backup_repository_created" }, `created ${name}`);
      await this.options.wakeArchiver();
    }
    const view = this.view();
    if (isOtherSystem(contents, view))
      throw new Failure(
        "backup_repository_mismatch",
        `could not use ${name}: it belongs to the system identifier ${contents.systemIdentifier}, and this cluster ` +
          `has ${view.systemIdentifier}.`,
      );
    this.requireNotReplaced();
    if (contents.upgradedTo !== undefined)
      throw new Failure(
        "backup_repository_mismatch",
        `could not use ${name}: it has been upgraded to PostgreSQL ${contents.upgradedTo}, and this cluster runs an older version.`,
      );
    if (contents.needsUpgrade) await this.upgradeRepository(name);
    this.isPrepared = true;
  }

  private async upgradeRepository(name: string): Promise<void> {
    const { repository, catalog, logger, segmentBytes, wakeArchiver } = this.options;
    await repository.upgrade(firstTimelineOfVersion(this.view().history, await segmentBytes()), this.ended.signal);
    const contents = await catalog.refresh(this.ended.signal);
    if (contents === null || contents.needsUpgrade)
      throw new Failure("backup_tool_failed", `could not upgrade ${name}: it still lists the old version.`);
    logger.info({ mark: "backup_repository_upgraded" }, `upgraded ${name} to PostgreSQL ${contents.major}`);
    await wakeArchiver();
  }

  private allBackups(): readonly BaseBackup[] {
    const contents = this.options.catalog.known?.contents ?? null;
    return isOtherSystem(contents, this.view()) ? [] : backupsOfAllVersions(contents);
  }

  private requireNotReplaced(): void {
    refuseIfReplaced([...this.allBackups(), ...(this.options.otherBackups?.() ?? [])], this.view().members ?? []);
  }

  private async isArchiving(): Promise<boolean> {
    const archiving = await this.options.archiving();
    this.needsRestart = archiving === "off";
    if (archiving !== "on") this.notBeforeMs = performance.now() + (this.needsRestart ? 15_000 : 1_000);
    return archiving === "on";
  }

  private async take(job: BackupJob, type: BackupType, cause: string, slotMs: number | null = null): Promise<void> {
    const { self, repository, catalog, recovery, logger } = this.options;
    const signal = AbortSignal.any([this.ended.signal, job.signal]);
    job.signal.throwIfAborted();
    while (!(await this.isArchiving())) {
      if (this.needsRestart)
        throw new Failure(
          "backup_needs_restart",
          "could not take a backup: archive_mode is off until PostgreSQL restarts",
          { hint: "run quorate restart --all --pending" },
        );
      await sleep(QUORUM_POLL_MS, undefined, { signal });
    }
    const slot = slotMs === null ? null : new Date(slotMs).toISOString();
    const annotations: Record<string, string> = {
      ...(await recovery.current()),
      ...inheritedAnnotations(this.situation()),
      [ANNOTATION.node]: self,
      [ANNOTATION.term]: String(this.term),
    };
    if (slot !== null) annotations[ANNOTATION.slot] = slot;
    logger.info({ mark: "backup_started", type, cause, slot }, `started a backup of type ${type}`);
    const onProgress = (fraction: number | null) => job.progress(`${type} backup in progress`, fraction);
    onProgress(null);
    await this.options.ensureCheckpoint(this.term, signal);
    // The existing backups may be the only copy of what a restore or an upgrade has just replaced, perhaps by mistake.
    const startsHistory = this.allBackups().length > 0 && whyFullIsRequired(this.situation()) !== null;
    const onWarning = (text: string) => logger.warn({ mark: "backup_warning" }, text);
    const isDown = () => (catalog.failure?.count ?? 0) > 1 || this.options.isSuspended?.() === true;
    const onWait = () => job.progress("waiting for the backup to the other repository");
    const onArchiveWait = () => job.progress("waiting for the archiver to reach the WAL of the backup");
    const { lastArchiveFailure } = this.options;
    const request = { type, annotations, onProgress, onWarning, onArchiveWait, lastArchiveFailure, lowPriority: true };
    const backup = await this.options.lock
      .run({ signal, isDown, onWait }, (limit) => repository.backup({ ...request, signal: limit }))
      .catch(async (error) => {
        // Its files may have filled the repository, which stops archiving too.
        if (!this.ended.signal.aborted)
          await this.removeIncomplete(job).catch((err: unknown) =>
            logger.warn({ err }, "could not remove the failed backup"),
          );
        throw error;
      });
    job.passPointOfNoReturn("the backup has been copied completely");
    await this.awaitQuorum(job, backup);
    job.backup = backupJson(backup, true);
    const { label } = backup;
    if (backup.isDamaged !== true)
      logger.info({ mark: "backup_completed", label, type: backup.type }, `completed backup ${label}`);
    await catalog.refresh(signal);
    this.requireNotReplaced();
    if (backup.isDamaged === true) {
      const { code, text, next } = damageProblem(backup);
      logger.warn({ mark: "backup_damaged", label }, text);
      throw new Failure(code, `${text}. The log of ${self} names the files`, { hint: next });
    }
    const kept = startsHistory ? null : await this.expire(job);
    if (kept !== null)
      logger.warn({ mark: "backups_kept", code: kept.code, nodes: kept.missing }, keptError(kept).message);
  }

  /** A replaced leader could take the running backup of the other side for an incomplete one. */
  private async removeIncomplete(job: BackupJob): Promise<void> {
    job.progress("removing incomplete backups");
    await this.options.catalog.refresh(this.ended.signal);
    this.requireNotReplaced();
    await this.options.repository.removeIncomplete?.(this.ended.signal);
  }

  private async expireNow(job: BackupJob): Promise<void> {
    job.passPointOfNoReturn("backups are being deleted");
    await this.removeIncomplete(job);
    const [newest] = usable(this.situation());
    if (newest !== undefined) await this.awaitQuorum(job, newest);
    const kept = await this.expire(job);
    if (kept !== null) throw keptError(kept);
    if (this.failure?.code === "backup_expire_failed") this.failure = null;
    this.options.failures.onExpired();
    // There may be space for the WAL and for a failed backup now.
    this.notBeforeMs = 0;
    await this.options.wakeArchiver();
    job.succeed();
  }

  /**
   * Until a quorum has its last record, a failover can make the backup useless, so no other may be removed for it.
   *
   * Example: the backup ends at 0/900, and the followers have flushed 0/800. If the leader fails now, the next timeline
   * branches at 0/800, and only the older backups can be restored along it.
   */
  private async awaitQuorum(job: BackupJob, { stop }: BaseBackup): Promise<void> {
    while ((this.view().quorumLsn ?? 0n) < stop.lsn) {
      job.progress("waiting for a quorum to flush the end of the backup");
      await sleep(QUORUM_POLL_MS, undefined, { signal: this.ended.signal });
    }
  }

  /** Applies the retention, or returns why every backup must be kept. */
  private async expire(job: BackupJob): Promise<Blocked<string> | null> {
    const { repository, catalog, logger } = this.options;
    const [before, { expiry }] = [this.situation(), this.view()];
    const isReplaceable = expiry !== undefined && mayExpire(before) && whyFullIsRequired(before) === null;
    const refusal = isReplaceable ? whyKeep(expiry) : NO_REPLACEMENT;
    if (refusal !== null) return refusal;
    job.progress("removing expired backups");
    const listed = this.allBackups();
    await repository.expire(this.ended.signal).catch((cause: unknown) => {
      const completed = job.backup === null ? "" : `backup ${job.backup.label} completed, but `;
      throw wrapError("backup_expire_failed", `${completed}expired backups could not be removed: `, cause);
    });
    const left = new Set(backupsOfAllVersions(await catalog.refresh(this.ended.signal)).map(({ label }) => label));
    const labels = listed.map(({ label }) => label).filter((label) => !left.has(label));
    if (labels.length > 0) logger.info({ mark: "backups_expired", labels }, `expired ${labels.join(", ")}`);
    job.expired = labels;
    return null;
  }
}

function keptError({ reason, nextStep }: Blocked<string>): Failure {
  return new Failure("backups_kept", `no backup was expired: ${reason}`, { hint: nextStep });
}
