/**
 * On the leader, resumes archiving to a suspended repository, and copies the WAL that it lacks from the other one:
 * design/backups.md#two-repositories
 */
import { rm } from "node:fs/promises";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { Lsn } from "../../../core/wal/lsn.js";
import type { Term } from "../../../core/wal/position.js";
import { errorMessage, hasCode } from "../../../platform/errors.js";
import { exists, readIfExists } from "../../../platform/exists.js";
import { Periodic } from "../../../platform/periodic.js";
import { abortAfter } from "../../../platform/polling.js";
import type { OsUser } from "../../../platform/process/os_user.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import { ArchiveContinuity, type Gap } from "../../../postgres/backup_repository/continuity.js";
import { pushLimitMs, suspensionPath } from "../../../postgres/backup_repository/dual_archiver.js";
import type { Repository, RepositoryContents } from "../../../postgres/backup_repository/repository.js";
import { fetchSegment } from "../../../postgres/clone/archived_wal.js";
import { readControlData } from "../../../postgres/data_directory/control_data.js";
import { parseSegmentName, segmentName } from "../../../postgres/data_directory/segment_name.js";
import { segmentTimeline } from "../../../postgres/data_directory/wal_scan.js";
import { archiveContent, archiveHistory } from "../../../postgres/monitoring/archive_files.js";
import { filesWithStatus } from "../../../postgres/server/archive_status.js";
import { isArchiving } from "../../../postgres/server/archiving.js";
import { type NodeView, ownBackups } from "../../../sidecar/node/node_view.js";
import { catchUpProblem, suspendedProblem } from "../decide/problems.js";
import { usable } from "../decide.js";
import { archiveEndLsn } from "./archive_end.js";
import type { Catalog } from "./catalog.js";

const TICK_MS = 2_000;
const RETRY_MS = 10_000;
const INTERVAL_MS = 60_000;
/** A new repository is suspended until its stanza exists. */
const REPORTED_AFTER_MS = 10_000;

export interface Side {
  readonly repository: Repository;
  readonly catalog: Catalog;
}

export interface CatchUpOptions {
  readonly target: Side;
  readonly source: Side;
  readonly dataDir: string;
  readonly stateDir: string;
  readonly user: OsUser;
  readonly major: () => number;
  /** Null unless this node is the established leader. */
  readonly view: () => NodeView | null;
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly signal: AbortSignal;
}

interface Pass {
  readonly view: NodeView;
  readonly segmentBytes: bigint;
  /** Also aborted when this node no longer leads that timeline. */
  readonly signal: AbortSignal;
}

export class ArchiveCatchUp {
  private readonly marker: string;
  private readonly schedules: readonly Periodic[];
  private continuity: ArchiveContinuity;
  private suspendedSinceMs: number | null = null;
  private failure: string | null = null;
  private dueMs = 0;
  private running: { readonly timeline: Term; readonly abort: AbortController } | null = null;

  constructor(private readonly options: CatchUpOptions) {
    const { stateDir, target, signal, logger } = options;
    this.marker = suspensionPath(stateDir, target.repository.config);
    this.continuity = new ArchiveContinuity(target.repository);
    const onError = (error: unknown) => {
      const message = errorMessage(error);
      if (message !== this.failure && !signal.aborted) logger.warn({ mark: "archive_catch_up_failed" }, message);
      this.failure = message;
      this.dueMs = performance.now() + RETRY_MS;
    };
    // Separate, so that a suspension is reported while the repository hangs.
    this.schedules = [() => this.observe(), () => this.runIfDue()].map(
      (pass) => new Periodic(pass, { intervalMs: TICK_MS, signal, onError }),
    );
  }

  start(): void {
    for (const schedule of this.schedules) void schedule.start().run();
  }

  async close(): Promise<void> {
    await Promise.all(this.schedules.map((schedule) => schedule.stop()));
  }

  get isSuspended(): boolean {
    return this.suspendedSinceMs !== null && performance.now() - this.suspendedSinceMs >= REPORTED_AFTER_MS;
  }

  problems(): Problem[] {
    if (this.options.view() === null) return [];
    if (this.isSuspended) return [suspendedProblem(this.failure)];
    return this.failure === null ? [] : [catchUpProblem(this.failure)];
  }

  /** Also called before a backup, which needs its WAL in this repository. */
  async resume(): Promise<void> {
    if (!(await exists(this.marker))) return;
    await rm(this.marker, { force: true });
    this.suspendedSinceMs = null;
    this.failure = null;
    this.dueMs = 0;
    this.options.logger.info({ mark: "archive_resumed" }, "resumed WAL archiving to the repository");
  }

  private async observe(): Promise<void> {
    if (this.running?.timeline !== this.options.view()?.history.timeline) this.running?.abort.abort();
    if (!(await exists(this.marker))) this.suspendedSinceMs = null;
    else if (this.suspendedSinceMs === null) {
      this.suspendedSinceMs = performance.now();
      this.dueMs = 0;
      this.options.logger.warn({ mark: "archive_suspended" }, suspendedProblem(null).text);
    }
  }

  private async runIfDue(): Promise<void> {
    const { dataDir } = this.options;
    const view = this.options.view();
    if (view === null) this.dueMs = 0;
    // Archiving begins after the check for a fork, and stops on a leader that has been replaced.
    if (view === null || performance.now() < this.dueMs || !(await isArchiving(dataDir))) return;
    this.dueMs = performance.now() + (this.suspendedSinceMs === null ? INTERVAL_MS : RETRY_MS);
    const abort = new AbortController();
    const signal = AbortSignal.any([abort.signal, this.options.signal]);
    this.running = { timeline: view.history.timeline, abort };
    try {
      await this.run({ view, signal, segmentBytes: BigInt((await readControlData(dataDir)).walSegmentBytes) });
    } catch (error) {
      if (!abort.signal.aborted) throw error;
    }
    if (abort.signal.aborted) this.dueMs = 0;
    this.failure = null;
  }

