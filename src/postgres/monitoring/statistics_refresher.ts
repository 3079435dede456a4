/** Schedules the ANALYZE of all databases on a new primary: design/promotion.md#analyze-after-a-promotion */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Term } from "../../core/wal/position.js";
import { errorMessage } from "../../platform/errors.js";
import { historyFileName } from "../data_directory/history_file.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import { DATABASES, type DatabaseRow } from "../sql/databases.js";
import { DatabaseAnalyzer, TABLE_SIZES } from "./database_analyzer.js";

/** Clients reconnect and standbys rejoin first. The pause doubles after each pass that leaves work. */
const FIRST_PAUSE_MS = 10_000;
const PAUSE_MAX_MS = 600_000;

interface Options extends Pick<LocalPostgresOptions, "warn" | "logEvent"> {
  /** False during a switchover, whose target must receive all WAL. */
  readonly isServing: (instance: Instance) => boolean;
}

interface Job {
  readonly instance: Instance;
  /** By database OID. */
  readonly databases: Map<string, DatabaseAnalyzer>;
  pauseMs: number;
  /** Infinity during a pass and after the last one. */
  dueMs: number;
}

export class StatisticsRefresher {
  private job: Job | null = null;

  constructor(private readonly options: Options) {}

  /** Called periodically on an established leader. Starts a pass in the background if one is due. */
  check(instance: Instance, term: Term): void {
    if (this.job?.instance !== instance)
      this.job = { instance, databases: new Map(), pauseMs: FIRST_PAUSE_MS, dueMs: performance.now() + FIRST_PAUSE_MS };
    if (performance.now() >= this.job.dueMs) void this.run(this.job, term);
  }

  private async run(job: Job, term: Term): Promise<void> {
    job.dueMs = Number.POSITIVE_INFINITY;
    if (await this.pass(job, term).catch((error: unknown) => this.failed(job, "the databases", error))) {
      const databases = [...job.databases.values()];
      const tables = databases.reduce((sum, { analyzed }) => sum + analyzed, 0);
      const failed = databases.reduce((sum, database) => sum + database.failed, 0);
      const text = `ANALYZE after the promotion has finished; tables analyzed: ${tables}, failed: ${failed}`;
      this.options.logEvent?.({
        level: "info",
        mark: "analyze_completed",
        text,
        data: { term: Number(term), tables, failed },
      });
      return;
    }
    job.pauseMs = Math.min(job.pauseMs * 2, PAUSE_MAX_MS);
    job.dueMs = performance.now() + job.pauseMs;
  }

  /** @returns whether nothing is left to do. */
  private async pass(job: Job, term: Term): Promise<boolean> {
    const { instance, databases } = job;
    // The promotion wrote this file, so a restarted sidecar resumes without any state of its own.
    const { mtime: promotedAt } = await stat(join(instance.start.dataDir, "pg_wal", historyFileName(term)));
    const mayRun = () => this.options.isServing(instance);
    const listed = (await instance.background.query<DatabaseRow>(DATABASES)).map(({ oid, name }) => {
      const database =
        databases.get(oid) ?? new DatabaseAnalyzer({ instance, oid, promotedAt, mayRun, warn: this.options.warn });
      databases.set(oid, database);
      return { database, name };
    });
    // Small tables bloat fastest, and must not wait for the large ones of another database.
    for (const size of TABLE_SIZES)
      for (const { database, name } of listed) {
        if (!mayRun()) return false;
        await database
          .run(name, size)
          .catch((error: unknown) => this.failed(job, `database ${JSON.stringify(name)}`, error));
      }
    return listed.every(({ database }) => database.isComplete);
  }

  private failed({ instance }: Job, subject: string, error: unknown): false {
    if (this.options.isServing(instance))
      this.options.warn(`could not analyze ${subject} after the promotion: ${errorMessage(error)}; retrying`, error);
    return false;
  }
}
