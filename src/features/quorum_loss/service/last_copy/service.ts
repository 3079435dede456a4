/** The sidecar's side of `quorate force-remove --keep` and `quorate open-snapshot`. */

import { errorCodeOf, Failure } from "../../../../core/failure.js";
import type { State } from "../../../../core/state/state.js";
import { includesNode } from "../../../../core/view/forks.js";
import { knownMembers } from "../../../../core/view/membership.js";
import { standingOf } from "../../../../core/view/standing.js";
import { errorMessage } from "../../../../platform/errors.js";
import { withTimeout } from "../../../../platform/polling.js";
import { markRecoveryPending } from "../../../../sidecar/node/inactive_node.js";
import { Job } from "../../../../sidecar/node/jobs.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { buildStartOptions } from "../../../../sidecar/node/start_options.js";
import { newIdentity } from "../../../../sidecar/node/state.js";
import { admitsNonMember, findObstacle } from "../../decide/last_copy.js";
import type { LastCopyRequest, LastCopyResponse } from "../../schema/last_copy.js";
import type { LocalWal } from "../lost_wal/local_wal.js";
import { findDiskObstacle } from "./disks.js";
import { readOwnPiece, reportNode } from "./node_sources.js";
import { type Opening, openLastCopy } from "./open.js";
import { checkArchiveIsStill, type SegmentSightings } from "./original.js";
import { type LastCopyPlan, planLastCopy } from "./plan.js";
import { type AddressResolver, findRunningPrimaries } from "./running_primaries.js";

const RESULT_WAIT_MS = 1_000;
/** The response is sent first. */
const RESTART_DELAY_MS = 100;

type Request<Kind> = Extract<LastCopyRequest, { kind: Kind }>;

/**
 * Passes the confirmed plan to the next sidecar of this process. It is not stored: after a crash, the lost nodes may
 * have returned, so the operator must confirm a new plan.
 */
let confirmed: Pick<Opening, "plan" | "incarnation" | "cause"> | null = null;

export class LastCopyService {
  private planning: {
    readonly request: Request<"plan">;
    readonly job: Job;
    readonly plan: Promise<LastCopyPlan>;
  } | null = null;
  /** Two concurrent commands must not keep canceling each other's comparison. */
  private readonly replacedPlans = new Set<string>();
  private opening: Job | null = null;
  private served: LocalWal | null = null;
  private hasSeenLeader = false;
  private readonly sightings: SegmentSightings = new Map();

  /** @param restart restarts the sidecar within this process. Does nothing during a reload or a shutdown. */
  constructor(
    private readonly context: NodeContext,
    private readonly wal: () => Promise<LocalWal>,
    private readonly restart: () => boolean,
    private readonly addressOf: AddressResolver,
  ) {}

  start(): void {
    const { context } = this;
    const request = confirmed;
    if (request === null) return;
    // A reload was already starting this sidecar when the marker was written.
    if (context.environment.inactive === null) return void setTimeout(this.restart, RESTART_DELAY_MS);
    confirmed = null;
    this.opening = context.jobs.add(new Job({ description: "recovery of the last copy" }));
    this.opening
      .run((job) => openLastCopy({ ...request, context, job, start: this.startOptions() }))
      .then(this.restart, (err: unknown) => context.log.logger.error({ err }, "could not recover the last copy"));
  }

  afterStep({ volatile }: State): void {
    this.hasSeenLeader ||= volatile.leaderSeenMs === null;
  }

  async close(): Promise<void> {
    const reason = new Failure("stopping", "the sidecar is stopping");
    await Promise.all([this.planning?.job.abort(reason), this.opening?.abort(reason)]);
  }

  admits(caller: string, { kind }: LastCopyRequest): boolean {
    const { state } = this.context.core;
    return state !== null && admitsNonMember(state, caller, kind);
  }

  handle(request: LastCopyRequest): Promise<LastCopyResponse> {
    return this.execute(request).catch((error: unknown) => ({
      kind: "refused",
      code: errorCodeOf(error, "failed"),
      message: `${this.context.node.id}: ${errorMessage(error)}`,
    }));
  }

  private async execute(request: LastCopyRequest): Promise<LastCopyResponse> {
    switch (request.kind) {
      case "inspect":
        this.served = null;
        return reportNode(this.context, this.wal);
      case "find_primaries":
        return { kind: "primaries", nodes: await findRunningPrimaries(this.context, this.addressOf) };
      case "read": {
        this.served ??= await this.wal();
        const piece = await readOwnPiece(this.context.node, this.served, BigInt(request.segment), request.offset);
        return { kind: "bytes", base64: piece.toString("base64") };
      }
      case "plan":
        return this.plan(request);
      case "open":
        return this.open(request);
      case "progress":
        return this.progress();
    }
  }

