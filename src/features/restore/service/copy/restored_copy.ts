/** A node's restored copy: its preparation, its read-only server and its removal. A node has at most one. */

import { errorCodeOf, Failure, withHint } from "../../../../core/failure.js";
import type { History } from "../../../../core/wal/history.js";
import type { Position } from "../../../../core/wal/position.js";
import {
  type CommitJson,
  type CopySocket,
  type CopyStatus,
  describeTarget,
  historyOf,
  type PreparationJson,
  type Reached,
  type RestorePlan,
} from "../../../../json_output/restored_copy.js";
import { errorMessage, hasCode } from "../../../../platform/errors.js";
import { exists } from "../../../../platform/exists.js";
import { Mutex } from "../../../../platform/mutex.js";
import { withTimeout } from "../../../../platform/polling.js";
import { imageMajor } from "../../../../postgres/binaries/image.js";
import { hasData } from "../../../../postgres/data_directory/data_dir.js";
import { historyAt } from "../../../../postgres/data_directory/history_file.js";
import { killPrivateServer } from "../../../../postgres/private_server/launch.js";
import type { PrivateServer } from "../../../../postgres/private_server/private_server.js";
import { checkFreeSpace, whileSpaceRemains } from "../../../../sidecar/node/free_space.js";
import { Job, type JobRegistry } from "../../../../sidecar/node/jobs.js";
import { type CopyMarker, CopyStore, copyDirOf, positionOf } from "./copy_marker.js";
import { inspectCopy } from "./inspect_copy.js";
import type { RestoreSource } from "./plan.js";
import { type CopyHost, prepareCopy, sealCopy, startCopy } from "./prepare_copy.js";
import { Progress } from "./progress.js";

/** Removing a large copy takes longer, and must not delay a restart of the sidecar. */
const CLOSE_MS = 2_000;

export interface ReadyCopy {
  /** The same on all nodes whose copies were prepared together. */
  readonly id: string;
  readonly dir: string;
  /** On the timeline of the last replayed record. */
  readonly position: Position;
  /** Ends with that timeline. */
  readonly history: History;
  /** For display. */
  readonly target: string;
  readonly lastCommit: CommitJson | null;
  /** It was restored from `restore_from`. */
  readonly isForeign: boolean;
  /** See `source_id` in the plan. */
  readonly sourceId: string | undefined;
}

export interface RestoredCopyOptions extends CopyHost {
  /** @throws if that repository is not configured. */
  readonly source: (kind: RestorePlan["source"]) => RestoreSource;
  /** A copy from `restore_from` has rows that masking will remove, so its server runs only on request. */
  readonly isMasked: boolean;
  readonly jobs: JobRegistry;
  readonly logger: Record<"info" | "warn", (data: object, text: string) => void>;
}

type ReadyMarker = CopyMarker & { readonly reached: Reached };

interface Preparation {
  readonly plan: RestorePlan;
  readonly progress: Progress;
  /** Null for a copy that was found changed. */
  readonly job: Job | null;
  /** Stays null if a shutdown ends the job, because the next sidecar resumes the preparation. */
  error: PreparationJson["error"];
}

interface Opening {
  readonly abort: AbortController;
  /** Never rejects. */
  readonly settled: Promise<void>;
  outcome: PrivateServer | Error | null;
}

export class RestoredCopy {
  private readonly store: CopyStore;
  private readonly closed = new AbortController();
  /** Running, or failed. */
  private preparation: Preparation | null = null;
  private opening: Opening | null = null;
  private isTaken = false;
  private isLoaded = false;
  private readonly mutex = new Mutex();

  constructor(private readonly options: RestoredCopyOptions) {
    this.store = new CopyStore(options.dataDir, options.user, this.closed.signal);
  }

  /** Reads the marker, and resumes what the previous sidecar left unfinished. An interrupted swap must be complete. */
  load(): Promise<void> {
    return this.serially(async () => undefined);
  }

