/**
 * Wraps the PostgreSQL adapter on a node whose server was started by something other than the sidecar. No action
 * reaches the adapter until the core first stops replication, because the adapter would fence that server.
 */

import { Failure } from "../../../core/failure.js";
import type { OpId, PostgresAction, PostgresReport } from "../../../core/messages/postgres.js";
import type { UnmanagedPostgres } from "../../../core/messages/unmanaged.js";
import type { PostgresPort } from "../../../core/ports.js";
import type { NodeIdentity } from "../../../core/ruleset/members.js";
import { errorMessage } from "../../../platform/errors.js";
import { Mutex } from "../../../platform/mutex.js";
import { Periodic } from "../../../platform/periodic.js";
import { UnmanagedInspector } from "./inspector.js";
import type { AdoptionOptions } from "./session.js";
import { isUnmanagedServerRunning, takeOver } from "./take_over.js";

const POLL_INTERVAL_MS = 1_000;
/**
 * The poll interval during recruitment, when the primary waits for an observation that shows it ahead of the other
 * nodes.
 */
const ADOPTING_POLL_INTERVAL_MS = 50;

export interface AdoptedPostgresOptions extends AdoptionOptions {
  /** The adapter that manages the server after the takeover. */
  readonly adapter: PostgresPort;
  readonly report: (report: PostgresReport) => void;
  readonly warn: (text: string, cause: unknown) => void;
  readonly timed: (what: string, ms: number) => void;
  /** True if an operator has requested the adoption and this node's WAL has no ruleset yet. */
  readonly isAdopting: () => boolean;
  readonly followers: () => readonly NodeIdentity[];
  /** Runs before the adapter receives its first action. From then on, PostgreSQL must be fenced if the sidecar dies. */
  readonly onTakenOver: () => Promise<void>;
}

export class AdoptedPostgres implements PostgresPort {
  private readonly options: AdoptedPostgresOptions;
  private readonly inspector: UnmanagedInspector;
  private readonly polling = new Periodic(() => this.poll(), { pauseMs: () => this.pauseMs() });
  /** True until the server has been taken over. It may still be running under its previous manager. */
  isUnmanaged: boolean;
  private stopped = false;
  private readonly inspections = new Mutex();
  private observe: readonly [OpId, PostgresAction] | null = null;

  /** @param isUnmanaged false if there is nothing to adopt, in which case all actions are forwarded. */
  constructor(options: AdoptedPostgresOptions, isUnmanaged: boolean) {
    this.options = options;
    this.isUnmanaged = isUnmanaged;
    this.inspector = new UnmanagedInspector(options);
  }

  /** The initial inspection, which runs before the core is created. */
  inspectInitial(): Promise<UnmanagedPostgres> {
    return this.inspector.inspect(this.options.isAdopting());
  }

  /**
   * Reports the current blockers to the core before it evaluates an operator's request. The last poll may be seconds
   * old.
   */
  inspectForRequest(): Promise<void> {
    return this.enqueueInspection(() => this.inspector.inspectForRequest());
  }

  start(): void {
    this.polling.start();
  }

  perform(op: OpId, action: PostgresAction): void {
    const { adapter, isAdopting, report } = this.options;
    if (action.kind === "revoke" && (this.isUnmanaged || isAdopting())) {
      this.takeOver().then(
        () => adapter.perform(op, action),
        (error: unknown) =>
          report({
            kind: "failed",
            op,
            reason: `could not take over PostgreSQL for adoption: ${errorMessage(error)}`,
            data: "present",
          }),
      );
      return;
    }
    if (!this.isUnmanaged) return adapter.perform(op, action);
    // The core sets the poll interval only once, so keep the action until the takeover.
    if (action.kind === "observe") this.observe = [op, action];
  }

  permitPromotion(op: OpId): void {
    this.options.adapter.permitPromotion(op);
  }

  emergencyFence(): void {
    if (!this.isUnmanaged) this.options.adapter.emergencyFence();
  }

  /** Stops polling. */
  async close(): Promise<void> {
    this.stopped = true;
    void this.polling.stop();
    await this.inspector.close();
  }

  /**
   * Runs each time replication is stopped until the bootstrap completes, because the previous manager may have
   * restarted the server.
   */
  private async takeOver(): Promise<void> {
    const { options } = this;
    if (!this.isUnmanaged && !(await isUnmanagedServerRunning(options.start))) return;
    if (!this.isUnmanaged)
      throw new Failure("ADOPTED_POSTGRES_FAILED", "another process restarted the server after it was stopped", {
        hint: "disable that process, then stop PostgreSQL",
      });
    await this.inspector.close();
    await takeOver({ ...options, followers: options.followers() });
    await options.onTakenOver();
    this.isUnmanaged = false;
    if (this.observe !== null) options.adapter.perform(...this.observe);
  }

  private pauseMs(): number | null {
    if (!this.isUnmanaged) return null;
    return this.options.isAdopting() ? ADOPTING_POLL_INTERVAL_MS : POLL_INTERVAL_MS;
  }

  private async poll(): Promise<void> {
    await this.enqueueInspection(() => this.inspector.inspect(this.options.isAdopting()));
  }

  /**
   * Serializes inspections, because they share a session and the latest result must be reported last. Never rejects.
   */
  private enqueueInspection(inspect: () => Promise<UnmanagedPostgres>): Promise<void> {
    return this.inspections.run(() => this.inspectAndReport(inspect));
  }

  private async inspectAndReport(inspect: () => Promise<UnmanagedPostgres>): Promise<void> {
    if (this.stopped || !this.isUnmanaged) return;
    try {
      const unmanaged = await inspect();
      if (this.isUnmanaged) this.options.report({ kind: "unmanaged_observed", unmanaged });
    } catch (error) {
      this.options.warn(`could not inspect the unmanaged PostgreSQL server: ${errorMessage(error)}`, error);
    }
  }
}
