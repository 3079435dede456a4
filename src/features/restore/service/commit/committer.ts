/**
 * Executes the core's actions for `quorate restore --commit` and `--undo`, and offers the same directories to the
 * clones of the other nodes: design/backups.md#committing-a-restore
 */

import type { NodeConfig } from "../../../../config/cluster_config.js";
import { Failure } from "../../../../core/failure.js";
import type { OpId, PostgresReport } from "../../../../core/messages/postgres.js";
import type { PromoteCopy, RestoreSource, SwapCopy } from "../../../../core/messages/restore.js";
import { contains } from "../../../../core/wal/history.js";
import type { Position, Term } from "../../../../core/wal/position.js";
import { errorMessage, errorParts } from "../../../../platform/errors.js";
import { exists } from "../../../../platform/exists.js";
import { readDataMajorVersion } from "../../../../postgres/binaries/selection.js";
import { readHistory } from "../../../../postgres/data_directory/history_file.js";
import { swapMarkerPath } from "../../../../postgres/data_replacement/swap.js";
import type { LocalPostgresOptions, RestoreHost, Restores } from "../../../../postgres/local_options.js";
import { Job } from "../../../../sidecar/node/jobs.js";
import { maskCopy } from "../../masking.js";
import { isMasked } from "../../masking_files.js";
import { type PromotedDirectory, type Promotion as Promoting, promoteDirectory } from "../../promote_directory.js";
import { type ClusterRows, NO_CLUSTER_ROWS, readClusterRows, repairRoles, rewriteState } from "../../rewrite_state.js";
import type { ClusterRecovery } from "./cluster_recovery.js";
import { PreviousDataManager } from "./previous_data_manager.js";
import { RestoreSources, type TakenSource } from "./sources.js";

export interface CommitterOptions extends LocalPostgresOptions {
  readonly restoredCopy: RestoreSources["copies"];
  /** Runs on the promoted directory of a restore, before it replaces the node's data. A rejection ends the restore. */
  readonly afterPrivatePromotion: ClusterRecovery["afterPrivatePromotion"];
  readonly node: Pick<NodeConfig, "id" | "masking">;
  /** Whether this node's data continues an established leader's history from after the last attempt to restore. */
  readonly isRestoreSettled: () => boolean;
}

interface Promotion {
  readonly term: Term;
  /** Not in the registry: it is a step of the restore request, which the core lists and cancels. */
  readonly job: Job;
  /** Never rejects. Null after a failure, when the directory has been released. */
  readonly promoted: Promise<TakenSource | null>;
}

export class RestoreCommitter implements Restores {
  readonly previous: PreviousDataManager;
  readonly sources: RestoreSources;
  private promotion: Promotion | null = null;
  /** Settles when all cancelled jobs have released their directories. */
  private cleanup: Promise<void> = Promise.resolve();

  constructor(
    readonly options: CommitterOptions,
    private readonly host: () => RestoreHost,
  ) {
    this.previous = new PreviousDataManager(options, host);
    const { start, restoredCopy, node } = options;
    this.sources = new RestoreSources(start, restoredCopy, this.previous, () => host().instance(), isMasked(node));
  }

  /** Runs in the background, and reports the outcome to the core. */
  promote(op: OpId, action: PromoteCopy): void {
    void this.cancel();
    const job = new Job({ description: `promotion to timeline ${action.term}` });
    const signal = AbortSignal.any([job.signal, this.host().closing]);
    this.promotion = {
      term: action.term,
      job,
      promoted: this.cleanup.then(() => job.run(() => this.run(op, action, signal))),
    };
  }

  /** Never rejects. */
  cancel(): Promise<void> {
    const { promotion } = this;
    this.promotion = null;
    if (promotion === null) return this.cleanup;
    void promotion.job.abort(new Error("the restore was cancelled"));
    this.cleanup = promotion.promoted.then((source) => this.release(source));
    return this.cleanup;
  }

  async swap(op: OpId, { term, keepPrevious }: SwapCopy): Promise<PostgresReport> {
    const { promotion } = this;
    this.promotion = null;
    const source = (await promotion?.promoted) ?? null;
    if (source === null || promotion?.term !== term)
      throw new Error(`no directory has been promoted to timeline ${term}`);
    try {
      await this.host().swapIn(source.dir, keepPrevious);
    } catch (error) {
      // A swap that has begun is completed before the next start, so nothing else may use the directory.
      if (!(await exists(swapMarkerPath(this.options.start.dataDir)))) await this.release(source);
      throw error;
    }
    await this.release(source);
    return { kind: "copy_swapped", op };
  }