  status(): CopyStatus & { readonly running: RestorePlan | null } {
    const { preparation } = this;
    const marker = this.readyMarker();
    const copy = marker && {
      id: marker.plan.id,
      target: marker.plan.request.target,
      backup: marker.backup ?? marker.plan.backup,
      directory: copyDirOf(this.options.dataDir, marker),
      ...marker.reached,
    };
    if (preparation === null) return { copy, preparation: null, running: null };
    const { plan, error } = preparation;
    const state = error === null ? "running" : "failed";
    const json = { id: plan.id, target: plan.request.target, state, ...preparation.progress.json(), error } as const;
    return { copy, preparation: json, running: error === null ? plan : null };
  }

  /** Null also while another copy is being prepared. */
  ready(): ReadyCopy | null {
    const marker = this.isPreparing() ? null : this.readyMarker();
    if (marker === null) return null;
    const { plan, reached } = marker;
    const position = positionOf(reached);
    return {
      id: plan.id,
      dir: copyDirOf(this.options.dataDir, marker),
      position,
      history: historyAt(historyOf(plan), position.lsn - 1n),
      target: describeTarget(plan.request.target),
      lastCommit: reached.last_commit,
      isForeign: plan.source === "restore_from",
      sourceId: plan.source_id,
    };
  }

  /** Starts the preparation in the background, unless this plan is running or complete. */
  prepare(plan: RestorePlan, { dryRun, cause }: { readonly dryRun: boolean; readonly cause: string }): Promise<void> {
    return this.serially(async () => {
      if (this.isPreparing() ? this.preparation?.plan.id === plan.id : this.ready()?.id === plan.id) return;
      await this.checkCanPrepare(plan);
      if (dryRun) return;
      await this.stopServer();
      this.begin(plan, cause);
    });
  }

  /** Also ends a preparation. */
  discard(cause: string): Promise<void> {
    return this.serially(async () => {
      this.checkNotTaken();
      await this.preparation?.job?.abort();
      this.preparation = null;
      await this.killServer();
      if (this.store.marker === null) return;
      await this.options.jobs.run(`removal of the restored copy: ${cause}`, (job) => {
        job.passPointOfNoReturn("the directory is being deleted");
        return this.store.remove();
      });
      this.options.logger.info({ mark: "restored_copy_discarded", cause }, "discarded the restored copy");
    });
  }

  /** Starts the copy's server if necessary. Returns null until it accepts connections. */
  open(): Promise<CopySocket | null> {
    return this.serially(async () => {
      this.checkNotTaken();
      const outcome = this.opening?.outcome;
      if (outcome === null) return null;
      if (outcome instanceof Error) {
        this.opening = null;
        throw outcome;
      }
      const marker = await this.requireIntact(null);
      if (outcome?.isRunning === true && (await exists(outcome.socketDir))) {
        if (!(await outcome.acceptsConnections())) throw notReadable();
        return { directory: outcome.socketDir, port: outcome.port, superuser: await outcome.loginRole() };
      }
      await this.killServer();
      this.startServer(marker);
      return null;
    });
  }

  /** Stops the copy's server, and keeps every other request from changing the copy until `release`. */
  take(id: string): Promise<ReadyCopy> {
    return this.serially(async () => {
      this.checkNotTaken();
      await this.requireIntact(id);
      await this.stopServer();
      await sealCopy(this.options, await this.requireIntact(id));
      const copy = this.ready();
      if (copy === null) throw notReady();
      this.isTaken = true;
      return copy;
    });
  }

  /** The directory may have been moved or promoted meanwhile. */
  release(): Promise<void> {
    return this.serially(async () => {
      this.isTaken = false;
      await this.inspect();
    });
  }

  /** The next sidecar resumes a preparation. */
  async close(): Promise<void> {
    this.closed.abort(new Failure("sidecar_stopping", "the sidecar is shutting down"));
    const ended = Promise.all([this.killServer(), this.mutex.idle(), this.preparation?.job?.ended]);
    await withTimeout(ended, CLOSE_MS, () => undefined);
  }

