/**
 * Wraps the PostgreSQL adapter on a node whose server was started by something other than the sidecar. No action
 * reaches the adapter until the core first stops replication, because the adapter would fence that server.
 */

import type { OpId, PostgresAction, PostgresReport } from "../../core/messages/postgres.js";
import type { Unadopted } from "../../core/messages/unadopted.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { explain } from "../../platform/errors.js";
import type { PostgresPort } from "../../runtime/ports.js";
import { UnadoptedLook } from "./look.js";
import type { AdoptionOptions } from "./session.js";
import { runsForeign, takeOver } from "./take_over.js";

const LOOK_EVERY_MS = 1_000;
/**
 * The poll interval during recruitment, when the primary waits for an observation that shows it ahead of the other
 * nodes.
 */
const LOOK_SOON_MS = 50;

export interface AdoptedPostgresOptions extends AdoptionOptions {
  /** The adapter that manages the server after the takeover. */
  readonly behind: PostgresPort;
  readonly report: (report: PostgresReport) => void;
  readonly warn: (text: string, cause: unknown) => void;
  readonly timed: (what: string, ms: number) => void;
  /** True if an operator has requested the adoption and this node's WAL has no ruleset yet. */
  readonly isAdopting: () => boolean;
  readonly followers: () => readonly NodeIdentity[];
  /** Runs before the adapter receives its first action. From then on, PostgreSQL must be fenced if the sidecar dies. */
  readonly takenOver: () => Promise<void>;
}

export class AdoptedPostgres implements PostgresPort {
  private readonly options: AdoptedPostgresOptions;
  private readonly look: UnadoptedLook;
  private timer: NodeJS.Timeout | null = null;
  /** True until the server has been taken over. It may still be running under its previous manager. */
  untouched: boolean;
  private stopped = false;
  private looking: Promise<void> = Promise.resolve();
  private observe: readonly [OpId, PostgresAction] | null = null;

  /** @param untouched false if there is nothing to adopt, in which case all actions are forwarded. */
  constructor(options: AdoptedPostgresOptions, untouched: boolean) {
    this.options = options;
    this.untouched = untouched;
    this.look = new UnadoptedLook(options);
  }

  /** The initial inspection, which runs before the core is created. */
  first(): Promise<Unadopted> {
    return this.look.look(this.options.isAdopting());
  }

  /**
   * Reports the current blockers to the core before it evaluates an operator's request. The last poll may be seconds
   * old.
   */
  lookForOrder(): Promise<void> {
    return this.lookAndTell(() => this.look.lookForOrder());
  }

  start(): void {
    if (this.untouched) this.lookLater();
  }

  perform(op: OpId, action: PostgresAction): void {
    const { behind, isAdopting, report } = this.options;
    if (action.kind === "revoke" && (this.untouched || isAdopting())) {
      this.takeOver().then(
        () => behind.perform(op, action),
        (error: unknown) =>
          report({ kind: "failed", op, reason: `could not take over PostgreSQL: ${explain(error)}`, data: "present" }),
      );
      return;
    }
    if (!this.untouched) return behind.perform(op, action);
    // The core sets the poll interval only once, so keep the action until the takeover.
    if (action.kind === "observe") this.observe = [op, action];
  }

  permitPromotion(op: OpId): void {
    this.options.behind.permitPromotion(op);
  }

  emergencyFence(): void {
    if (!this.untouched) this.options.behind.emergencyFence();
  }

  /** Stops polling. */
  async close(): Promise<void> {
    this.stopped = true;
    if (this.timer !== null) clearTimeout(this.timer);
    await this.look.close();
  }

  /**
   * Runs each time replication is stopped until the bootstrap completes, because the previous manager may have
   * restarted the server.
   */
  private async takeOver(): Promise<void> {
    const { options } = this;
    if (!this.untouched && !(await runsForeign(options.start))) return;
    if (!this.untouched)
      throw new Error(
        "another process restarted the server after it was stopped. Hint: disable that process, then stop " +
          "PostgreSQL.",
      );
    await this.look.close();
    await takeOver({ ...options, followers: options.followers() });
    await options.takenOver();
    this.untouched = false;
    if (this.observe !== null) options.behind.perform(...this.observe);
  }

  private lookLater(): void {
    const inMs = this.options.isAdopting() ? LOOK_SOON_MS : LOOK_EVERY_MS;
    this.timer = setTimeout(() => void this.lookNow(), inMs);
    this.timer.unref();
  }

  private async lookNow(): Promise<void> {
    await this.lookAndTell(() => this.look.look(this.options.isAdopting()));
    if (!this.stopped && this.untouched) this.lookLater();
  }

  /**
   * Serializes inspections, because they share a session and the latest result must be reported last. Never rejects.
   */
  private lookAndTell(look: () => Promise<Unadopted>): Promise<void> {
    this.looking = this.looking.then(() => this.tell(look));
    return this.looking;
  }

  private async tell(look: () => Promise<Unadopted>): Promise<void> {
    if (this.stopped || !this.untouched) return;
    try {
      const unadopted = await look();
      if (this.untouched) this.options.report({ kind: "unadopted_seen", unadopted });
    } catch (error) {
      this.options.warn(`could not inspect the unmanaged PostgreSQL server: ${explain(error)}`, error);
    }
  }
}
