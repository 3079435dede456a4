/** Polls the repository in the background, and evaluates the result against this node's history. */

import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Hinted } from "../../../core/failure.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { History } from "../../../core/wal/history.js";
import { type Lsn, maxLsn, minLsn } from "../../../core/wal/lsn.js";
import type { BackupListJson, BackupStatusJson } from "../../../json_output/backup.js";
import { errorParts, hasCode } from "../../../platform/errors.js";
import { Mutex } from "../../../platform/mutex.js";
import { ArchiveContinuity, type Gap } from "../../../postgres/backup_repository/continuity.js";
import type { Repository, RepositoryContents } from "../../../postgres/backup_repository/repository.js";
import { repositoryId } from "../../../postgres/backup_repository/settings.js";
import { readControlData } from "../../../postgres/data_directory/control_data.js";
import { type NodeView, ownBackups } from "../../../sidecar/node/node_view.js";
import { notSharedProblem, unreachableProblem } from "../decide/problems.js";
import { backupJson, type CheckedArchive, isoTime, recoverableJson, repositorySummary } from "../decide/summary.js";
import { type DueBackup, decideBackup, graceMs, type Situation, usable } from "../decide.js";
import { archiveEndLsn, WalClock } from "./archive_end.js";
import { Catalog } from "./catalog.js";

/** A single failure of a remote repository is not worth a problem. */
const FAILURES_REPORTED = 2;
/** A listing is not atomic, and parallel archiving completes segments out of order. */
const GAP_CONFIRMED_MS = 5_000;

interface Check {
  readonly history: History;
  readonly end: Lsn;
  readonly gaps: readonly (Gap & { readonly sinceMs: number; readonly isConfirmed: boolean })[];
}

export interface MonitorOptions {
  readonly self: string;
  readonly dataDir: string;
  readonly repository: Pick<Repository, "list" | "segments" | "config">;
  readonly view: () => NodeView | null;
  /** Null on the leader, and if the leader does not respond. */
  readonly leaderStatus: () => Promise<BackupStatusJson | null>;
  /** Records that the repository exists, although this node may never have seen it. */
  readonly recordPresence: () => Promise<void>;
}

export class RepositoryMonitor {
  readonly catalog: Catalog;
  private readonly clock = new WalClock();
  /** Kept through an election, so that the age of the last backup is also known without a leader. */
  private lastView: NodeView | null = null;
  private segmentBytes: bigint | null = null;
  private readonly continuity: ArchiveContinuity;
  private check: Check | null = null;
  private checkFailures: Hinted[] = [];
  private readonly archiveChecks = new Mutex();
  private lastSegment: { readonly end: Lsn; readonly writtenMs: number } | null = null;
  private missingLabel: string | null = null;
  /** Since when a full backup is required that the schedule did not ask for. */
  private requiredSinceMs: number | null = null;
  overdue: { readonly due: DueBackup; readonly graceMs: number } | null = null;

  /** @param onLeaderStatus is called after the listing, which then has every backup that this status reflects. */
  constructor(
    private readonly options: MonitorOptions,
    private readonly onLeaderStatus: (leader: BackupStatusJson) => void = () => undefined,
  ) {
    this.catalog = new Catalog(options.repository);
    this.continuity = new ArchiveContinuity(options.repository);
  }

  /** Whether the next poll can wait for the full interval. */
  get isSettled(): boolean {
    const situation = this.situation();
    const isHealthy = this.catalog.failure === null && this.missingLabel === null && this.segmentBytes !== null;
    if (!isHealthy || situation === null || usable(situation).length === 0) return false;
    // A gap that a failover has left shows only once the new leader has archived a segment.
    const last = this.catalog.known?.contents?.archive?.last ?? "0";
    const hasArchived = BigInt(`0x${last.slice(0, 8)}`) >= situation.history.timeline;
    return hasArchived && this.checkFailures.length === 0 && this.gaps.length === this.check?.gaps.length;
  }

  get hasUnconfirmedGaps(): boolean {
    return this.currentCheck()?.gaps.some(({ isConfirmed }) => !isConfirmed) ?? false;
  }

  /** Changes with the leader and with each backup, after which the archive is checked at once. */
  get epoch(): string {
    return `${this.lastView?.history.timeline} ${this.catalog.known?.contents?.backups.at(-1)?.label}`;
  }

  /** The gaps that two checks have found. */
  get gaps(): readonly Gap[] {
    return this.currentCheck()?.gaps.filter(({ isConfirmed }) => isConfirmed) ?? [];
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
    const { dataDir, view, leaderStatus, repository, recordPresence } = this.options;
    // Asked first, so that the listing is at least as recent.
    const leader = await leaderStatus();
    const expected = leader?.last ?? null;
    if (leader?.repository_id === repositoryId(repository.config)) await recordPresence();
    const contents = await this.catalog.refresh(signal).finally(() => leader && this.onLeaderStatus(leader));
    const hasExpected = contents?.backups.some(
      ({ stoppedAtMs }) => isoTime(stoppedAtMs) >= (expected?.finished_at ?? ""),
    );
    this.missingLabel = expected === null || hasExpected === true ? null : expected.label;
    if (view() === null) return;
    try {
      this.segmentBytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
      await this.inspectLastSegment(contents, this.segmentBytes);
    } catch (error) {
      // The node is being cloned, or the segment has been recycled.
      if (!hasCode(error, "ENOENT")) throw error;
    }
    await this.archiveChecks.run(async () => {
      try {
        await this.checkArchive(signal);
        this.checkFailures.splice(0);
      } catch (error) {
        this.checkFailures = [errorParts(error), ...this.checkFailures].slice(0, FAILURES_REPORTED);
        throw error;
      }
    });
  }

