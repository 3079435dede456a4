/**
 * Stands before the Postgres adapter of a node whose Postgres another program started. Until the core asks for its first
 * standstill, nothing reaches that Postgres: the adapter would fence it.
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
/** While the other nodes are recruited, the primary waits for a look that shows it ahead of them. */
const LOOK_SOON_MS = 50;

export interface AdoptedPostgresOptions extends AdoptionOptions {
  /** The adapter that looks after it once it is taken over. */
  readonly behind: PostgresPort;
  readonly report: (report: PostgresReport) => void;
  readonly warn: (text: string, cause: unknown) => void;
  readonly timed: (what: string, ms: number) => void;
  /** An operator's word is known, and the log of this node has no ruleset yet. */
  readonly isAdopting: () => boolean;
  readonly followers: () => readonly NodeIdentity[];
  /** Runs before the adapter gets its first action: from then on a dead sidecar must not leave Postgres to itself. */
  readonly takenOver: () => Promise<void>;
}

export class AdoptedPostgres implements PostgresPort {
  private readonly options: AdoptedPostgresOptions;
  private readonly look: UnadoptedLook;
  private timer: NodeJS.Timeout | null = null;
  /** Whether another program's Postgres may run, or was never taken over. */
  untouched: boolean;
  private stopped = false;
  private looking: Promise<void> = Promise.resolve();
  private observe: readonly [OpId, PostgresAction] | null = null;

  /** @param untouched false: there is nothing to adopt, and all actions are passed on. */
  constructor(options: AdoptedPostgresOptions, untouched: boolean) {
    this.options = options;
    this.untouched = untouched;
    this.look = new UnadoptedLook(options);
  }

  /** The first look, before the core exists. */
  first(): Promise<Unadopted> {
    return this.look.look(this.options.isAdopting());
  }

  /** Before an operator's order is judged: tells the core what stands in the way now, and not some seconds ago. */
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
          report({ kind: "failed", op, reason: `taking its Postgres over: ${explain(error)}`, data: "present" }),
      );
      return;
    }
    if (!this.untouched) return behind.perform(op, action);
    // The core says only once how often to look.
    if (action.kind === "observe") this.observe = [op, action];
  }

  permitPromotion(op: OpId): void {
    this.options.behind.permitPromotion(op);
  }

  emergencyFence(): void {
    if (!this.untouched) this.options.behind.emergencyFence();
  }

  /** Ends the looks. */
  async close(): Promise<void> {
    this.stopped = true;
    if (this.timer !== null) clearTimeout(this.timer);
    await this.look.close();
  }

  /** Runs before each standstill until the cluster is founded: the old manager may have started it again. */
  private async takeOver(): Promise<void> {
    const { options } = this;
    if (!this.untouched && !(await runsForeign(options.start))) return;
    if (!this.untouched)
      throw new Error("another program has started it again after it was stopped; end that program, and stop Postgres");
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

  /** One look after the other: they share a session, and the latest is the one that counts. Never rejects. */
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
      this.options.warn(`the Postgres that is not adopted could not be looked at: ${explain(error)}`, error);
    }
  }
}
