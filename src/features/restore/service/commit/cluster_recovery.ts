/**
 * What a restore needs in addition if all nodes are empty, or if it reads `restore_from`:
 * design/backups.md#recovery-from-an-empty-cluster
 */

import { documentOf } from "../../../../config/cluster_settings.js";
import { type RecoveredSettings, type RecoveryNote, recoverSettings } from "../../../../config/recovered_settings.js";
import { type StoredVersion, storedVersionOf } from "../../../../config/stored_configuration.js";
import { Failure, hasPublicCode } from "../../../../core/failure.js";
import type { Term } from "../../../../core/wal/position.js";
import { errorParts } from "../../../../platform/errors.js";
import { formatDuration } from "../../../../platform/format.js";
import { Periodic } from "../../../../platform/periodic.js";
import { readCopyId } from "../../../../postgres/backup_repository/ownership.js";
import { ownRepositories, unknownHistoryError } from "../../../../postgres/backup_repository/read_each.js";
import type { ReadOnlyRepository } from "../../../../postgres/backup_repository/repository.js";
import { describeRepository, repositoryId } from "../../../../postgres/backup_repository/settings.js";
import { listAllBackups, type Repositories } from "../../../../postgres/backup_repository/source.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { readRestores } from "../../../../postgres/rulesets/restore_table.js";
import { readNewestSettings } from "../../../../postgres/rulesets/settings_table.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import type { SqlRunner } from "../../../../postgres/session/runner.js";
import { repositoriesOf } from "../../../../sidecar/node/repositories.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { storedConfigurationIn } from "../../../backup/annotations.js";
import type { BackupService } from "../../../backup/service.js";
import {
  type FittedSetting,
  fitDataDirectory,
  fitDocument,
  fittedNotes,
  fittedReason,
  smallestMemory,
} from "../../../settings/inherited_memory.js";
import type { ReplicatedSettings } from "../../../settings/service.js";
import { checkOriginalHasStopped, type RecoveryRefusal } from "../../decide/interlocks.js";
import { digestMaskingFiles, reviewMasking } from "../../masking_files.js";
import { checkOwnArchiveIsEmpty } from "../../own_archive.js";
import { DETACH_SUBSCRIPTIONS } from "../../rewrite_state.js";
import type { ReadyCopy } from "../copy/restored_copy.js";

const PROGRESS_INTERVAL_MS = 500;
/** Also allows for a longer archive_timeout, and for the difference between clocks. */
const RECENT_WAL_MS = 15 * 60_000;
/** The timelines that a copy leaves to its original, so that a refresh never meets one number with two meanings. */
const RESERVED_TIMELINES = 100n;

export interface RecoveryReview {
  readonly notes: readonly RecoveryNote[];
  readonly refusal: RecoveryRefusal | null;
}

type Copy = Pick<ReadyCopy, "dir" | "position" | "isForeign" | "lastCommit" | "sourceId">;

interface PromotedRestore {
  readonly dir: string;
  readonly term: Term;
  /** All nodes are empty. */
  readonly bootstrap: boolean;
  /** The data is from `restore_from`. */
  readonly isForeign: boolean;
  readonly signal: AbortSignal;
  readonly onProgress: () => void;
}

function refusalFor(error: unknown): RecoveryRefusal {
  const { reason, hint: nextStep = "fix the cause, then retry" } = errorParts(error);
  return { code: hasPublicCode(error) ? error.code : "source_not_ready", reason, nextStep };
}

export class ClusterRecovery {
  private readonly repositories: Repositories;

  constructor(
    private readonly context: NodeContext,
    private readonly instance: () => Instance | null,
    private readonly backups: Pick<BackupService, "archiveGrewAgoMs">,
    private readonly settings: Pick<ReplicatedSettings, "decided" | "seed">,
  ) {
    const { user, programs } = context.environment;
    this.repositories = repositoriesOf(context.node, user, programs?.binaries.major);
  }

  /** What the operator must know before the copy is committed, or why it must not be. Never rejects. */
  async review(copy: Copy, isEmpty: boolean, signal: AbortSignal): Promise<RecoveryReview> {
    try {
      if (isEmpty) return await this.reviewBootstrap(copy, signal);
      return copy.isForeign
        ? { notes: await this.copyNotes(copy), refusal: await this.checkRefresh(copy) }
        : { notes: [], refusal: null };
    } catch (error) {
      return { notes: [], refusal: refusalFor(error) };
    }
  }

