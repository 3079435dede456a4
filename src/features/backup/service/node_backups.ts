/** One repository on a data node: polls it, takes backups while it leads, and serves `quorate backup`. */

import { errorCodeOf, Failure } from "../../../core/failure.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import { isOnlyWarning } from "../../../core/messages/status_codes.js";
import type { Term } from "../../../core/wal/position.js";
import type { BackupListJson, BackupRequest, BackupResponse, BackupStatusJson } from "../../../json_output/backup.js";
import type { Duty } from "../../../platform/duties.js";
import { errorMessage } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import { severalRepositories } from "../../../postgres/backup_repository/pgbackrest/setup.js";
import { aboutRepository } from "../../../postgres/backup_repository/read_each.js";
import { repositoryId } from "../../../postgres/backup_repository/settings.js";
import {
  damageProblem,
  failureProblem,
  gapProblem,
  NEEDS_RESTART,
  overdueProblem,
  testOverdueProblem,
  withRepoOption,
} from "../decide/problems.js";
import { lastTest, nextTest, verificationSummary } from "../decide/verification.js";
import { damagedBackup, openGap, usable } from "../decide.js";
import type { Catalog } from "./catalog.js";
import { BackupFailures, type FailureFile } from "./failures.js";
import { BackupJob } from "./job.js";
import { BackupLeadership, type LeadershipOptions } from "./leadership.js";
import { type MonitorOptions, RepositoryMonitor } from "./monitor.js";
import { TestSchedule, type TestScheduleOptions, UNPOLLED_MS } from "./test_schedule.js";
import { type ScratchUse, type TestRestore, Verifier } from "./verifier.js";

const TICK_MS = 1_000;
export const POLL_MS = 60_000;
/** The interval while the repository has no usable backup or cannot be read. */
export const RETRY_POLL_MS = 10_000;
/** The number of jobs whose outcome a client can still fetch. It exceeds the number that can be unfinished. */
const JOBS_KEPT = 32;
const OTHER_JOB = "another job, such as a restore, is running on this node";

export interface NodeBackupsOptions
  extends Omit<LeadershipOptions, "catalog" | "failures" | "gaps" | "repository">,
    TestScheduleOptions,
    MonitorOptions {
  readonly repository: LeadershipOptions["repository"] & MonitorOptions["repository"];
  /** The term in which this node is the established leader. */
  readonly ledTerm: () => Term | null;
  /** The problem with code `backup_failed` in the last heartbeat of the leader that this node follows. */
  readonly leaderProblem: () => Problem | undefined;
  readonly failureFile: FailureFile;
  readonly duty: Duty;
  readonly restore: TestRestore;
  readonly scratch?: ScratchUse;
  /** Why this repository, as one of two, does not receive all WAL. */
  readonly moreProblems?: () => readonly Problem[];
  readonly reportProblems: (problems: readonly Problem[]) => void;
  readonly logger: Pick<Logger, "info" | "warn">;
}

export class NodeBackups {
  private readonly monitor: RepositoryMonitor;
  private readonly verifier: Verifier;
  private readonly failures: BackupFailures;
  private readonly jobs = new Map<string, BackupJob>();
  private readonly closed = new AbortController();
  private leadership: BackupLeadership | null = null;
  /** Null unless this node leads. */
  tests: TestSchedule | null = null;
  /** The last scheduled test restore that this node has started. */
  private scheduled: { readonly job: BackupJob; readonly timeline: Term | undefined; polledMs: number } | null = null;
  /** Resolves when the tools of all earlier leaderships have exited. */
  private ending: Promise<unknown> = Promise.resolve();
  private polling: Promise<void> | null = null;
  private polledMs = Number.NEGATIVE_INFINITY;
  private polledEpoch = "";
  /** Until then, the problems of the previous sidecar stay in effect. */
  private hasResult = false;

  constructor(private readonly options: NodeBackupsOptions) {
    this.monitor = new RepositoryMonitor(options, (leader) => this.failures.onLeaderStatus(leader));
    this.failures = new BackupFailures(options.failureFile, repositoryId(options.repository.config), options.self);
    this.verifier = new Verifier({ ...options, failures: this.failures, monitor: this.monitor }, options.scratch);
  }

  get catalog(): Catalog {
    return this.monitor.catalog;
  }

