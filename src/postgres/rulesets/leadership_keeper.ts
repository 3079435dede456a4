import type { LeadershipLog } from "../../core/status/leaderships.js";
import type { TermEvidence } from "../../core/status/term_evidence.js";
import { CodedError, explain } from "../../platform/errors.js";
import type { Instance } from "../server/instance.js";
import { keepEvidence, readLeadershipLog } from "./leadership_table.js";

/** The log is read at most once in this time, and by one query at a time, however many requests come. */
const READ_EVERY_MS = 500;

export interface LeadershipKeeperOptions {
  readonly instance: () => Instance | null;
  /** How this node came to lead its term; null: nothing to write down. */
  readonly evidence: () => TermEvidence | null;
  readonly warn: (text: string, cause: unknown) => void;
  /** Monotonic. */
  readonly nowMs: () => number;
}

/** Writes down how this node came to lead each of its terms, and reads the history of all terms. For people only. */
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

  /** Runs in the background. After a failure the next call tries again. */
  async keep(instance: Instance): Promise<void> {
    const evidence = this.options.evidence();
    if (evidence === null || evidence.term === this.keptTerm) return;
    try {
      // Not on the observer's session: other queries would run inside this transaction.
      await instance.fresh((session) => keepEvidence(session, evidence));
      this.keptTerm = evidence.term;
      this.trouble = "";
    } catch (error) {
      const trouble = explain(error);
      if (trouble !== this.trouble)
        this.options.warn(`the history of leaders has no details of term ${evidence.term} yet: ${trouble}`, error);
      this.trouble = trouble;
    }
  }

  /** @throws when Postgres does not run here, or does not answer. */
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
      throw new CodedError("postgres_not_running", "its Postgres, which holds the history, does not run");
    this.underWay = true;
    try {
      return await readLeadershipLog(instance.observer);
    } finally {
      this.underWay = false;
    }
  }
}