  /** The files with which this node would mask a copy, or why it must not. Null without `restore_from`. Never rejects. */
  async inspectMasking() {
    if (this.repositories.restoreFrom === undefined) return null;
    try {
      await reviewMasking(this.context);
      return { files: await digestMaskingFiles(this.context.node), refusal: null };
    } catch (error) {
      return { files: [], refusal: refusalFor(error) };
    }
  }

  /** The lowest term that is above every timeline of the copy's source. */
  async minTerm({ isForeign, position }: Copy, isEmpty: boolean, signal: AbortSignal): Promise<Term> {
    if (!isForeign || !isEmpty) return position.timeline + 1n;
    const { withHistory, withWal } = await this.sourceOf(true).timelines(signal);
    const highest = [...withHistory, ...withWal].reduce((a, b) => (a > b ? a : b), position.timeline);
    // A copy with its own archive is never refreshed, and would archive a history file for each skipped number.
    return highest + 1n + (this.repositories.repository === undefined ? RESERVED_TIMELINES : 0n);
  }

  /** Runs on the privately promoted copy, before it replaces the node's data. */
  readonly afterPrivatePromotion = async (session: SqlRunner, restore: PromotedRestore): Promise<void> => {
    const { settings } = this;
    const { config, log } = this.context;
    if (restore.isForeign) await session.query(DETACH_SUBSCRIPTIONS);
    // The repository and the other nodes have their own limits, which the deadline of the request must not shorten.
    const withReports = <T>(work: Promise<T>): Promise<T> => {
      const reports = new Periodic(restore.onProgress, { intervalMs: PROGRESS_INTERVAL_MS }).start();
      return work.finally(() => reports.stop());
    };
    if (restore.isForeign || restore.bootstrap) await withReports(this.fitFiles(restore));
    if (!restore.bootstrap) return;
    const term = Number(restore.term);
    const { newest } = await readNewestSettings(session, term);
    const inTable = newest && storedVersionOf(newest);
    const { recovered, version, fitted } = await withReports(this.recover(restore.isForeign, inTable, restore.signal));
    if (recovered.kind === "refused")
      throw new Failure("CLUSTER_RECOVERY_FAILED", recovered.reason, { hint: recovered.nextStep, layout: "open" });
    for (const { code, text } of recovered.notes) log.logger.info({ mark: "restore_note", code }, text);
    // The settings of an earlier, abandoned attempt must be superseded.
    const fromFile = settings.decided && { ...documentOf(config).document, hba: null, ident: null };
    const document = recovered.document ?? fromFile;
    if (document === null) return;
    // A new leader accepts clients before it reads the table, so the version goes into the cache. The leader stores it.
    await settings.seed({
      version: Math.max(version, settings.decided?.version ?? 0) + 1,
      term,
      document,
      author: "quorate",
      reason: `restored from a backup${fittedReason(fitted)}`,
      createdAt: new Date().toISOString(),
      confirmBy: null,
    });
  };

  /** Each node has sized its own copy, but a node without one is cloned from this directory. */
  private async fitFiles({ dir, signal }: PromotedRestore): Promise<void> {
    const { environment, log } = this.context;
    const fitted = await fitDataDirectory(dir, environment.user, await smallestMemory(this.context, signal));
    for (const { code, text } of fittedNotes(fitted)) log.logger.info({ mark: "restore_note", code }, text);
  }

  private sourceOf(isForeign: boolean): ReadOnlyRepository {
    const source = isForeign ? this.repositories.restoreFrom : this.repositories.repository;
    if (source !== undefined) return source;
    const section = isForeign ? "restore_from" : "backup";
    throw new Failure(
      "backup_not_configured",
      `the restored copy was prepared from the section ${section}, which has been removed`,
      { hint: "add it again" },
    );
  }

  private sourcesOf(isForeign: boolean): readonly ReadOnlyRepository[] {
    return ownRepositories({
      repository: this.sourceOf(isForeign),
      second: isForeign ? undefined : this.repositories.second,
    });
  }