  private async checkArchive(signal: AbortSignal): Promise<void> {
    const { segmentBytes } = this;
    const [situation, contents] = [this.situation(), this.catalog.known?.contents];
    if (situation === null || contents == null || segmentBytes === null) return;
    const { history } = situation;
    const backups = usable(situation);
    const [newest, oldest] = [backups[0], backups.at(-1)];
    if (newest === undefined || oldest === undefined) return;
    const end = maxLsn(newest.stop.lsn, archiveEndLsn(contents, history, segmentBytes) ?? 0n);
    const nowMs = performance.now();
    const found = await this.continuity.findGaps({ history, segmentBytes, from: oldest.start.lsn, to: end }, signal);
    const gaps = found.map((gap) => {
      const sinceMs = this.check?.gaps.find(({ firstSegment }) => firstSegment === gap.firstSegment)?.sinceMs ?? nowMs;
      return { ...gap, sinceMs, isConfirmed: nowMs - sinceMs >= GAP_CONFIRMED_MS };
    });
    this.check = { history, end, gaps };
    this.clock.prune(
      end,
      gaps.map(({ from }) => from),
    );
  }

  /** After a leader change, the last check holds only up to the branch point. */
  private currentCheck(): Check | null {
    const { check } = this;
    const history = (this.options.view() ?? this.lastView)?.history;
    if (check === null || history?.timeline === check.history.timeline) return check;
    const branch = history?.ancestors.find(({ timeline }) => timeline === check.history.timeline)?.end;
    if (branch === undefined) return null;
    return { ...check, end: minLsn(check.end, branch), gaps: check.gaps.filter(({ to }) => to <= branch) };
  }

  /** Null until the repository has been read and a leader has been established. */
  situation(): (Situation & NodeView) | null {
    const { known } = this.catalog;
    const view = this.options.view() ?? this.lastView;
    if (known === null || view === null) return null;
    const { schedule } = this.options.repository.config;
    return { ...view, backups: ownBackups(known.contents, view), schedule, gaps: this.gaps, nowMs: Date.now() };
  }

  status(): Pick<
    BackupStatusJson,
    "checked_at" | "repository_up" | "repository_id" | "last" | "last_full" | "recoverable" | "next" | "overdue"
  > {
    const { known, failure } = this.catalog;
    const situation = this.situation();
    return {
      checked_at: known === null || situation === null ? null : isoTime(known.atMs),
      repository_up: known === null && failure === null ? null : failure === null,
      repository_id:
        known?.contents?.systemIdentifier == null ? undefined : repositoryId(this.options.repository.config),
      ...repositorySummary(situation, this.checkedArchive()),
      ...(this.unreadable === null ? {} : { recoverable: null }),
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
      gaps: this.checkedArchive().gaps.map((gap) => ({
        first_segment: gap.firstSegment,
        last_segment: gap.lastSegment,
      })),
      recoverable: situation === null ? null : recoverableJson(situation, this.checkedArchive()),
    };
  }

  /** Why the repository or its archive cannot be read, or null. */
  private get unreadable(): (Hinted & { readonly code: string }) | null {
    const { failure } = this.catalog;
    if (failure !== null && failure.count >= FAILURES_REPORTED) return failure;
    const failed = this.checkFailures[FAILURES_REPORTED - 1];
    return failed === undefined ? null : { code: "backup_tool_failed", ...failed };
  }

  problems(): Problem[] {
    if (this.unreadable !== null) return [unreachableProblem(this.unreadable)];
    return this.missingLabel === null ? [] : [notSharedProblem(this.missingLabel)];
  }

  /**
   * A sidecar that has just started has no samples. Only the node that wrote a segment has the right modification
   * time, because a standby may have received it much later.
   */
  private async inspectLastSegment(contents: RepositoryContents | null, segmentBytes: bigint): Promise<void> {
    const name = contents?.archive?.last;
    const view = this.options.view();
    if (name === undefined || view?.quorumLsn == null || BigInt(`0x${name.slice(0, 8)}`) !== view.history.timeline)
      return;
    const { mtimeMs } = await stat(join(this.options.dataDir, "pg_wal", name));
    // A commit takes its time stamp before it writes its record.
    const end = contents && archiveEndLsn(contents, view.history, segmentBytes);
    this.lastSegment = end === null ? null : { end, writtenMs: Math.floor(mtimeMs) - 1000 };
  }

  private checkedArchive(): CheckedArchive {
    const { lastSegment, clock } = this;
    const timeAt = (lsn: Lsn) => Math.max(clock.timeAt(lsn) ?? 0, lastSegment?.end === lsn ? lastSegment.writtenMs : 0);
    return { end: 0n, gaps: [], ...this.currentCheck(), timeAt };
  }
}