  hasJob(id: string): boolean {
    return this.jobs.has(id);
  }

  /** Rejects if the repository cannot be read. */
  async list(signal: AbortSignal): Promise<BackupListJson> {
    await this.monitor.poll(signal);
    return { ...this.monitor.list(), running: this.status().running };
  }

  start(): void {
    this.verifier.cleanUp();
    new Periodic(() => this.tick(), { intervalMs: TICK_MS, signal: this.closed.signal }).start();
  }

  /** Aborts the backup as soon as this node stops leading. Called after every step of the core, so it must be cheap. */
  afterStep(): void {
    if (this.leadership !== null && this.leadership.term !== this.options.ledTerm())
      this.endLeadership(`${this.options.self} is no longer the leader`);
  }

  /** Resolves when all tools have exited. */
  async close(): Promise<void> {
    const why = `the sidecar of ${this.options.self} was stopped or reloaded`;
    this.closed.abort(new Failure("sidecar_stopping", why));
    this.endLeadership(why);
    await Promise.all([this.ending, this.polling, this.verifier.close(why), this.failures.close()]);
  }

  status(): BackupStatusJson {
    const failure = this.failure();
    const running = this.leadership?.running;
    return {
      ...this.monitor.status(),
      ...verificationSummary(this.monitor.situation()),
      last_failure: this.failures.backup ?? undefined,
      failing: failure !== null || this.defects().length > 0 || this.moreProblems().length > 0,
      verification_failed: this.verifier.problem() !== null,
      running: running?.kind === "backup" ? running.json() : null,
    };
  }

  async handle(request: Exclude<BackupRequest, { kind: "configuration" | "timelines" }>): Promise<BackupResponse> {
    try {
      this.closed.signal.throwIfAborted();
      if (request.kind !== "list") return { kind: "job", job: (await this.jobFor(request)).json() };
      return { kind: "list", list: await this.list(this.closed.signal) };
    } catch (error) {
      const message = `${this.options.self}: ${errorMessage(error)}`;
      return { kind: "refused", code: errorCodeOf(error, "backup_request_failed"), message };
    }
  }

  private async jobFor(
    request: Exclude<BackupRequest, { kind: "list" | "configuration" | "timelines" }>,
  ): Promise<BackupJob> {
    const known = this.jobs.get(request.id);
    if (this.scheduled?.job.id === request.id) this.scheduled.polledMs = performance.now();
    if (known !== undefined) return known;
    if (request.kind === "poll") throw new Failure("job_unknown", "the sidecar was restarted or reloaded");
    const isScheduled = request.kind === "verify" && request.scheduled === true;
    if (isScheduled && this.hasOtherJob()) throw new Failure("node_busy", OTHER_JOB);
    const cause = isScheduled ? "scheduled" : `requested by ${request.cause}`;
    const job = new BackupJob(
      request.id,
      request.kind === "verdict" || request.kind === "tested" ? "verify" : request.kind,
      this.options.self,
      cause,
      this.options.repository.config.repo,
    );
    if (request.kind === "verify") await this.verifier.start(job, request.label, request.cause);
    else {
      this.updateLeadership();
      if (this.leadership === null)
        throw new Failure("no_leader", "could not start the job: the leader has changed", { hint: "try again" });
      this.leadership.request({ ...request, job, cause });
    }
    if (isScheduled)
      this.scheduled = { job, timeline: this.options.view()?.history.timeline, polledMs: performance.now() };
    this.jobs.set(job.id, this.options.jobs.add(job));
    const oldest = [...this.jobs.values()].find(({ hasEnded }) => hasEnded);
    if (this.jobs.size > JOBS_KEPT && oldest !== undefined) this.jobs.delete(oldest.id);
    return job;
  }

  private hasOtherJob(): boolean {
    return this.options.jobs.some((job) => !(job instanceof BackupJob || job.options.isCheck));
  }

  private abortUnwantedTest(): void {
    if (this.scheduled === null || this.scheduled.job.hasEnded) return;
    const { job, timeline, polledMs } = this.scheduled;
    const abort = (why: string) => void job.abort(new Failure("verification_aborted", `verification aborted: ${why}`));
    if (this.hasOtherJob()) abort(OTHER_JOB);
    else if (this.monitor.situation()?.history.timeline !== timeline) abort("the leader has changed");
    else if (performance.now() - polledMs > UNPOLLED_MS) abort("the leader has postponed it, or is unreachable");
  }

