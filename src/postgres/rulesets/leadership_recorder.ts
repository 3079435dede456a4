import { Failure } from "../../core/failure.js";
import type { LeadershipLog } from "../../core/status/leaderships.js";
import type { TermEvidence } from "../../core/status/term_evidence.js";
import { errorMessage } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { OPTIONAL_WORK } from "../session/local_connector.js";
import { readLeadershipLog, recordEvidence } from "./leadership_table.js";

/** The history is queried at most once per interval and never concurrently, regardless of the request rate. */
const READ_INTERVAL_MS = 500;
const COPY_INTERVAL_MS = 60_000;

/** `cachedAt` is set if PostgreSQL is not running, and is the time of the last successful query. */
export type LocalHistory = LeadershipLog & { readonly cachedAt?: string };

export interface LeadershipRecorderOptions {
  readonly instance: () => Instance | null;
  /** How this node became leader of its term, or null if there is nothing to record. */
  readonly evidence: () => TermEvidence | null;
  readonly warn: (text: string, cause: unknown) => void;
  /** Monotonic. */
  readonly nowMs: () => number;
}

/** Records how this node became leader of each term, and reads the history of all terms. Informational only. */
export class LeadershipRecorder {
  private readonly options: LeadershipRecorderOptions;
  private recordedTerm: bigint | null = null;
  private failure = "";
  private readMs = Number.NEGATIVE_INFINITY;
  private reading: Promise<LocalHistory> | null = null;
  private copy: LocalHistory | null = null;
  private copyDueMs = Number.NEGATIVE_INFINITY;
  private copyFailure = "";
  private queryRunning = false;

  constructor(options: LeadershipRecorderOptions) {
    this.options = options;
  }

  /** Runs in the background. After a failure, the next call retries. */
  async record(instance: Instance): Promise<void> {
    const evidence = this.options.evidence();
    if (evidence === null || evidence.term === this.recordedTerm) return;
    try {
      await instance.withSession((session) => recordEvidence(session, evidence), OPTIONAL_WORK);
      this.recordedTerm = evidence.term;
      this.copyDueMs = Number.NEGATIVE_INFINITY;
      this.failure = "";
    } catch (error) {
      const failure = errorMessage(error);
      if (failure !== this.failure)
        this.options.warn(
          `could not record term ${evidence.term} in the leadership history (informational only; retrying): ${failure}`,
          error,
        );
      this.failure = failure;
    }
  }

  /**
   * Runs in the background on a leader. If it loses its quorum, its server stays stopped until the next election, and
   * the copy is the only available history.
   */
  async refreshCopy(): Promise<void> {
    const nowMs = this.options.nowMs();
    if (nowMs < this.copyDueMs) return;
    this.copyDueMs = nowMs + COPY_INTERVAL_MS;
    this.readMs = Number.NEGATIVE_INFINITY;
    try {
      await this.read();
      this.copyFailure = "";
    } catch (error) {
      const failure = errorMessage(error);
      if (failure !== this.copyFailure)
        this.options.warn(`could not cache the leadership history (informational only; retrying): ${failure}`, error);
      this.copyFailure = failure;
    }
  }

  /** @throws if the local server does not respond, or is not running and there is no copy. */
  read(): Promise<LocalHistory> {
    const nowMs = this.options.nowMs();
    const stale = !this.queryRunning && nowMs - this.readMs >= READ_INTERVAL_MS;
    if (this.reading === null || stale) {
      this.readMs = nowMs;
      this.reading = this.query();
    }
    return this.reading;
  }

  private async query(): Promise<LocalHistory> {
    const instance = this.options.instance();
    if (instance === null && this.copy !== null) return this.copy;
    if (instance === null)
      throw new Failure("postgres_not_running", "could not read the leadership history: PostgreSQL is not running");
    this.queryRunning = true;
    try {
      const log = await readLeadershipLog(instance.background);
      this.copy = { ...log, cachedAt: new Date().toISOString() };
      return log;
    } finally {
      this.queryRunning = false;
    }
  }
}
