/** Chooses how a clone is built without a base backup: design/clones.md#clones-without-a-base-backup */

import { errorMessage } from "../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { watchProgress } from "../../platform/progress.js";
import { readRequestedSource } from "../../platform/requested_source.js";
import { chooseBackup } from "../backup_repository/choose_backup.js";
import { ownRepositories } from "../backup_repository/read_each.js";
import type { Repository } from "../backup_repository/repository.js";
import { readDataMajorVersion } from "../binaries/selection.js";
import type { RepositoryContext } from "../clone/archive_replay.js";
import { type BackupSource, cloneFromBackup, recoverInPlace } from "../clone/backup_clone.js";
import type { BuildContext, BuiltClone } from "../clone/built_clone.js";
import { cloneStalled } from "../clone/clone_stalled.js";
import { inspectLeader } from "../clone/leader_wal.js";
import { cloneFromLocalCopy } from "../clone/local_copy.js";
import { readRestoredLabel } from "../data_directory/restored_backup.js";
import type { LocalPostgresOptions } from "../local_options.js";

type SourceKind = "local" | "in_place" | "backup";

/** After a clone from the archive, base backups come first for this long, in case the archive causes the fault. */
const RETRY_AFTER_MS = 3_600_000;
/** After this much silence, a base backup is preferred, unless it has failed or the repository was requested. */
const LIST_MS = 20_000;
/** Without a leader there is no other source, but an operator must learn that the repository hangs. */
const LEADERLESS_LIST_MS = 120_000;
/** The longest wait for the repository once commits wait for this node. */
const AWAITED_STALL_MS = 30_000;
/** A node that has just started needs the statuses of the other followers. */
const STATUSES_MS = 3_000;
/** A base backup of this size takes seconds, and replaying more WAL than that takes longer. */
const SMALL_BYTES = 2 ** 30;

export class CloneSources {
  private readonly endedMs = new Map<SourceKind, number>();

  constructor(
    private readonly options: LocalPostgresOptions,
    private readonly cloneDir: string,
  ) {}

  /** Returns null if a base backup is needed. */
  async build(build: BuildContext, triesBackup: boolean): Promise<BuiltClone | null> {
    const { localCopies, start, warn, isAwaited } = this.options;
    const label = triesBackup || this.isDue("in_place") ? await readRestoredLabel(start.dataDir) : null;
    if (localCopies === undefined && label === null && start.repository === undefined) return null;
    const state = await inspectLeader(build.leader).catch((error: unknown) => {
      build.leader.signal.throwIfAborted();
      warn(`could not read the leader's timeline history, so a base backup is tried: ${errorMessage(error)}`, error);
      return null;
    });
    if (state === null) return null;
    const limitMs = (ms: number) => (isAwaited?.() === "no" ? ms : Math.min(ms, AWAITED_STALL_MS));
    const context = { ...build, start, state, limitMs, warn };
    for (const copy of (await localCopies?.(state.history)) ?? []) {
      if ((await readDataMajorVersion(copy.dir)) !== start.binaries.major) continue;
      this.announce("local", copy.name, context);
      const built = await this.attempt("local", context, () => cloneFromLocalCopy(copy, state, context));
      if (built !== null) return built;
    }
    if (label !== null) {
      const origin = "the backup that was restored in place";
      this.announce("in_place", origin, context);
      const built = await this.attempt("in_place", context, () => recoverInPlace(label, origin, context));
      if (built !== null) return built;
    }
    for (const repository of triesBackup || this.isDue("backup") ? ownRepositories(start) : []) {
      const built = await this.attempt("backup", context, () => this.fromRepository(repository, context, triesBackup));
      if (built !== null) return built;
    }
    return null;
  }

  /** Restores a backup, and appends the WAL of a witness. `backup.replicas` does not apply, since there is no choice. */
  async buildWithoutLeader(build: BuildContext): Promise<BuiltClone> {
    const { start, warn } = this.options;
    const context = { ...build, start, warn, state: await inspectLeader(build.leader), limitMs: (ms: number) => ms };
    const failures: string[] = [];
    for (const repository of ownRepositories(start)) {
      try {
        const source = await findBackup(repository, context, () => LEADERLESS_LIST_MS);
        if (source !== null) return await this.restore(source, context);
        failures.push("the repository has no intact backup in the witness's timeline history");
      } catch (error) {
        build.leader.signal.throwIfAborted();
        failures.push(errorMessage(error));
      }
    }
    throw new Error(`could not restore a backup up to the WAL of the witness: ${failures.join("; ")}`);
  }

