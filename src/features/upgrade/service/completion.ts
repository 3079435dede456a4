import { Failure } from "../../../core/failure.js";
import { lookUp } from "../../../core/lookup.js";
import { hasCode } from "../../../platform/errors.js";
import { discardOld } from "../../../postgres/data_replacement/swap.js";
import { settle } from "../../../sidecar/event_loop/upgrade_agreement.js";
import type { Job } from "../../../sidecar/node/jobs.js";
import { ledTermOf } from "../../../sidecar/node/node_view.js";
import type { NodeContext } from "../../../sidecar/node/service.js";
import type { UpgradePlan, UpgradeRecord } from "../schema.js";
import { analyzeAll } from "./analyze.js";
import { type DataNode, runningInstance } from "./local_steps.js";
import type { Participant } from "./participant.js";
import type { UpgradePeers } from "./peers.js";
import type { UpgradeRecordFile } from "./record_file.js";

interface CompletionParts {
  readonly context: NodeContext;
  readonly local: DataNode | null;
  readonly peers: UpgradePeers;
  readonly file: UpgradeRecordFile;
  readonly participant: Participant;
  readonly closing: AbortSignal;
  /** What this node coordinates at present. */
  readonly runningJob: () => Job | null;
  /** Restarts the sidecar in its process. Returns false during a reload or a shutdown. */
  readonly restart: () => boolean;
}

export class Completion {
  private coordinatorSeen: { readonly id: string; readonly atMs: number } | null = null;

  constructor(private readonly parts: CompletionParts) {}

  /** Whether `advance` has anything left to do. */
  get isPending(): boolean {
    const { file, participant, local } = this.parts;
    const needsAnalyze = local !== null && file.current?.swapped === true && !file.current.analyzed;
    return file.isInProgress || participant.isStopped || needsAnalyze;
  }

  async advance(): Promise<void> {
    const { file, participant, runningJob, local } = this.parts;
    const record = file.current;
    if (record === null) return;
    const { plan } = record;
    const job = runningJob();
    if (record.vote.outcome === null)
      await (job?.id === plan.id ? this.watchNodes(plan, job) : this.watchCoordinator(plan));
    const { vote, swapped, analyzed } = file.require(plan.id);
    if (vote.outcome === null || runningJob()?.id === plan.id) return;
    if (participant.isStopped) this.restart(plan, vote.outcome);
    else if (swapped && !analyzed && local !== null) await this.finish(plan, local);
  }

  /** pg_upgrade may take minutes, which would be wasted downtime once a node has failed. */
  private async watchNodes(plan: UpgradePlan, job: Job): Promise<void> {
    const { context, peers } = this.parts;
    const { lastContactMs, nowMs } = context.core.loop.state.volatile;
    for (const node of plan.nodes.filter((id) => id !== context.node.id)) {
      const isLost = nowMs - (lookUp(lastContactMs, node) ?? 0) > peers.patienceMs;
      const record = isLost ? null : (await peers.stateOf(node))?.record;
      const hasAborted = record?.plan.id === plan.id && record.vote.outcome === "abort";
      if ((isLost || hasAborted) && job.tooLate === null)
        void job.abort(new Failure("upgrade_interrupted", `${node} has restarted or is unreachable`));
    }
  }

  private async watchCoordinator(plan: UpgradePlan): Promise<void> {
    const { context, peers, file, local } = this.parts;
    const { id, coordinator, members } = plan;
    if (coordinator !== context.node.id) {
      if (this.coordinatorSeen?.id !== id) this.coordinatorSeen = { id, atMs: performance.now() };
      const state = await peers.stateOf(coordinator);
      const isWorking = state?.running?.id === id;
      if (isWorking) this.coordinatorSeen = { id, atMs: performance.now() };
      if (isWorking || (state === null && performance.now() - this.coordinatorSeen.atMs < peers.patienceMs)) return;
    }
    await settle(peers.agreementOn(plan, file), local !== null && members.includes(context.node.id));
  }

  private restart({ from, to }: UpgradePlan, outcome: UpgradeRecord["vote"]["outcome"]): void {
    if (!this.parts.restart()) return;
    const text =
      outcome === "commit"
        ? `the upgrade is decided: restarting with PostgreSQL ${to}`
        : `the upgrade was abandoned: restarting with PostgreSQL ${from}`;
    this.parts.context.log.logger.warn({ mark: "upgrade_decided", outcome }, text);
  }

  /** A follower removes its old directory when it streams, as after a clone. It analyzes if the leader fails first. */
  private async finish({ id, to }: UpgradePlan, local: DataNode): Promise<void> {
    const { context, peers, file } = this.parts;
    const { state } = context.core.loop;
    const { following, postgres } = state.volatile;
    if (ledTermOf(state) !== null && postgres.clientAccess === "open") {
      const { dataDir } = local.start;
      const warn = (text: string) => context.log.logger.warn(text);
      await context.jobs
        .run(`ANALYZE after the upgrade to PostgreSQL ${to}`, (job) =>
          analyzeAll(runningInstance(local), job, this.parts.closing, warn),
        )
        .catch((error: unknown) => {
          if (!hasCode(error, "cancelled")) throw error;
        });
      if (ledTermOf(context.core.loop.state) !== null) await discardOld({ dataDir, oldDir: `${dataDir}.old` });
    } else {
      const leader = following === null ? null : await peers.stateOf(following.leader);
      if (leader === null || (leader.record?.plan.id === id && !leader.record.analyzed)) return;
    }
    await file.update(id, { analyzed: true });
  }
}
