/** Reports this node's previous data in `quorate status`, archives its last WAL, and removes it on request. */

import { Failure } from "../../../../core/failure.js";
import type { Problem } from "../../../../core/messages/postgres_facts.js";
import type { PreviousDataDeletion } from "../../../../core/retention/facts.js";
import { whyKeep } from "../../../../core/retention/rule.js";
import { errorMessage } from "../../../../platform/errors.js";
import { formatBytes } from "../../../../platform/format.js";
import { Periodic } from "../../../../platform/periodic.js";
import { deadlineAfter, pollUntil } from "../../../../platform/polling.js";
import { directorySize } from "../../../../postgres/clone/rejoin_check.js";
import { listExternalDirs } from "../../../../postgres/data_directory/external_dirs.js";
import { requireDeletable } from "../../../../postgres/data_replacement/deletion.js";
import { KEPT } from "../../../../postgres/data_replacement/kept_data.js";
import {
  finishRemovals,
  listPreviousData,
  type PreviousData,
  removePreviousData,
  writePreviousMarker,
} from "../../../../postgres/data_replacement/previous_data.js";
import type { LocalPostgresOptions, RestoreHost } from "../../../../postgres/local_options.js";
import { killPrivateServer } from "../../../../postgres/private_server/launch.js";
import { readRestores } from "../../../../postgres/rulesets/restore_table.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import type { Job } from "../../../../sidecar/node/jobs.js";
import { archivePreviousWal } from "./archive_previous.js";

const CHECK_INTERVAL_MS = 2_000;
/** Delay after a failure, as in PostgreSQL's archiver. */
const ARCHIVE_PAUSE_MS = 60_000;
/** A follower that has just begun to stream reads the leader's decided marker a little later. */
const SETTLE_DEADLINE_MS = 15_000;
const SETTLE_POLL_MS = 100;

type Options = Pick<LocalPostgresOptions, "self" | "start" | "reportProblems" | "warn"> & {
  readonly isRestoreSettled: () => boolean;
};

export class PreviousDataManager {
  /** The ids of the directories that an undo, a clone or a removal is using. */
  private readonly held = new Set<string>();
  private readonly sizes = new Map<string, number>();
  private pauseMs: number | null = null;
  private readonly checks = new Periodic(() => this.checkAndSchedule(), { pauseMs: () => this.pauseMs });
  private archiving: { readonly abort: AbortController; readonly done: Promise<void> } | null = null;
  private archiveFailure: { readonly text: string; readonly atMs: number } | null = null;

  constructor(
    private readonly options: Options,
    private readonly host: () => RestoreHost,
  ) {}

  list(): Promise<PreviousData[]> {
    return listPreviousData(this.options.start.dataDir);
  }

  /** Null until the directory has been measured. */
  sizeOf({ id }: PreviousData): number | null {
    return this.sizes.get(id) ?? null;
  }

  /** Reserves the directory until `release`, and returns its current marker. */
  async take(id: string): Promise<PreviousData> {
    if (this.held.has(id)) throw new Failure("previous_data_in_use", `previous data ${id} is in use`);
    this.held.add(id);
    try {
      // Archiving rewrites the marker.
      await this.stopArchiving();
      const previous = (await this.list()).find((each) => each.id === id);
      if (previous === undefined) throw new Failure("no_previous_data", `previous data ${id} does not exist`);
      await killPrivateServer(previous.dir);
      return previous;
    } catch (error) {
      this.held.delete(id);
      throw error;
    }
  }

  release(id: string): void {
    this.held.delete(id);
    this.sizes.delete(id);
    void this.check();
  }

  /** @param facts is called again after the archiving, which may take long. */
  async remove(id: string, facts: () => PreviousDataDeletion, job: Job): Promise<void> {
    const isDecided = () => facts().isRestoring === true || whyKeep(facts()) === null || this.host().closing.aborted;
    await pollUntil(deadlineAfter(SETTLE_DEADLINE_MS), SETTLE_POLL_MS, isDecided);
    requireDeletable(facts());
    const previous = await this.take(id);
    try {
      if (!previous.archived) await this.archiveBeforeRemoval(previous, job);
      job.passPointOfNoReturn("the directory is being deleted");
      await removePreviousData(this.options.start.dataDir, previous, facts());
    } finally {
      this.release(id);
    }
    await this.check();
  }

  private async archiveBeforeRemoval({ id, dir }: PreviousData, job: Job): Promise<void> {
    job.progress("archiving its last WAL");
    const instance = this.host().instance();
    try {
      if (instance === null) throw new Error("PostgreSQL is not running");
      await this.archive(id, instance, AbortSignal.any([job.signal, this.host().closing]));
    } catch (cause) {
      throw new Failure(
        "previous_wal_not_archived",
        `could not archive the last WAL of ${dir}: ${errorMessage(cause)}`,
        { hint: "fix that and retry, or delete the directory manually to lose its last transactions", cause },
      );
    }
  }

