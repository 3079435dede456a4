/** Serves the requests of a major upgrade in place: design/upgrade.md */
import { errorCodeOf, Failure } from "../../core/failure.js";
import type { State } from "../../core/state/state.js";
import { routeOf } from "../../core/view/route.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { Job } from "../../sidecar/node/jobs.js";
import type { LocalRequests } from "../../sidecar/node/local_requests.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { Witness } from "../../witness/witness.js";
import {
  type RehearsalReport,
  UPGRADE_RPC,
  UPGRADE_STATE_RPC,
  type UpgradeRequest,
  type UpgradeResponse,
  type UpgradeState,
} from "./schema.js";
import { Completion } from "./service/completion.js";
import { Coordinator } from "./service/coordinator.js";
import { type DataNode, dataNodeSteps, witnessSteps } from "./service/local_steps.js";
import { Participant } from "./service/participant.js";
import { UpgradePeers } from "./service/peers.js";
import type { UpgradeRecordFile } from "./service/record_file.js";

export interface UpgradeOptions {
  /** From `resumeUpgrade`. */
  readonly file: UpgradeRecordFile;
  readonly target: DataNode | Witness;
  readonly requests: LocalRequests;
  readonly restart: () => boolean;
}

/** The pause is random, so that two nodes do not keep outbidding each other. */
const CHECK_MS = 600;
const RETRY_MS = 10_000;
const REHEARSAL_VALID_MS = 3_600_000;

export class UpgradeService implements Service {
  readonly stopPhase = "first";
  readonly rpcs = [
    handleRpc(UPGRADE_RPC, (request) => this.handle(request)),
    // Witnesses and observers read the outcome too.
    { ...handleRpc(UPGRADE_STATE_RPC, async () => this.state()), scope: "reader" as const },
  ];
  private readonly closing = new AbortController();
  private readonly local: DataNode | null;
  private readonly peers: UpgradePeers;
  private readonly participant: Participant;
  private readonly checks: Periodic;
  private last: { readonly job: Job; readonly to: number; report: RehearsalReport | null } | null = null;
  private hasRemovedScratch = false;
  private failure: string | null = null;

  constructor(
    private readonly context: NodeContext,
    private readonly options: UpgradeOptions,
  ) {
    const { file, target, restart } = options;
    const { signal } = this.closing;
    const steps = target instanceof Witness ? witnessSteps(context, target) : dataNodeSteps(context, target);
    this.local = target instanceof Witness ? null : target;
    this.peers = new UpgradePeers(context, (request) => this.handle(request));
    this.participant = new Participant(context, file, steps, signal);
    const { local, peers, participant } = this;
    const runningJob = () => this.runningJob;
    const completion = new Completion({
      context,
      local,
      peers,
      file,
      participant,
      runningJob,
      restart,
      closing: signal,
    });
    const pauseMs = () =>
      completion.isPending ? (this.failure === null ? CHECK_MS : RETRY_MS) * (1 + Math.random()) : null;
    this.checks = new Periodic(() => this.check(completion), { pauseMs, signal });
  }

  start(): void {
    void this.checks.start().run();
  }

  /** The temporary files of the previous sidecar are removed only once that cannot prolong an outage. */
  afterStep(state: State): void {
    if (this.hasRemovedScratch || !isReady(state)) return;
    this.hasRemovedScratch = true;
    setImmediate(() => this.removeScratch());
  }

  stop(): Promise<void> {
    const reason = new Failure("stopping", `the sidecar of ${this.context.node.id} is shutting down`);
    this.closing.abort(reason);
    void this.runningJob?.abort(reason);
    return this.options.file.close();
  }

  private get runningJob(): Job | null {
    return this.last?.job.hasEnded === false ? this.last.job : null;
  }

  private state(): UpgradeState {
    const { last, runningJob: job } = this;
    return {
      kind: "state",
      compares_nodes: true,
      major: this.local?.start.binaries.major ?? null,
      ready: this.context.core.read(isReady) ?? false,
      problem: this.failure,
      record: this.options.file.current,
      running: job && { id: job.id, phase: job.phase },
      ended: last?.job.hasEnded ? { id: last.job.id, report: last.report, failure: last.job.error } : null,
    };
  }

