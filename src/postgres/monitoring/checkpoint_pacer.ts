/**
 * Shortens checkpoints that PostgreSQL would spread over minutes: the first after a promotion, and those before a planned
 * change. An immediate checkpoint cannot be slowed down again, and would block commits on a slow disk, so
 * `checkpoint_completion_target` is lowered in steps instead: design/promotion.md#paced-checkpoints
 */
import { join } from "node:path";
import type { Term } from "../../core/wal/position.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { readIfExists } from "../../platform/exists.js";
import { type Deadline, withTimeout } from "../../platform/polling.js";
import { signal } from "../../platform/process/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import { checkpointPacePath } from "../server/settings_file.js";
import { oneRow } from "../session/runner.js";
import { syncProbeFile } from "./flush_probe.js";
import type { Serializer } from "./server_access.js";

const STEP_MS = 500;
/** A sync that takes longer shows that the checkpoint delays commits. */
const SLOW_SYNC_MS = 250;
/** A single slow sync may have another cause. After this many, the rate only falls. */
const SLOW_SYNCS_MAX = 3;
/** Even with the longest usual `checkpoint_timeout`, an hour, this leaves less than a second. */
const TARGET_MIN = 0.0002;
/** The first step writes at most this many bytes per second. */
const FIRST_RATE = 8 * 2 ** 20;
/** Less WAL is replayed about as fast as PostgreSQL starts. */
const SHORT_REPLAY_BYTES = 32 * 2 ** 20;
const SQLSTATE_TIMEOUT = "57014";

export type CheckpointFacts = {
  /** `checkpoint_completion_target`. */
  readonly configured: number;
  readonly timeout_s: number;
  readonly buffer_bytes: number;
  /** The WAL since the start of the last complete checkpoint. */
  readonly replay_bytes: number;
};

const CHECKPOINT_FACTS = `
  select current_setting('checkpoint_completion_target')::float8 as configured,
         extract(epoch from current_setting('checkpoint_timeout')::interval)::float8 as timeout_s,
         pg_size_bytes(current_setting('shared_buffers'))::float8 as buffer_bytes,
         (pg_current_wal_lsn() - redo_lsn)::float8 as replay_bytes
    from pg_control_checkpoint()`;

/**
 * Before PostgreSQL 19, only a backup requests a spread checkpoint. The end of the session aborts it, with a warning in
 * the log. `pg_backup_stop` would archive a history file, which cleanup scripts take for that of a real backup.
 */
const SPREAD_CHECKPOINT = "select pg_backup_start('quorate checkpoint', false)";

export interface Pace {
  /** `checkpoint_completion_target`. */
  readonly target: number;
  readonly slowSyncs: number;
}

/** Each dirty page has its image in the WAL since the last checkpoint, so that WAL limits the amount to write. */
export function firstPace({ configured, timeout_s, buffer_bytes, replay_bytes }: CheckpointFacts): Pace {
  return { target: Math.min(configured, Math.min(buffer_bytes, replay_bytes) / FIRST_RATE / timeout_s), slowSyncs: 0 };
}

/** Doubles the rate of writes while the disk keeps up, and otherwise quarters it. */
export function nextPace({ target, slowSyncs }: Pace, isSlow: boolean, configured: number): Pace {
  if (isSlow) return { target: Math.min(configured, 4 * target), slowSyncs: slowSyncs + 1 };
  return { target: slowSyncs >= SLOW_SYNCS_MAX || target < TARGET_MIN ? target : target / 2, slowSyncs };
}

interface Options extends Pick<LocalPostgresOptions, "start" | "warn"> {
  /** The term in which this server accepts clients as the primary, or null. */
  readonly servedTerm: (instance: Instance) => Term | null;
  readonly serialized: Serializer;
  readonly shutdownSignal: AbortSignal;
}