  private async fromRepository(
    repository: Repository,
    context: RepositoryContext,
    isLastResort: boolean,
  ): Promise<BuiltClone | null> {
    const { start, isAwaited } = this.options;
    const { leader, state } = context;
    const requested = await readRequestedSource(start.dataDir);
    if (requested === "leader") return this.skip("requested", "quorate reinit requested the leader");
    if (requested === null && !repository.config.replicas) return null;
    await pollUntil(deadlineAfter(STATUSES_MS), 100, () => leader.signal.aborted || isAwaited?.() !== "perhaps");
    if (!isLastResort && isAwaited?.() !== "no")
      return this.skip("node_needed", "commits may be waiting for this node, and must not depend on the repository");
    const limitMs = () => context.limitMs(requested === null && !isLastResort ? LIST_MS : Number.POSITIVE_INFINITY);
    const source = await findBackup(repository, context, limitMs);
    if (source === null)
      return this.skip("no_backup", "the repository has no intact backup in the leader's timeline history");
    const { backup } = source;
    const isSlower = backup.databaseBytes < SMALL_BYTES && state.flushed.lsn - backup.start.lsn > SMALL_BYTES;
    if (requested === null && !isLastResort && isSlower)
      return this.skip("small_data", `the data is smaller than the WAL written since backup ${backup.label}`);
    return this.restore(source, context);
  }

  private restore(source: BackupSource, context: RepositoryContext): Promise<BuiltClone> {
    this.announce("backup", source.origin, context);
    return cloneFromBackup(source, this.cloneDir, context);
  }

  private isDue(source: SourceKind): boolean {
    return performance.now() - (this.endedMs.get(source) ?? Number.NEGATIVE_INFINITY) > RETRY_AFTER_MS;
  }

  private skip(code: string, reason: string): null {
    const text = `not building the clone from a backup: ${reason}`;
    this.options.logEvent?.({ level: "info", mark: "clone_source_skipped", text, data: { code } });
    return null;
  }

  private announce(source: SourceKind, origin: string, { onProgress }: BuildContext): void {
    const text = `building the clone from ${origin}`;
    this.options.logEvent?.({ level: "info", mark: "clone_source", text, data: { source } });
    onProgress({ origin, phase: "copying", bytes: 0, totalBytes: null });
  }

  /** Returns null after a failure, so that the next source is tried. */
  private async attempt(
    source: SourceKind,
    { leader }: BuildContext,
    build: () => Promise<BuiltClone | null>,
  ): Promise<BuiltClone | null> {
    try {
      const built = await build();
      // If its swap is cancelled, data that was restored in place must not be replaced by a new clone.
      if (built?.kind === "clone") this.endedMs.set(source, performance.now());
      return built;
    } catch (error) {
      leader.signal.throwIfAborted();
      this.endedMs.set(source, performance.now());
      const reason = errorMessage(error);
      const text = `could not build the clone without a base backup, trying the next source: ${reason}`;
      this.options.logEvent?.({ level: "warn", mark: "clone_source_failed", text, data: { source, reason } });
      return null;
    }
  }
}

async function findBackup(
  repository: Repository,
  { start, leader, state }: RepositoryContext,
  limitMs: () => number,
): Promise<BackupSource | null> {
  const startedMs = performance.now();
  const guard = { stalled: cloneStalled("listing the backups"), signal: leader.signal, limitMs };
  const contents = await watchProgress(guard, (signal) => repository.list(signal));
  const isOwn =
    contents?.systemIdentifier === String(state.systemIdentifier) && contents.major === start.binaries.major;
  const backup = isOwn ? chooseBackup(contents.backups, state.history, { kind: "latest" }) : null;
  return backup && { repository, backup, origin: `backup ${backup.label}`, listMs: performance.now() - startedMs };
}