  private async handle(request: UpgradeRequest): Promise<UpgradeResponse> {
    try {
      if (request.kind === "rehearse" || request.kind === "start")
        return { kind: "started", id: this.begin(request).id };
      if (request.kind !== "vote") return await this.participant.handle(request);
      return { kind: "voted", vote: await this.options.file.apply(request.id, request.message) };
    } catch (error) {
      const code = hasCode(error, "ENOSPC") ? "disk_full" : errorCodeOf(error, "upgrade_failed");
      return { kind: "refused", code, message: errorMessage(error) };
    } finally {
      // A restart closes the connection, so the response comes first.
      if (["join", "stop", "vote"].includes(request.kind)) setImmediate(() => void this.checks.wake());
    }
  }

  private begin(request: Extract<UpgradeRequest, { kind: "rehearse" | "start" }>): Job {
    const { context, local, peers, last, runningJob } = this;
    if (local === null)
      throw new Failure("upgrade_unsupported", "this node cannot upgrade in place", { hint: "use quorate migrate" });
    const isRehearsal = request.kind === "rehearse";
    if (runningJob !== null && isRehearsal && last?.to === request.to) return runningJob;
    if (runningJob !== null) throw new Failure("upgrade_under_way", `${runningJob.options.description} is running.`);
    this.options.file.requireIdle();
    const report = isRehearsal ? null : this.rehearsed(request.rehearsal);
    const to = isRehearsal ? request.to : (report?.to ?? 0);
    const description = `${isRehearsal ? "rehearsal of an " : ""}upgrade to PostgreSQL ${to} (${request.cause})`;
    const job = context.jobs.add(new Job({ id: request.id, description }));
    const attempt: NonNullable<typeof last> = { job, to, report: null };
    this.last = attempt;
    const coordinator = new Coordinator({ ...this.options, context, local, peers }, job, to);
    job
      .run(async () => {
        if (isRehearsal || report === null) attempt.report = await coordinator.rehearse();
        else await coordinator.upgrade(report, { ...request, cause: description });
      })
      .catch((error: unknown) => {
        const text = `${description} failed: ${errorMessage(error)}`;
        context.log.logger.warn({ mark: "upgrade_failed", code: job.error?.code }, text);
        if (!this.participant.isStopped) this.removeScratch();
      })
      .finally(() => this.checks.wake());
    return job;
  }

  private rehearsed(id: string): RehearsalReport {
    const { job, report } = this.last ?? {};
    if (job?.id === id && report != null && performance.now() - (job.endedMs ?? 0) < REHEARSAL_VALID_MS) return report;
    throw new Failure("rehearsal_outdated", "the rehearsal is no longer current", { hint: "repeat the command" });
  }

  private removeScratch(): void {
    if (this.runningJob !== null) return;
    this.participant.removeScratch().catch((err: unknown) => {
      if (!this.closing.signal.aborted)
        this.context.log.logger.warn({ err }, "could not remove the temporary files of an upgrade");
    });
  }

  private async check(completion: Completion): Promise<void> {
    this.reportProblems();
    this.failure = await completion.advance().then(() => null, errorMessage);
    this.reportProblems();
  }

  private reportProblems(): void {
    const { plan } = this.options.file.current ?? {};
    const stopped = {
      code: "upgrade_under_way" as const,
      text: `the node is stopped for an upgrade to PostgreSQL ${plan?.to}`,
      next: "wait, and keep the sidecars of a majority of the members running; they end the upgrade by themselves",
    };
    const failing = {
      code: "upgrade_failed" as const,
      text: `could not complete a step of the upgrade: ${this.failure}`,
      next: "fix the error; the sidecar retries",
    };
    const problems = [...(this.participant.isStopped ? [stopped] : []), ...(this.failure === null ? [] : [failing])];
    this.context.problems.report("upgrade", problems);
  }
}

function isReady(state: State): boolean {
  const { following, postgres } = state.volatile;
  return following === null ? routeOf(state).state === "serves" : postgres.streaming;
}