  /** Called at startup and after each swap. Repeats itself while there is previous data. Never rejects. */
  check(): Promise<void> {
    return this.checks.start().wake();
  }

  private async checkAndSchedule(): Promise<void> {
    try {
      const isKept = !this.host().closing.aborted && (await this.checkOnce());
      this.pauseMs = isKept ? CHECK_INTERVAL_MS : null;
    } catch (error) {
      this.options.warn("could not inspect the previous data that quorate restore has kept", error);
      this.pauseMs = ARCHIVE_PAUSE_MS;
    }
  }

  async stopArchiving(): Promise<void> {
    this.archiving?.abort.abort();
    await this.archiving?.done;
  }

  private async checkOnce(): Promise<boolean> {
    if (this.held.size === 0) await finishRemovals(this.options.start.dataDir);
    const all = await this.list();
    const unmeasured = all.filter(({ id }) => !this.sizes.has(id));
    // The measurement may take minutes.
    if (unmeasured.length > 0) this.options.reportProblems("previous_data", [this.keptProblem(all)]);
    for (const previous of unmeasured) this.sizes.set(previous.id, await measurePreviousData(previous));
    const unarchived = all.find(({ archived, replacedAt }) => !archived && replacedAt !== null);
    if (unarchived === undefined) this.archiveFailure = null;
    else this.startArchiving(unarchived);
    const problems = all.length === 0 ? [] : [this.keptProblem(all)];
    if (this.archiveFailure !== null) problems.push(unarchivedProblem(this.archiveFailure.text));
    this.options.reportProblems("previous_data", problems);
    return all.length > 0;
  }

  private keptProblem(all: readonly PreviousData[]): Problem {
    const directories = all.map((previous) => {
      const bytes = this.sizeOf(previous);
      return bytes === null ? previous.dir : `${previous.dir} (${formatBytes(bytes)})`;
    });
    const { code, subject, hint } = KEPT.previous;
    return { code, text: `${subject} is kept in ${directories.join(" and ")}`, next: hint() };
  }

  private startArchiving(previous: PreviousData): void {
    const instance = this.host().instance();
    const isPaused = this.archiveFailure !== null && performance.now() - this.archiveFailure.atMs < ARCHIVE_PAUSE_MS;
    if (this.archiving !== null || this.held.size > 0 || isPaused) return;
    if (instance === null || !this.options.isRestoreSettled()) return;
    const abort = new AbortController();
    const signal = AbortSignal.any([abort.signal, this.host().closing]);
    const done = this.archive(previous.id, instance, signal).then(
      () => null,
      (error: unknown) =>
        abort.signal.aborted || this.host().instance() !== instance
          ? null
          : { text: errorMessage(error), atMs: performance.now() },
    );
    this.archiving = {
      abort,
      done: done.then((failure) => {
        this.archiveFailure = failure;
        this.archiving = null;
      }),
    };
  }

  /**
   * Only the node that the record names archives. A restore that never took effect has no record. Each listing and each
   * upload has its own limit, so a backlog may take any time.
   */
  private async archive(id: string, instance: Instance, signal: AbortSignal): Promise<void> {
    const { self, start } = this.options;
    const previous = (await this.list()).find((each) => each.id === id);
    if (previous?.replacedAt == null) return;
    const { dir, replacedAt, term } = previous;
    const record = (await instance.withSession(readRestores)).find((restore) => restore.term === term);
    const { repository } = start;
    if (repository !== undefined && record?.previousOn === self && record.previous !== null && id === String(term))
      await archivePreviousWal({ start, dir, end: record.previous, signal }, this.options.warn);
    await writePreviousMarker({ ...previous, replacedAt, archived: true }, start.user);
  }
}

/** Includes its tablespaces and linked WAL. Takes one system call per file. */
async function measurePreviousData({ dir }: PreviousData): Promise<number> {
  let bytes = 0;
  for (const path of [dir, ...(await listExternalDirs(dir)).map((part) => part.path)])
    bytes += await directorySize(path, Number.POSITIVE_INFINITY);
  return bytes;
}

function unarchivedProblem(failure: string): Problem {
  return {
    code: "previous_wal_not_archived",
    text: `could not archive the last WAL of the data that quorate restore replaced: ${failure}`,
    next: "fix the archive storage; until then, only the previous data on the nodes has the last replaced transactions",
  };
}