  private serially<T>(work: () => Promise<T>): Promise<T> {
    return this.mutex.run(async () => {
      this.closed.signal.throwIfAborted();
      if (!this.isLoaded) await this.resume();
      return work();
    });
  }

  private async resume(): Promise<void> {
    await this.store.load();
    const { marker } = this.store;
    if (marker !== null) await killPrivateServer(copyDirOf(this.options.dataDir, marker));
    if (marker?.removing === true) await this.store.remove();
    else if (marker?.reached === null) this.begin(marker.plan, "restart of the sidecar");
    else await this.inspect();
    this.isLoaded = true;
  }

  /** A changed copy is kept for the operator to discard, since someone may have promoted it and written to it. */
  private async inspect(): Promise<void> {
    const { marker } = this.store;
    if (marker?.reached == null || (await this.store.isIntact())) return;
    const dir = copyDirOf(this.options.dataDir, marker);
    if (!(await exists(dir))) return this.store.remove();
    const message = withHint(
      `the restored copy in ${dir} has been promoted or changed`,
      "discard it, or restore again",
    );
    const error = { code: "restored_copy_changed", message };
    this.preparation = { plan: marker.plan, progress: new Progress(), job: null, error };
  }

  private readyMarker(): ReadyMarker | null {
    const { marker } = this.store;
    if (marker?.reached == null || this.preparation?.plan.id === marker.plan.id) return null;
    return { ...marker, reached: marker.reached };
  }

  private isPreparing(): boolean {
    return this.preparation?.error === null;
  }

  private async requireIntact(id: string | null): Promise<ReadyMarker> {
    if (!this.isPreparing()) await this.inspect();
    const marker = this.isPreparing() ? null : this.readyMarker();
    if (marker === null || (id !== null && marker.plan.id !== id)) throw notReady();
    return marker;
  }

  private checkNotTaken(): void {
    if (this.isTaken)
      throw new Failure("restored_copy_in_use", "the restored copy is being committed", {
        hint: "run quorate status",
      });
  }

  private async checkCanPrepare(plan: RestorePlan): Promise<void> {
    const { binaries, dataDir } = this.options;
    this.checkNotTaken();
    if (this.preparation?.error === null)
      throw new Failure(
        "restore_running",
        `a restore to ${describeTarget(this.preparation.plan.request.target)} is running`,
        { hint: "wait for it, or run quorate restore --discard" },
      );
    this.options.source(plan.source);
    if (plan.major !== null && plan.major !== binaries.major)
      throw new Failure(
        "major_version_mismatch",
        `the backup is from PostgreSQL ${plan.major}, but ${binaries.binDir} contains PostgreSQL ` +
          `${binaries.version}`,
        {
          hint:
            imageMajor() === null
              ? "set postgres.bin_dir"
              : `restore on empty nodes with the image for PostgreSQL ${plan.major}`,
        },
      );
    if (!(await hasData(dataDir))) return;
    // An existing copy is continued or removed first.
    await checkFreeSpace(dataDir, Math.max(0, plan.database_bytes - (this.store.marker?.plan.database_bytes ?? 0)));
  }

  private begin(plan: RestorePlan, cause: string): void {
    const target = describeTarget(plan.request.target);
    this.options.logger.info({ mark: "restore_started", id: plan.id, cause }, `preparing a restored copy at ${target}`);
    const progress = new Progress();
    const description = `restored copy at ${target}: ${cause}`;
    const job = this.options.jobs.add(new Job({ id: plan.id, description, measure: () => progress.json() }));
    const preparation = { plan, progress, job, error: null };
    this.preparation = preparation;
    this.run(preparation, job).then(
      () => job.succeed(),
      (error: unknown) => this.fail(preparation, job, error).finally(() => job.fail(error, "restore_failed")),
    );
  }