  /** Returns why the directory cannot be used, or null. */
  check(source: RestoreSource): Promise<string | null> {
    return this.sources.find(source).then(() => null, errorMessage);
  }

  async close(): Promise<void> {
    await Promise.all([this.cancel(), this.previous.stopArchiving()]);
  }

  private async release(source: TakenSource | null): Promise<void> {
    await source
      ?.release()
      .catch((error: unknown) => this.options.warn(`could not clean up ${source.dir} after a restore`, error));
  }

  private async run(op: OpId, action: PromoteCopy, signal: AbortSignal): Promise<TakenSource | null> {
    const { report } = this.options;
    let source: TakenSource | null = null;
    try {
      source = await this.sources.take(action.source);
      const promoted = await this.promoteSource(source, action, signal, () => report({ kind: "copy_progress", op }));
      report({ kind: "copy_promoted", op, ...promoted });
      return source;
    } catch (error) {
      await this.release(source);
      if (!signal.aborted) report({ kind: "copy_promotion_failed", op, reason: errorMessage(error) });
      // It has unmasked rows, and may have filled the disk on which the former data is about to start.
      if (source !== null && this.masks(source))
        void this.sources.copies
          .discard("it could not be masked")
          .catch((cause: unknown) => this.options.warn("could not discard the unmasked copy", cause));
      return null;
    }
  }

  private masks({ isForeign }: TakenSource): boolean {
    return isForeign === true && isMasked(this.options.node);
  }

  private async promoteSource(
    source: TakenSource,
    action: PromoteCopy,
    signal: AbortSignal,
    onProgress: () => void,
  ): Promise<PromotedDirectory> {
    const { start, self, credentials, selectBinaries } = this.options;
    const { term, records, replaced, cause, bootstrap } = action;
    onProgress();
    if (bootstrap) await selectBinaries?.(await readDataMajorVersion(source.dir));
    const rows = bootstrap ? NO_CLUSTER_ROWS : await this.readClusterRows();
    const timelines = replaced === null ? [] : await this.timelinesUpTo(replaced.position);
    const current = bootstrap ? await credentials.ensure() : credentials.current();
    if (current === null) throw new Error("this node has not received the cluster's passwords");
    const passwords = { ...current, replicationGenerated: credentials.replicationGenerated };
    const write: Promoting["write"] = async (session, history, position, server) => {
      const holders = replaced?.holders ?? [];
      const restore = {
        term,
        kind: action.source.kind === "previous" ? ("undo" as const) : ("restore" as const),
        node: self,
        at: new Date().toISOString(),
        cause,
        target: source.target,
        position,
        previous: replaced?.position ?? null,
        previousOn: holders.includes(self) ? self : (holders[0] ?? null),
        abandoned: timelines.filter((timeline) => !contains(history, { timeline, lsn: 0n })),
      };
      await rewriteState(session, { records, rows, restore, roles: start.hba, credentials: passwords });
      await this.options.afterPrivatePromotion(session, {
        dir: source.dir,
        term,
        bootstrap,
        isForeign: source.isForeign === true,
        signal,
        onProgress,
      });
      if (source.isForeign !== true) return;
      await maskCopy(this.options.node, session, server, onProgress).catch((error: unknown) => {
        const hint = "correct the file, and repeat quorate restore with --to";
        throw new Failure("MASKING_FAILED", errorParts(error).reason, { hint, cause: error });
      });
      await repairRoles(session, { roles: start.hba, credentials: passwords });
    };
    const beforePromotion = () => source.markPromoting(term);
    return promoteDirectory({
      ...source,
      isMasked: this.masks(source),
      start,
      term,
      signal,
      onProgress,
      beforePromotion,
      write,
    });
  }

  /** The rows are informational, or are written again by the leader, so their loss must not prevent a restore. */
  private async readClusterRows(): Promise<ClusterRows> {
    try {
      const instance = this.host().instance();
      if (instance === null) throw new Error("PostgreSQL is not running");
      return await instance.withSession(readClusterRows);
    } catch (error) {
      this.options.warn(`could not copy the cluster's history into the restored data: ${errorMessage(error)}`, error);
      return NO_CLUSTER_ROWS;
    }
  }

  /** A node that lags may lack the history file. */
  private async timelinesUpTo({ timeline }: Position): Promise<Term[]> {
    const file = await readHistory(this.options.start.dataDir, timeline);
    return [...(file.kind === "history" ? file.history.ancestors.map((ancestor) => ancestor.timeline) : []), timeline];
  }
}
