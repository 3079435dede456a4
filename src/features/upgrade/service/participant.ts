/** Performs the steps that the coordinator requests of this node. */

import { appendFile, mkdir, stat, writeFile } from "node:fs/promises";
import { Failure } from "../../../core/failure.js";
import { NO_UPGRADE_VOTE } from "../../../core/operations/upgrade_decision.js";
import { formatLsn, type Lsn } from "../../../core/wal/lsn.js";
import { checkDiskSpace, KEEP_FREE_BYTES } from "../../../platform/disk_space.js";
import { Mutex } from "../../../platform/mutex.js";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { noteProgress, ProgressDeadline } from "../../../platform/progress.js";
import { liveDirOf } from "../../../sidecar/node/renewal.js";
import type { NodeContext } from "../../../sidecar/node/service.js";
import type { UpgradePlan, UpgradeRequest, UpgradeResponse } from "../schema.js";
import { removeScratch, scratchPaths } from "./files/scratch.js";
import type { LocalSteps } from "./local_steps.js";
import type { UpgradeRecordFile } from "./record_file.js";
import { awaitCheckpointer, runStep } from "./stall.js";

type Step = Exclude<UpgradeRequest, { kind: "rehearse" | "start" | "vote" }>;

const REPLAY_POLL_MS = 20;
const REPLAY_STALL_MS = 10_000;
const DONE = { kind: "done" } as const;

export class Participant {
  /** The core and the server are stopped, so the sidecar must restart once the outcome is known. */
  isStopped: boolean;
  private readonly liveDir: string;
  private shutdown: Promise<[PromiseSettledResult<void>]> | null = null;
  /** Held until `runStep` ends. After a stall or an abort, its step may still be running. */
  private readonly attempts = new Mutex();
  /** Held until the step itself has ended. */
  private readonly steps = new Mutex();

  constructor(
    private readonly context: NodeContext,
    private readonly file: UpgradeRecordFile,
    private readonly local: LocalSteps,
    private readonly closing: AbortSignal,
  ) {
    this.liveDir = liveDirOf(context.node, context.environment.dataDir);
    this.isStopped = file.isInProgress;
  }

  handle(step: Step): Promise<UpgradeResponse> {
    return this.serialized((signal) => this.perform(step, signal));
  }

  /** Has no effect during an upgrade. */
  removeScratch(): Promise<void> {
    return this.serialized(async (signal) =>
      this.file.isInProgress ? undefined : removeScratch(this.liveDir, signal),
    );
  }

  /** A step of a cancelled attempt may still be running. The next one waits for as long as that advances. */
  private serialized<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const step = (signal: AbortSignal) =>
      this.steps.run(() => {
        signal.throwIfAborted();
        return work(signal);
      });
    return this.attempts.run(() => runStep(this.liveDir, this.closing, step));
  }

  private async perform(step: Step, signal: AbortSignal): Promise<UpgradeResponse> {
    const { file, local, liveDir, context } = this;
    switch (step.kind) {
      case "check":
        file.requireIdle();
        await removeScratch(liveDir, signal);
        return local.check(step.to, signal);
      case "chunk":
        await this.receive(step.offset, Buffer.from(step.bytes, "base64"));
        return DONE;
      case "try":
        file.requireIdle();
        return local.tryBundle(step.to, signal).finally(() => removeScratch(liveDir, this.closing));
      case "join": {
        const { incarnation } = context.core.loop.state.durable;
        const nothingDone = { vote: NO_UPGRADE_VOTE, checkpoint: null, failure: null, swapped: false, analyzed: false };
        await file.begin({ format: 1, incarnation, plan: step.plan, ...nothingDone });
        return DONE;
      }
      case "replay":
        this.requireUndisturbed(step.id);
        await this.replayBeyond(BigInt(step.beyond), signal);
        if (step.restartpoint) await awaitCheckpointer(liveDir, local.restartpoint());
        return DONE;
      case "stop":
        this.requireUndisturbed(step.id);
        await this.stop(signal);
        return DONE;
      case "stage": {
        const { id, term } = this.requireUndisturbed(step.id);
        const [stopped] = this.shutdown === null ? [] : await awaitCheckpointer(liveDir, this.shutdown);
        if (stopped?.status !== "fulfilled") throw stopped?.reason ?? new Error("the node has not stopped");
        await local.stage({ timeline: BigInt(term), lsn: BigInt(step.checkpoint) }, step.wal, signal);
        await file.update(id, { checkpoint: step.checkpoint });
        return { kind: "voted", vote: await file.apply(id, { kind: "staged" }) };
      }
    }
  }

  /** A later term could have acknowledged commits after the shutdown checkpoint, or have used the next timeline. */
  private requireUndisturbed(id: string): UpgradePlan {
    const { plan, vote } = this.file.require(id);
    if (vote.outcome !== null) throw new Failure("upgrade_interrupted", "the node has abandoned the upgrade");
    if (this.context.core.loop.state.durable.promise.term !== BigInt(plan.term))
      throw new Failure("upgrade_interrupted", "a leader election has begun");
    return plan;
  }

  /** From here on, the core promises no term. The server shuts down while the coordinator runs pg_upgrade. */
  private async stop(signal: AbortSignal): Promise<void> {
    const { loop } = this.context.core;
    this.isStopped = true;
    loop.deliver({ kind: "shutdown", isUpgrade: true });
    this.shutdown = Promise.allSettled([this.local.stop()]);
    const hasStopped = () => loop.settled && loop.state.volatile.stopping;
    await pollUntil(deadlineAfter(Number.POSITIVE_INFINITY), REPLAY_POLL_MS, hasStopped, signal);
  }

  private async replayBeyond(target: Lsn, signal: AbortSignal): Promise<void> {
    const deadline = new ProgressDeadline(REPLAY_STALL_MS);
    const hasReplayed = async () => {
      const lsn = await this.local.replayLsn();
      if (deadline.reached(lsn)) noteProgress();
      return lsn > target;
    };
    if (!(await pollUntil(deadline, REPLAY_POLL_MS, hasReplayed, signal)))
      throw new Failure("replay_stalled", `replay has stopped before ${formatLsn(target)}`, {
        hint: "check quorate status, and end long queries on this node",
      });
  }

  private async receive(offset: number, bytes: Buffer): Promise<void> {
    const { work, bundle } = scratchPaths(this.liveDir);
    await mkdir(work, { recursive: true, mode: 0o700 });
    await checkDiskSpace([{ directory: work, bytes: bytes.length }], KEEP_FREE_BYTES);
    if (offset === 0) return writeFile(bundle, bytes, { mode: 0o600 });
    if ((await stat(bundle)).size !== offset) throw new Error("a part of the bundle is missing");
    await appendFile(bundle, bytes);
  }
}