  private async run(pass: Pass): Promise<void> {
    const { target, source, dataDir, major } = this.options;
    const { history } = pass.view;
    const own = await this.read(target, pass);
    if (own === null || own.needsUpgrade) return;
    // Without them, no restore could use this repository alone.
    await archiveHistory(
      this.destination(INTERVAL_MS, pass),
      history,
      major(),
      await filesWithStatus(dataDir, "ready"),
    );
    const other = await this.read(source, pass);
    const end = other && archiveEndLsn(other, history, pass.segmentBytes);
    // Nothing can be copied, and this may be the only repository from which new WAL could be restored.
    if (end === null) return this.resume();
    const skipped = await readIfExists(this.marker);
    if (skipped === null) return this.fill(pass, own, end);
    // Only a write shows that the archiver will not wait for this repository again.
    const first = parseSegmentName(skipped.trim(), pass.segmentBytes);
    // A damaged segment in the other repository must not keep this one suspended. `fill` then reports it.
    const skipDamaged = (error: unknown) => (hasCode(error, "wal_fetch_failed") ? false : Promise.reject(error));
    const hasFirst = first !== null && (await this.copy(pass, first.number).catch(skipDamaged));
    if (hasFirst || (await this.copy(pass, end / pass.segmentBytes - 1n))) await this.resume();
  }

  /** Null also after a failure, which the catalog keeps and reports as a problem of that repository. */
  private read({ catalog }: Side, { signal }: Pass): Promise<RepositoryContents | null> {
    return catalog.refresh(signal).catch(() => (signal.aborted ? Promise.reject(signal.reason) : null));
  }

  private async fill(pass: Pass, own: RepositoryContents, to: Lsn): Promise<void> {
    const { target, dataDir, logger } = this.options;
    const from = this.neededFrom(pass, own);
    if (from === null || from >= to) return;
    const span = { history: pass.view.history, segmentBytes: pass.segmentBytes, from, to };
    // The archiver may be writing these, and two pushes of one file would share a temporary name.
    const queued = new Set(await filesWithStatus(dataDir, "ready"));
    let segments = 0;
    for (const gap of await this.continuity.findGaps(span, pass.signal))
      for (const number of await this.availableIn(gap, pass))
        if (!queued.has(nameOf(number, pass)) && (await this.copy(pass, number))) {
          segments++;
          // With the cached listing, a pass that follows a failure would copy the same segments again.
          this.continuity = new ArchiveContinuity(target.repository);
        }
    if (segments === 0) return;
    this.dueMs = 0;
    logger.info({ mark: "archive_caught_up", segments }, `copied ${segments} WAL segments from the other repository`);
  }

  /** The retention in a user's file may remove the WAL between older backups on purpose. */
  private neededFrom({ view, segmentBytes }: Pass, own: RepositoryContents): Lsn | null {
    const fulls = usable({ ...view, backups: ownBackups(own, view) }).filter(({ type }) => type === "full");
    const backup = fulls.at(this.options.target.repository.config.retention.full === null ? 0 : -1);
    const first = parseSegmentName(own.archive?.first ?? "", segmentBytes);
    return backup?.start.lsn ?? (first && first.number * segmentBytes);
  }

  private async availableIn({ from, to }: Gap, pass: Pass): Promise<bigint[]> {
    const { source } = this.options;
    const { view, segmentBytes, signal } = pass;
    const span = { history: view.history, segmentBytes, from, to };
    const lost = await new ArchiveContinuity(source.repository).findGaps(span, signal);
    const numbers: bigint[] = [];
    for (let lsn = from; lsn < to; lsn += segmentBytes)
      if (!lost.some((gap) => gap.from <= lsn && lsn < gap.to)) numbers.push(lsn / segmentBytes);
    return numbers;
  }

  /** Returns false if the other repository lacks the segment, or this node no longer archives its timeline. */
  private async copy(pass: Pass, number: bigint): Promise<boolean> {
    const { source, dataDir, user, view } = this.options;
    const { signal } = pass;
    const { history, systemIdentifier } = pass.view;
    if (view()?.history.timeline !== history.timeline || !(await isArchiving(dataDir))) return false;
    const limitMs = pushLimitMs(pass.segmentBytes);
    const leader = { history, systemIdentifier: BigInt(systemIdentifier) };
    const archive = { repository: source.repository, dataDir, user, leader, signal: abortAfter(limitMs, signal) };
    const content = await fetchSegment(archive, number * pass.segmentBytes, Number(pass.segmentBytes));
    if (content !== null) await archiveContent(this.destination(limitMs, pass), nameOf(number, pass), content);
    return content !== null;
  }

  private destination(limitMs: number, { signal }: Pass) {
    const {
      target: { repository },
      dataDir,
      user,
    } = this.options;
    return {
      repository,
      dataDir,
      user,
      staging: `quorate_repo${repository.config.repo}`,
      signal: abortAfter(limitMs, signal),
    };
  }
}

function nameOf(number: bigint, { view, segmentBytes }: Pass): string {
  return segmentName({ timeline: segmentTimeline(view.history, number, segmentBytes), number }, segmentBytes);
}