  private async run({ plan, progress }: Preparation, job: Job): Promise<void> {
    const { options: host, store } = this;
    const aborted = AbortSignal.any([job.signal, this.closed.signal]);
    const { repository } = host.source(plan.source);
    const marker = await whileSpaceRemains(host.dataDir, aborted, (signal) =>
      prepareCopy({ host, store, repository, plan, progress, signal }),
    );
    aborted.throwIfAborted();
    const opening = this.startServer(marker, aborted);
    await opening.settled;
    if (opening.outcome instanceof Error) throw opening.outcome;
    const readable = (await opening.outcome?.acceptsConnections()) === true;
    const found =
      readable && opening.outcome !== null ? await inspectCopy(opening.outcome, marker.unlocked_before) : [];
    if (host.isMasked && plan.source === "restore_from") await this.stopServer();
    aborted.throwIfAborted();
    job.passPointOfNoReturn("the copy is complete");
    const warnings = [...(marker.reached.warnings ?? []), ...found];
    await store.write({ ...marker, reached: { ...marker.reached, readable, warnings } });
    this.preparation = null;
    const { timeline, lsn } = marker.reached;
    host.logger.info({ mark: "restore_prepared", id: plan.id }, `the restored copy is ready at ${timeline}:${lsn}`);
  }

  /** Leaves no incomplete copy, except for the next sidecar to resume. Never rejects. */
  private async fail(preparation: Preparation, { signal }: Job, thrown: unknown): Promise<void> {
    const error = signal.aborted ? signal.reason : thrown;
    const isDiscarded = signal.aborted && !hasCode(error, "cancelled");
    if (this.closed.signal.aborted || isDiscarded) return;
    let message = errorMessage(error);
    try {
      await this.killServer();
      if (this.store.marker?.reached === null) await this.store.remove();
    } catch (cause) {
      message += ` The incomplete copy could not be removed: ${errorMessage(cause)}`;
    }
    preparation.error = { code: errorCodeOf(error, "restore_failed"), message };
    this.options.logger.warn(
      { mark: "restore_failed", id: preparation.plan.id, code: preparation.error.code },
      message,
    );
  }

  private startServer(marker: ReadyMarker, signal = this.closed.signal): Opening {
    const abort = new AbortController();
    const settle = (outcome: PrivateServer | Error) => {
      opening.outcome = outcome;
    };
    const started = startCopy(this.options, marker, AbortSignal.any([abort.signal, signal]));
    const settled = started.then(settle, (error: unknown) =>
      settle(error instanceof Error ? error : new Error(String(error))),
    );
    const opening: Opening = { abort, settled, outcome: null };
    this.opening = opening;
    return opening;
  }

  /** A clean shutdown spares the next start a sync of the whole directory. */
  private async stopServer(): Promise<void> {
    const outcome = this.opening?.outcome;
    try {
      if (outcome != null && !(outcome instanceof Error) && outcome.isRunning) await outcome.stop();
    } finally {
      await this.killServer();
    }
  }

  private async killServer(): Promise<void> {
    const { opening } = this;
    this.opening = null;
    if (opening?.outcome === null) opening.abort.abort();
    await opening?.settled;
    if (opening?.outcome != null && !(opening.outcome instanceof Error)) await opening.outcome.kill();
  }
}

function notReadable(): Failure {
  return new Failure(
    "restored_copy_not_readable",
    "could not connect to the restored copy: hot standby cannot begin while a transaction with more than 64 " +
      "subtransactions is open, and no superuser of the sidecar can log in during a lockout. The copy can still be committed",
    { hint: "to inspect one, choose a target before or well after that transaction or lockout" },
  );
}

function notReady(): Failure {
  return new Failure(
    "restored_copy_not_ready",
    "this node has no complete restored copy, or another one than was requested",
    { hint: "run quorate restore --status" },
  );
}
