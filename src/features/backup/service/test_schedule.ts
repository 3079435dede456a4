/** The test restores of one leadership: starts the due one on another node, polls it, and has its result stored. */

import { randomBytes } from "node:crypto";
import { nextRunMs } from "../../../config/cron.js";
import { errorCodeOf, Failure } from "../../../core/failure.js";
import { decodeMessage } from "../../../core/hints.js";
import type { BackupRequest, BackupResponse, JobJson } from "../../../json_output/backup.js";
import { errorMessage, errorParts, hasCode } from "../../../platform/errors.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import type { BackupConfig } from "../../../postgres/backup_repository/settings.js";
import type { TestNode } from "../decide/test_nodes.js";
import { nextTest, resultsOf, type TestResult } from "../decide/verification.js";
import { HOUR_MS, retryDelayMs, type Situation } from "../decide.js";
import { BackupJob } from "./job.js";
import { type BackupLeadership, SETTLE_MS } from "./leadership.js";

/** A node aborts a scheduled test that the leader has not polled for this long. */
export const UNPOLLED_MS = 30_000;
const POLL_MS = 2_000;

export interface TestScheduleOptions {
  readonly self: string;
  readonly repository: { readonly config: BackupConfig };
  readonly testNodes: () => readonly TestNode[];
  /** Rejects if the node does not respond. */
  readonly send: (node: string, request: BackupRequest) => Promise<BackupResponse>;
  /** The tests of two repositories would otherwise load both followers of a quorum at once. */
  readonly isOtherTesting: () => boolean;
  readonly logger: Pick<Logger, "warn">;
}

export class TestSchedule {
  private running: { readonly job: JobJson; readonly polledMs: number } | null = null;
  private unstored: TestResult[] = [];
  /** A failure may be the node's or the network's. Only a second one counts against the backup. */
  private hasFailedOnce = false;
  /** The node of the last attempt that did not pass, which is asked last. */
  private avoided: string | null = null;
  private failure: { readonly count: number; readonly message: string } | null = null;
  private notBeforeMs = performance.now() + SETTLE_MS;
  private isWorking = false;

  constructor(
    private readonly leadership: Pick<BackupLeadership, "isIdle" | "request">,
    private readonly options: TestScheduleOptions,
  ) {}

  get isTesting(): boolean {
    return this.isWorking || this.running !== null;
  }

  /** Why the due test has no result yet, if that is known. */
  get delay(): string | null {
    if (this.running !== null) return `job ${this.running.job.id} is still running on ${this.running.job.node}`;
    return this.options.isOtherTesting() ? "the other repository is being tested" : (this.failure?.message ?? null);
  }

  /** Called once a second, for as long as the leadership lasts. */
  tick(situation: Situation): void {
    if (this.isWorking || performance.now() < this.notBeforeMs) return;
    const step = this.nextStep(situation);
    if (step === null) return;
    this.isWorking = true;
    void step
      .catch((error: unknown) => this.postpone(error))
      .finally(() => {
        this.isWorking = false;
      });
  }

  private nextStep(situation: Situation): Promise<void> | null {
    if (this.running !== null) return this.poll(this.running.job, this.running.polledMs);
    if (!this.leadership.isIdle) return null;
    if (this.unstored[0] !== undefined) return this.store(this.unstored[0]);
    const next = nextTest(situation);
    if (next !== null && next.atMs <= situation.nowMs) return this.options.isOtherTesting() ? null : this.start();
    [this.failure, this.hasFailedOnce] = [null, false];
    return null;
  }

  private async start(): Promise<void> {
    const { repo } = this.options.repository.config;
    const id = `verify-${randomBytes(4).toString("hex")}`;
    const request = { kind: "verify", id, repo, label: null, cause: "schedule", scheduled: true } as const;
    const nodes = this.options
      .testNodes()
      .toSorted((a, b) => Number(a.id === this.avoided) - Number(b.id === this.avoided));
    const reasons = nodes.flatMap(({ obstacle }) => obstacle ?? []);
    for (const node of nodes.filter(({ obstacle }) => obstacle === null)) {
      try {
        this.running = { job: await this.request(node.id, request), polledMs: performance.now() };
        return;
      } catch (error) {
        if (hasCode(error, "verification_running")) throw error;
        reasons.push(errorParts(error).reason);
      }
    }
    throw new Failure("no_test_node", reasons.join("; ") || "no standby is streaming");
  }

  /** A node that commits have come to depend on is not polled, which ends its test unless that is over soon. */
  private async poll({ id, node }: JobJson, polledMs: number): Promise<void> {
    this.notBeforeMs = performance.now() + POLL_MS;
    const { obstacle = `${node} is not streaming` } = this.options.testNodes().find((each) => each.id === node) ?? {};
    try {
      if (obstacle !== null) throw new Failure("verification_aborted", obstacle);
      this.running = { job: await this.request(node, { kind: "poll", id }), polledMs: performance.now() };
    } catch (error) {
      if (hasCode(error, "job_unknown") || performance.now() - polledMs > UNPOLLED_MS) throw error;
      return;
    }
    const { job } = this.running;
    if (job.state === "succeeded" || job.state === "failed") this.finish(job);
  }

  private finish(job: JobJson): void {
    const results = resultsOf(job);
    if (job.error !== null && results.length === 0) throw new Failure(job.error.code, job.error.message);
    this.running = null;
    if (job.error !== null && !this.hasFailedOnce) [this.hasFailedOnce, this.avoided] = [true, job.node];
    else [this.hasFailedOnce, this.avoided, this.unstored] = [false, null, results];
  }

  private async store(result: TestResult): Promise<void> {
    const job = new BackupJob(result.kind, "verify", this.options.self, "scheduled");
    this.leadership.request({ ...result, id: job.id, job, cause: "schedule" });
    await job.ended;
    if (job.error !== null) throw new Failure(job.error.code, `could not store the result: ${job.error.message}`);
    this.unstored.shift();
  }

  /** A test that fails late, as on a disk that fills up, must not run all the time. */
  private postpone(error: unknown): void {
    const { repository, logger } = this.options;
    const [code, message] = [errorCodeOf(error, "verification_incomplete"), errorMessage(error)];
    const count = (this.failure?.count ?? 0) + 1;
    const { verify } = repository.config.schedule;
    const untilNextMs = ((verify && nextRunMs(verify, Date.now())) || Date.now() + HOUR_MS) - Date.now();
    const backoffMs = Math.max(retryDelayMs(count, 0), (this.running?.job.took_ms ?? 0) * count);
    this.notBeforeMs = performance.now() + (code === "cancelled" ? untilNextMs : Math.min(backoffMs, untilNextMs));
    if (message !== this.failure?.message)
      logger.warn({ mark: "verification_postponed", code }, `scheduled test restore postponed: ${message}`);
    this.failure = { count, message };
    this.avoided = this.running?.job.node ?? this.avoided;
    this.running = null;
  }

  private async request(node: string, request: BackupRequest): Promise<JobJson> {
    const response = await this.options.send(node, request);
    if (response.kind === "refused") {
      const { reason, hint } = decodeMessage(response.message);
      throw new Failure(response.code, reason, { hint });
    }
    if (response.kind !== "job") throw new Failure("invalid_response", `unrecognized response format from ${node}`);
    return response.job;
  }
}