export class CheckpointPacer {
  /** The running acceleration. All checkpoints that are awaited at the same time share it. */
  private pacing: Promise<void> | null = null;
  private requested = 0;
  private endStep: () => void = () => undefined;
  /** The last term whose first checkpoint is known to be complete. */
  private checkpointedTerm: Term | null = null;
  /** The content of the file. Null until it has been read, because the previous sidecar may have left a value. */
  private applied: string | null = null;

  constructor(private readonly options: Options) {}

  /** Called periodically in either role. Returns at once. */
  check(instance: Instance): void {
    this.pacing ??= this.pace(instance)
      .catch((error: unknown) => this.options.warn(`could not shorten a checkpoint: ${errorMessage(error)}`, error))
      .finally(() => {
        this.pacing = null;
      });
  }

  /**
   * Leaves the primary little WAL to replay at its next start, if the time suffices. Replay begins where a checkpoint
   * began, so another one follows as long as that halves the amount.
   */
  async shortenReplay(instance: Instance, deadline: Deadline): Promise<void> {
    for (let before = Number.POSITIVE_INFINITY; !deadline.hasPassed();) {
      const { replay_bytes } = await oneRow<CheckpointFacts>(instance.background, CHECKPOINT_FACTS);
      if (replay_bytes <= SHORT_REPLAY_BYTES || replay_bytes > before / 2) return;
      before = replay_bytes;
      await this.request(instance, deadline);
    }
  }

  private async request(instance: Instance, deadline: Deadline): Promise<void> {
    this.requested++;
    // An acceleration that is just ending does not notice this request.
    void Promise.resolve(this.pacing).then(() => this.check(instance));
    try {
      const statementTimeoutMs = Math.max(1, Math.ceil(deadline.remainingMs()));
      await instance.withSession((session) => session.query(SPREAD_CHECKPOINT), { statementTimeoutMs });
    } catch (error) {
      if (!hasCode(error, SQLSTATE_TIMEOUT)) throw error;
    } finally {
      // The reload that ends the acceleration must not fall into the pause.
      if (--this.requested === 0) this.endStep();
      if (this.requested === 0 && !deadline.hasPassed()) await this.pacing;
    }
  }

  private async isAwaited(instance: Instance): Promise<boolean> {
    const { start, servedTerm, shutdownSignal } = this.options;
    const term = servedTerm(instance);
    if (term === null || shutdownSignal.aborted) return false;
    if (this.requested > 0) return true;
    if (term !== this.checkpointedTerm && (await readControlData(start.dataDir)).checkpointTimeline !== term)
      return true;
    this.checkpointedTerm = term;
    return false;
  }

  private async pace(instance: Instance): Promise<void> {
    await this.apply(instance, "");
    if (!(await this.isAwaited(instance))) return;
    const facts = await oneRow<CheckpointFacts>(instance.background, CHECKPOINT_FACTS);
    let [pace, sync] = [firstPace(facts), Promise.resolve(false)];
    for (;;) {
      await this.apply(instance, `checkpoint_completion_target = ${pace.target.toFixed(6)}\n`);
      await sync;
      await new Promise<void>((resolve) => {
        this.endStep = resolve;
        setTimeout(resolve, STEP_MS).unref();
      });
      if (!(await this.isAwaited(instance))) return this.apply(instance, "");
      sync = syncProbeFile(join(this.options.start.dataDir, "pg_wal")).then(() => false);
      pace = nextPace(pace, await withTimeout(sync, SLOW_SYNC_MS, () => true), facts.configured);
    }
  }

  /** The file is emptied instead of removed, because PostgreSQL logs a missing one at each reload. */
  private async apply(instance: Instance, content: string): Promise<void> {
    const { stateDir, user } = this.options.start;
    const path = checkpointPacePath(stateDir);
    const before = this.applied ?? (await readIfExists(path));
    if (content !== before) await writeFileDurably({ path, content, user, sync: "none" });
    if (content !== (before ?? ""))
      await this.options.serialized(async () => void signal(instance.running.process, "SIGHUP"));
    this.applied = content;
  }
}
