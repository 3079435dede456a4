import type { OpId, PostgresReport } from "../../core/messages/postgres.js";
import { errorMessage } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { readControlData } from "../data_directory/control_data.js";
import { hasData } from "../data_directory/data_dir.js";
import type { Source } from "../session/sources.js";
import { baseBackup, CloneFailed, discardClone } from "./base_backup.js";
import { ProgressTracker } from "./progress_tracker.js";

export interface CloneJobOptions {
  readonly dir: string;
  readonly user: OsUser;
  readonly op: OpId;
  readonly report: (report: PostgresReport) => void;
  readonly dataDir: string;
  /** The major version of this node's binaries. Valid once the source is known. */
  readonly major: () => number;
  readonly limits: CloneLimits;
  /** Called when the source reports corrupt pages. */
  readonly onCorruptSource: (text: string) => void;
  readonly warn: (message: string, cause: unknown) => void;
}

/** Limits on the load that clones put on their source. */
export interface CloneLimits {
  /** Null for no limit. */
  readonly maxRateKbPerS: number | null;
  /** The maximum number of concurrent clones from one source. */
  readonly atOnce: number;
}

export const UNLIMITED: CloneLimits = { maxRateKbPerS: null, atOnce: 2 };

/** Runs one clone into a directory next to the data directory, and reports its progress and outcome to the core. */
export class CloneJob {
  private readonly options: CloneJobOptions;
  private readonly abort = new AbortController();
  private running: Promise<void> | null = null;
  private readonly progressTracker = new ProgressTracker();

  constructor(options: CloneJobOptions) {
    this.options = options;
  }

  /**
   * @param source called once at the start. If it throws, for example because the source is still unknown, the clone
   * fails with that error.
   */
  run(source: () => Promise<Source>): Promise<void> {
    this.running = this.clone(source);
    return this.running;
  }

  /** Aborts a clone in progress. A complete clone is kept. */
  async stop(): Promise<void> {
    this.abort.abort();
    await this.running;
  }

  /** Aborts the clone and removes its files. */
  async cancel(): Promise<void> {
    await this.stop();
    await discardClone(this.options.dir);
  }

  private async clone(source: () => Promise<Source>): Promise<void> {
    const { dir, op, user, report, limits, dataDir } = this.options;
    try {
      const { address, credentials, replicationUser, name } = await source();
      await discardClone(dir);
      const ends = await baseBackup({
        source: { ...address, user: replicationUser, password: credentials.replicationPassword },
        dir,
        user,
        major: this.options.major(),
        replaces: dataDir,
        applicationName: name,
        atOnce: limits.atOnce,
        ...(limits.maxRateKbPerS === null ? {} : { maxRateKbPerS: limits.maxRateKbPerS }),
        signal: this.abort.signal,
        warn: this.options.warn,
        onProgress: ({ receivedBytes, totalBytes, phase }) => {
          const nowMs = performance.now();
          const update = this.progressTracker.update({ phase, bytes: receivedBytes, totalBytes, nowMs });
          if (update !== null) report({ kind: "clone_progress", op, ...update });
        },
      });
      const { systemIdentifier } = await readControlData(dir);
      // A lower bound: the clone replays at least to the end of the backup.
      report({
        kind: "cloned",
        op,
        position: { timeline: ends.endTimeline, lsn: ends.endLsn },
        systemIdentifier: String(systemIdentifier),
      });
    } catch (error) {
      if (this.abort.signal.aborted) return;
      if (error instanceof CloneFailed && error.sourceIsCorrupt) this.options.onCorruptSource(error.message);
      const present = await hasData(dataDir);
      report({
        kind: "failed",
        op,
        reason: errorMessage(error),
        data: present ? "present" : "absent",
        ...(error instanceof CloneFailed && error.sourceIsCorrupt ? { sourceIsCorrupt: true } : {}),
      });
    }
  }
}