  private tick(): void {
    const { monitor } = this;
    monitor.tick();
    this.updateLeadership();
    this.leadership?.tick();
    const situation = monitor.situation();
    if (situation !== null) this.tests?.tick(situation);
    this.abortUnwantedTest();
    const isSettled = monitor.isSettled && this.failure() === null && this.moreProblems().length === 0;
    const intervalMs = this.epoch() !== this.polledEpoch ? 0 : isSettled ? POLL_MS : RETRY_POLL_MS;
    if (this.polling === null && performance.now() - this.polledMs >= intervalMs) this.polling = this.poll();
    const { repository } = this.options;
    const problems = [...this.problems(), ...this.moreProblems()].map((problem) => ({
      ...problem,
      text: aboutRepository(repository, problem.text),
      next: withRepoOption(problem.next, repository.config.repo),
    }));
    this.hasResult ||= problems.some((problem) => !isOnlyWarning(problem));
    if (this.hasResult) this.options.reportProblems(problems);
    this.failures.store();
  }

  private moreProblems(): readonly Problem[] {
    return this.options.moreProblems?.() ?? [];
  }

  /** A change starts a poll at once. */
  private epoch(): string {
    return `${this.monitor.epoch} ${this.options.leaderProblem()?.text}`;
  }

  private async poll(): Promise<void> {
    const { monitor, options } = this;
    this.polledEpoch = this.epoch();
    await options.duty.run(async () => {
      const hadView = options.view() !== null;
      await monitor.poll(this.closed.signal);
      this.hasResult ||= hadView && !monitor.hasUnconfirmedGaps;
    });
    this.polledMs = performance.now();
    this.polling = null;
  }

  private failure(): { readonly code: string; readonly message: string } | null {
    const { failures, leadership, monitor } = this;
    const situation = failures.backup === null ? null : monitor.situation();
    if (situation !== null) failures.clearIfFollowedBy(usable(situation));
    return leadership?.failure ?? failures.toReport(leadership !== null);
  }

  private updateLeadership(): void {
    this.afterStep();
    const term = this.options.ledTerm();
    if (term === null || this.leadership !== null) return;
    this.leadership = new BackupLeadership(term, {
      ...this.options,
      failures: this.failures,
      catalog: this.monitor.catalog,
      gaps: () => this.monitor.gaps,
    });
    this.tests = new TestSchedule(this.leadership, this.options);
  }

  private endLeadership(why: string): void {
    this.ending = Promise.all([this.ending, this.leadership?.end(why)]).then(() => undefined);
    this.leadership = null;
    this.tests = null;
  }

  /** Why the newest backup does not protect the current data. Empty on a follower. */
  private defects(): Problem[] {
    const situation = this.leadership === null ? null : this.monitor.situation();
    if (situation === null) return [];
    const [damaged, gap] = [damagedBackup(situation), openGap(situation)];
    return [...(damaged ? [damageProblem(damaged)] : []), ...(gap ? [gapProblem(gap)] : [])];
  }

  /** Only the leader reports a missing backup, because every node would report the same. */
  private problems(): Problem[] {
    const { leadership, monitor } = this;
    const problems = monitor.problems();
    const failure = this.failure();
    if (failure !== null && problems.length === 0) problems.push(failureProblem(failure));
    if (leadership?.needsRestart === true) problems.push(NEEDS_RESTART);
    else if (leadership !== null && monitor.overdue !== null)
      problems.push(overdueProblem(monitor.overdue.due, monitor.overdue.graceMs, leadership.running !== null));
    const others = this.catalog.known?.contents?.otherRepositories ?? [];
    if (leadership !== null && others.length > 0) problems.push(failureProblem(severalRepositories(others)));
    problems.push(...this.defects());
    const situation = monitor.situation();
    if (this.tests !== null && situation !== null && nextTest(situation)?.isOverdue)
      problems.push(testOverdueProblem(lastTest(situation)?.atMs, this.tests.delay));
    const verification = this.verifier.problem();
    return verification === null ? problems : [...problems, verification];
  }
}