  private async recover(
    isForeign: boolean,
    inTable: StoredVersion | null,
    signal: AbortSignal,
  ): Promise<{
    readonly recovered: RecoveredSettings;
    readonly version: number;
    readonly fitted: readonly FittedSetting[];
  }> {
    const { backups, failed } = await listAllBackups(this.sourcesOf(isForeign), signal, { needsAll: true });
    if (failed[0] !== undefined) throw unknownHistoryError(failed[0]);
    const stored = storedConfigurationIn(backups)?.configuration ?? null;
    const version = Math.max(stored?.cluster_wide?.version ?? 0, inTable?.version ?? 0);
    const { config } = this.context;
    const recovered = recoverSettings(config, stored, inTable);
    if (recovered.kind === "refused" || recovered.document === null) return { recovered, version, fitted: [] };
    const { document, fitted } = fitDocument(recovered.document, config, await smallestMemory(this.context, signal));
    return {
      recovered: { ...recovered, document, notes: [...recovered.notes, ...fittedNotes(fitted)] },
      version,
      fitted,
    };
  }

  private async reviewBootstrap(copy: Copy, signal: AbortSignal): Promise<RecoveryReview> {
    const obstacle = copy.isForeign
      ? await checkOwnArchiveIsEmpty(this.repositories, signal)
      : checkOriginalHasStopped(this.backups.archiveGrewAgoMs());
    if (obstacle !== null) return { notes: [], refusal: obstacle };
    const { recovered } = await this.recover(copy.isForeign, null, signal);
    if (recovered.kind === "refused") return { notes: [], refusal: recovered };
    const { user, password } = this.context.node.postgres.superuser;
    const notes = [
      ...(copy.isForeign ? await this.copyNotes(copy) : await this.recentWalNotes(copy, signal)),
      ...recovered.notes,
      {
        code: "superuser_password",
        text: `role ${user} gets ${password === null ? "a new password, which quorate password prints" : "the password in password_file"}; other roles keep theirs`,
      },
    ];
    return { notes, refusal: null };
  }

  private async copyNotes({ sourceId }: Copy): Promise<RecoveryNote[]> {
    const masking = await reviewMasking(this.context);
    const { config } = this.sourceOf(true);
    if (sourceId !== undefined && sourceId !== repositoryId(config))
      throw new Failure(
        "source_changed",
        `the restored copy on ${this.context.node.id} is not from ${describeRepository(config)}, which restore_from names now`,
        { hint: "repeat quorate restore with --to" },
      );
    const text =
      `${describeRepository(config)} is only read. Subscriptions are disabled and lose their slot ` +
      `names${masking === null ? "; foreign servers and scheduled jobs still point to the original's targets" : ""}`;
    return [{ code: "copy_of_other_cluster", text }, ...(masking === null ? [] : [{ code: "masking", text: masking }])];
  }

  private async recentWalNotes({ lastCommit }: Copy, signal: AbortSignal): Promise<RecoveryNote[]> {
    const times = await Promise.all(this.sourcesOf(false).map((each) => each.lastArchivedMs?.(signal)));
    const archivedMs = Math.max(...times.map((ms) => ms ?? 0)) || Date.parse(lastCommit?.time ?? "");
    const agoMs = Date.now() - archivedMs;
    if (!(agoMs < RECENT_WAL_MS)) return [];
    const text =
      `the original cluster may still be running: the archive has WAL from ${formatDuration(Math.max(0, agoMs))} ago. ` +
      "Make sure that it is stopped, or two clusters write to one archive";
    return [{ code: "original_may_run", text }];
  }

  private async checkRefresh({ dir, position }: Copy): Promise<RecoveryRefusal | null> {
    const { dataDir } = this.context.environment;
    const refuse = (why: string) => ({
      code: "refresh_not_possible",
      reason: `cannot replace this cluster's data from restore_from: ${why}`,
      nextStep:
        "check restore_from. To make a new copy, stop all nodes, move each data_dir aside and keep it, start them, " +
        "and repeat the command",
    });
    const [own, restored] = await Promise.all([readControlData(dataDir), readControlData(dir)]);
    if ((await readCopyId(dataDir)) === null || own.systemIdentifier !== restored.systemIdentifier)
      return refuse("it is not a copy of that cluster");
    if (this.repositories.repository !== undefined) return refuse("its own archive would hold two different histories");
    const [first] = (await this.instance()?.withSession(readRestores)) ?? [];
    if (first === undefined) return refuse(`could not read its restore history on ${this.context.node.id}`);
    return position.timeline < first.term
      ? null
      : refuse(`the original has reached this copy's timeline ${first.term}`);
  }
}