  private startOptions() {
    const { node, environment } = this.context;
    const { programs } = environment;
    if (programs === null) throw new Failure("no_data", "a witness has no database");
    return buildStartOptions(node, { ...environment, binaries: () => programs.binaries });
  }

  private refuseIfOpening(): void {
    if (this.progress().kind === "working")
      throw new Failure("in_progress", "the recovery is already in progress", {
        hint: "quorate status shows its progress",
      });
  }

  private async plan(request: Request<"plan">): Promise<LastCopyResponse> {
    const { context } = this;
    this.refuseIfOpening();
    if (this.replacedPlans.has(request.plan)) throw planReplaced();
    if (this.planning?.request.plan !== request.plan) {
      if (this.planning?.job.hasEnded === false) {
        // Its command may have been interrupted because the repository hangs.
        this.replacedPlans.add(this.planning.request.plan);
        void this.planning.job.abort(planReplaced());
        return { kind: "working", progress: "canceling the previous comparison" };
      }
      const job = context.jobs.add(new Job({ description: "comparison of the sources of WAL", isCheck: true }));
      const { verifies, archive_ms: archiveMs, as_copy: asCopy = false, assumes_lost: assumesLost = false } = request;
      const { hasSeenLeader, sightings } = this;
      const options = { context, job, verifies, archiveMs, asCopy, assumesLost, hasSeenLeader, sightings };
      const work = async () =>
        planLastCopy({ ...options, start: this.startOptions(), self: await reportNode(context, this.wal) });
      this.planning = { request, job, plan: job.run(work) };
    }
    const { job, plan } = this.planning;
    const planned = await withTimeout(plan, RESULT_WAIT_MS, () => null);
    return planned === null ? working(job) : { kind: "planned", plan: planned.json };
  }

  private async open({ plan: id, cause }: Request<"open">): Promise<LastCopyResponse> {
    const { core, environment } = this.context;
    const { planning } = this;
    this.refuseIfOpening();
    if (planning?.request.plan !== id || !planning.request.verifies)
      throw new Failure("plan_outdated", "the sidecar no longer has the confirmed plan", {
        hint: "repeat the command",
      });
    this.planning = null;
    const plan = await planning.plan;
    // The prompt may have been open for a long time.
    const obstacle =
      plan.json.obstacle ??
      (await checkArchiveIsStill(this.context, plan.stillArchives)) ??
      findObstacle(core.loop.state) ??
      (await findDiskObstacle(this.startOptions()));
    if (obstacle !== null) throw new Failure(obstacle.code, obstacle.reason, { hint: obstacle.next_step });
    const incarnation = this.chooseIncarnation();
    await markRecoveryPending(environment, incarnation);
    confirmed = { plan, incarnation, cause };
    core.deliver({ kind: "shutdown" });
    setTimeout(this.restart, RESTART_DELAY_MS);
    return this.progress();
  }

  /** A member stays one unless that is ambiguous. */
  private chooseIncarnation(): string {
    const { core, environment, node } = this.context;
    if (environment.inactive !== null) return environment.inactive.incarnation ?? newIdentity();
    const { state } = core.loop;
    const { incarnation, hadData } = state.durable;
    const members = knownMembers(state);
    const standing = standingOf(state, "present");
    const isMember = hadData && (members.length === 0 || includesNode(members, node.id, incarnation));
    // The record of an undecided upgrade applies only to its incarnation.
    const isKept = isMember && standing !== "removed" && standing !== "relocating" && !state.volatile.stopping;
    return isKept ? incarnation : newIdentity();
  }

  private progress(): LastCopyResponse {
    const { opening } = this;
    if (confirmed !== null || opening?.state === "succeeded")
      return { kind: "working", progress: "restarting the sidecar" };
    if (opening !== null)
      return opening.error === null ? working(opening) : { kind: "failed", message: opening.error.message };
    const isPending = this.context.environment.inactive !== null;
    return isPending ? { kind: "failed", message: "the sidecar was restarted" } : { kind: "idle" };
  }
}

function planReplaced(): Failure {
  return new Failure("plan_outdated", "the comparison was canceled by another quorate force-remove");
}

function working({ phase, percent }: Job): LastCopyResponse {
  return { kind: "working", progress: percent === null ? phase : `${phase}, ${percent}%` };
}
