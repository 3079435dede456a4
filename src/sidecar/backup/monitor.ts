/** Polls the repository in the background, and evaluates the result against this node's history. */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { BackupListJson, BackupStatusJson } from "../../api/backup_schemas.js";
import type { Repository } from "../../backup/repository.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import { hasCode } from "../../platform/errors.js";
import { readControlData } from "../../postgres/data_directory/control_data.js";
import { archiveEndLsn, WalClock } from "./archive_end.js";
import { Catalog } from "./catalog.js";
import { type DueBackup, decideBackup, graceMs, type Situation, usable } from "./decision.js";
import { type NodeView, ownBackups } from "./node_view.js";
import { notSharedProblem, unreachableProblem } from "./problems.js";
import { type ArchiveEnd, backupJson, isoTime, recoverableJson, repositorySummary } from "./summary.js";

/** A single failure of a remote repository is not worth a problem. */
const FAILURES_REPORTED = 2;

export interface MonitorOptions {
  readonly self: string;
  readonly dataDir: string;
  readonly repository: Pick<Repository, "list" | "config">;
  readonly view: () => NodeView | null;
  /** Null on the leader, and if the leader does not respond. */
  readonly leaderStatus: () => Promise<BackupStatusJson | null>;
}

export class RepositoryMonitor {
  readonly catalog: Catalog;
  private readonly clock = new WalClock();
  /** Kept through an election, so that the age of the last backup is also known without a leader. */
  private lastView: NodeView | null = null;
  private segmentBytes: bigint | null = null;
  private lastSegment: { readonly name: string; readonly writtenMs: number } | null = null;
  private missingLabel: string | null = null;
  /** Since when a full backup is required that the schedule did not ask for. */
  private requiredSinceMs: number | null = null;
  overdue: { readonly due: DueBackup; readonly graceMs: number } | null = null;

  constructor(private readonly options: MonitorOptions) {
    this.catalog = new Catalog(options.repository);
  }

  /** Whether the next poll can wait for the full interval. */
  get isSettled(): boolean {
    const situation = this.situation();
    const isHealthy = this.catalog.failure === null && this.missingLabel === null && this.segmentBytes !== null;
    return isHealthy && situation !== null && usable(situation).length > 0;
  }

  /** Called once a second. */
  tick(): void {
    const view = this.options.view();
    const nowMs = Date.now();
    this.lastView = view ?? this.lastView;
    if (view?.flushLsn != null && this.segmentBytes !== null)
      this.clock.record(view.flushLsn, this.segmentBytes, nowMs);
    const situation = this.situation();
    const due = situation === null ? null : decideBackup(situation);
    this.requiredSinceMs = due?.sinceMs === null ? (this.requiredSinceMs ?? nowMs) : null;
    const grace = graceMs(situation?.backups ?? []);
    const isOverdue = due !== null && nowMs - (due.sinceMs ?? this.requiredSinceMs ?? nowMs) > grace;
    this.overdue = isOverdue ? { due, graceMs: grace } : null;
  }

  /** Rejects if the repository cannot be read. */
  async poll(signal: AbortSignal): Promise<void> {
    const { dataDir, view, leaderStatus } = this.options;
    // Asked first, so that the listing is at least as recent.
    const expected = (await leaderStatus())?.last ?? null;
    const contents = await this.catalog.refresh(signal);
    const hasExpected = contents?.backups.some(
      ({ stoppedAtMs }) => isoTime(stoppedAtMs) >= (expected?.finished_at ?? ""),
    );
    this.missingLabel = expected === null || hasExpected === true ? null : expected.label;
    if (view() === null) return;
    try {
      this.segmentBytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
      await this.inspectLastSegment(contents?.archive?.last);
    } catch (error) {
      // The node is being cloned, or the segment has been recycled.
      if (!hasCode(error, "ENOENT")) throw error;
    }
    const { lsn } = this.archiveEnd();
    if (lsn !== null) this.clock.prune(lsn);
  }

  /** Null until the repository has been read and a leader has been established. */
  situation(): (Situation & NodeView) | null {
    const { known } = this.catalog;
    const view = this.options.view() ?? this.lastView;
    if (known === null || view === null) return null;
    const { schedule } = this.options.repository.config;
    return { ...view, backups: ownBackups(known.contents, view), schedule, nowMs: Date.now() };
  }

  status(): Pick<
    BackupStatusJson,
    "checked_at" | "repository_up" | "last" | "last_full" | "recoverable" | "next" | "overdue"
  > {
    const { known, failure } = this.catalog;
    const situation = this.situation();
    return {
      checked_at: known === null || situation === null ? null : isoTime(known.atMs),
      repository_up: known === null && failure === null ? null : failure === null,
      ...repositorySummary(situation, this.archiveEnd()),
      overdue: this.overdue !== null,
    };
  }

  list(): BackupListJson {
    const situation = this.situation();
    const contained = situation === null ? null : usable(situation);
    const backups = this.catalog.known?.contents?.backups ?? [];
    return {
      schema: "quorate.backup_list/1",
      node: this.options.self,
      backups: backups.map((backup) => backupJson(backup, contained?.includes(backup) ?? null)),
      recoverable: situation === null ? null : recoverableJson(situation, this.archiveEnd()),
    };
  }

  problems(): Problem[] {
    const { failure } = this.catalog;
    if (failure !== null && failure.count >= FAILURES_REPORTED) return [unreachableProblem(failure)];
    return this.missingLabel === null ? [] : [notSharedProblem(this.missingLabel)];
  }

  /**
   * A sidecar that has just started has no samples. Only the node that wrote a segment has the right modification
   * time, because a standby may have received it much later.
   */
  private async inspectLastSegment(name: string | undefined): Promise<void> {
    const view = this.options.view();
    if (name === undefined || view?.quorumLsn == null || BigInt(`0x${name.slice(0, 8)}`) !== view.history.timeline)
      return;
    const { mtimeMs } = await stat(join(this.options.dataDir, "pg_wal", name));
    // A commit takes its time stamp before it writes its record.
    this.lastSegment = { name, writtenMs: Math.floor(mtimeMs) - 1000 };
  }

  private archiveEnd(): ArchiveEnd {
    const contents = this.catalog.known?.contents ?? null;
    const { lastView, segmentBytes, lastSegment } = this;
    const isKnown = contents !== null && lastView !== null && segmentBytes !== null;
    const lsn = isKnown ? archiveEndLsn(contents, lastView.history, segmentBytes) : null;
    if (lsn === null) return { lsn, atMs: null };
    const writtenMs = lastSegment !== null && lastSegment.name === contents?.archive?.last ? lastSegment.writtenMs : 0;
    return { lsn, atMs: Math.max(this.clock.timeAt(lsn) ?? 0, writtenMs) };
  }
}
