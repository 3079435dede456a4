import type { LeadershipLog } from "../../core/status/leaderships.js";
import type { TermEvidence } from "../../core/status/term_evidence.js";
import { CodedError, explain } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { keepEvidence, readLeadershipLog } from "./leadership_table.js";

/** The history is queried at most once per interval and never concurrently, regardless of the request rate. */
const READ_EVERY_MS = 500;

export interface LeadershipKeeperOptions {
  readonly instance: () => Instance | null;
  /** How this node became leader of its term, or null if there is nothing to record. */
  readonly evidence: () => TermEvidence | null;
  readonly warn: (text: string, cause: unknown) => void;
  /** Monotonic. */
  readonly nowMs: () => number;
}

/** Records how this node became leader of each term, and reads the history of all terms. Informational only. */
export class LeadershipKeeper {
  private readonly options: LeadershipKeeperOptions;
  private keptTerm: bigint | null = null;
  private trouble = "";
  private readMs = Number.NEGATIVE_INFINITY;
  private reading: Promise<LeadershipLog> | null = null;
  private underWay = false;

  constructor(options: LeadershipKeeperOptions) {
    this.options = options;
  }

  /** Runs in the background. After a failure, the next call retries. */
  async keep(instance: Instance): Promise<void> {
    const evidence = this.options.evidence();
    if (evidence === null || evidence.term === this.keptTerm) return;
    try {
      // Use a separate session, or the observer's queries would run inside this transaction.
      await instance.fresh((session) => keepEvidence(session, evidence));
      this.keptTerm = evidence.term;
      this.trouble = "";
    } catch (error) {
      const trouble = explain(error);
      if (trouble !== this.trouble)
        this.options.warn(`could not record term ${evidence.term} in the leadership history: ${trouble}`, error);
      this.trouble = trouble;
    }
  }

  /** @throws if the local server is not running or does not respond. */
  read(): Promise<LeadershipLog> {
    const nowMs = this.options.nowMs();
    const stale = !this.underWay && nowMs - this.readMs >= READ_EVERY_MS;
    if (this.reading === null || stale) {
      this.readMs = nowMs;
      this.reading = this.query();
    }
    return this.reading;
  }

  private async query(): Promise<LeadershipLog> {
    const instance = this.options.instance();
    if (instance === null)
      throw new CodedError("postgres_not_running", "could not read the leadership history: PostgreSQL is not running");
    this.underWay = true;
    try {
      return await readLeadershipLog(instance.observer);
    } finally {
      this.underWay = false;
    }
  }
}
