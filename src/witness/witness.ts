/**
 * Implements the PostgreSQL port for a witness, which stores recent WAL and has no server. Like
 * `postgres/local_postgres.ts`, it performs the core's actions one at a time. It rejects those that require a database.
 */
import { existsSync } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { OpId, PostgresAction, PostgresReport } from "../core/messages/postgres.js";
import type { BootData } from "../core/messages/postgres_facts.js";
import type { RulesetRecord } from "../core/ruleset/ruleset.js";
import { syncDirectory } from "../platform/durable_files.js";
import { explain } from "../platform/errors.js";
import { OneAtATime } from "../platform/one_at_a_time.js";
import type { PostgresPort } from "../runtime/ports.js";
import { newLog } from "./new_log.js";
import type { WitnessOptions } from "./options.js";
import { Receiver } from "./receiver.js";
import { Retention } from "./retention.js";
import { recordsOf } from "./rules_heard.js";
import { WalLog } from "./wal_log.js";
import { Walsender } from "./walsender.js";

const NO_DATABASE = "a witness has no PostgreSQL server";

interface Beginning {
  readonly cancel: AbortController;
  readonly log: Promise<WalLog>;
}

type ActionOf<Kind extends PostgresAction["kind"]> = Extract<PostgresAction, { readonly kind: Kind }>;

export class Witness implements PostgresPort {
  private log: WalLog | null = null;
  private receiver: Receiver | null = null;
  /** The WAL clone in progress, next to the current WAL. */
  private beginning: Beginning | null = null;
  /** Settles when all cancelled clones have been removed. */
  private ending: Promise<unknown> = Promise.resolve();
  private readonly queue = new OneAtATime<() => Promise<void>>((run) => run());
  private readonly walsender: Walsender;
  private readonly retention: Retention;
  private readonly places: { readonly now: string; readonly next: string; readonly old: string };
  private looking: NodeJS.Timeout | null = null;
  private isBusy = false;
  /** The last ruleset text that was logged as unreadable. */
  private unread = "";

  constructor(private readonly options: WitnessOptions) {
    const { dir, listen, replicationUser, password, warn } = options;
    this.places = { now: dir, next: `${dir}.new`, old: `${dir}.old` };
    const log = () => (this.receiver === null && !this.isBusy ? this.log : null);
    this.walsender = new Walsender({ ...listen, user: replicationUser, password, log, warn });
    this.retention = new Retention(options);
  }

  /** Runs before the first step. */
  async inspect(): Promise<BootData> {
    const { now, next, old } = this.places;
    // Complete a swap that was interrupted by a crash.
    if (!existsSync(now) && existsSync(old) && existsSync(next)) await this.putInPlace();
    this.log = await WalLog.open(now, this.options.user);
    await this.removeNext();
    await this.walsender.start();
    return { present: this.log !== null, previousDataKept: existsSync(old) };
  }

  perform(op: OpId, action: PostgresAction): void {
    const operate = (run: () => Promise<PostgresReport>) => this.queue.push(() => this.carryOut(op, action.kind, run));
    switch (action.kind) {
      case "revoke":
        return operate(async () => ({ kind: "revoked", op, ...(await this.standStill()) }));
      case "follow":
        return operate(() => this.follow(op, action));
      case "fence":
      case "stop":
        return operate(async () => {
          await this.stopReceiving();
          return { kind: action.kind === "stop" ? "stopped" : "fenced", op };
        });
      case "clone":
        return void this.clone(op, action);
      case "cancel_clone":
        return this.cancelClone();
      case "swap":
        return operate(() => this.swap(op));
      case "discard_old":
        return this.queue.push(() =>
          rm(this.places.old, { recursive: true, force: true }).catch((error: unknown) =>
            this.options.warn("could not remove the old WAL directory of the witness", error),
          ),
        );
      case "observe":
        return this.observe(action.everyMs, action.as !== "idle");
      case "emergency_fence":
        return this.emergencyFence();
      // These require a leader or a running server, so the core never sends them to a witness.
      case "catch_up":
      case "promote":
      case "write_record":
      case "set_names":
      case "set_followers":
      case "set_door":
      case "drain":
      case "rewind":
        return operate(() => Promise.reject(new Error(NO_DATABASE)));
      case "cancel_catch_up":
      case "write_wal_heartbeat":
      case "checkpoint":
      case "adopt":
        return;
      default:
        action satisfies never;
    }
  }

  permitPromotion(): void {}

  /** A witness has no process that could serve clients, so this only stops replication. */
  emergencyFence(): void {
    void this.receiver?.end();
    setImmediate(() => this.options.report({ kind: "gone" }));
  }

  async close(): Promise<void> {
    if (this.looking !== null) clearInterval(this.looking);
    this.cancelClone();
    this.queue.clear();
    await this.queue.idle;
    await this.stopReceiving();
    await this.ending;
    await this.walsender.close();
    await this.log?.close();
  }

  private async carryOut(op: OpId, what: string, run: () => Promise<PostgresReport>): Promise<void> {
    this.isBusy = true;
    try {
      this.options.report(await run());
    } catch (error) {
      const data = this.log === null ? "absent" : "present";
      this.options.report({ kind: "failed", op, reason: `${what}: ${explain(error)}`, data });
    } finally {
      this.isBusy = false;
    }
  }

  private present(): WalLog {
    if (this.log === null) throw new Error("this witness has no WAL yet");
    return this.log;
  }

  private async stopReceiving(): Promise<void> {
    const { receiver } = this;
    this.receiver = null;
    await receiver?.end();
    this.walsender.end();
  }

  private async standStill() {
    await this.stopReceiving();
    const log = this.present();
    const position = await log.resume();
    return {
      position,
      rulesets: recordsOf(log.rulesKept),
      systemIdentifier: log.systemIdentifier,
      door: "shut" as const,
      walFrom: log.from,
      rejoinOptions: { bytes: null, noRewind: NO_DATABASE },
    };
  }

  private async follow(op: OpId, { leader, term }: ActionOf<"follow">): Promise<PostgresReport> {
    await this.stopReceiving();
    this.receiver = new Receiver(this.options, this.present(), leader, term);
    return { kind: "following", op };
  }

  private async clone(op: OpId, { leader, term }: ActionOf<"clone">): Promise<void> {
    this.cancelClone();
    const cancel = new AbortController();
    const { report } = this.options;
    let told = -1;
    const progress = (percent: number) => {
      if (percent !== told) report({ kind: "clone_progress", op, percent });
      told = percent;
    };
    const log = this.ending.then(() =>
      newLog({ witness: this.options, dir: this.places.next, leader, term, signal: cancel.signal, progress }),
    );
    const beginning = { cancel, log };
    this.beginning = beginning;
    try {
      const { position, systemIdentifier } = await log;
      if (this.beginning !== beginning || position === null) return;
      report({ kind: "cloned", op, position, systemIdentifier });
    } catch (error) {
      if (this.beginning !== beginning) return;
      this.cancelClone();
      const data = this.log === null ? "absent" : "present";
      report({ kind: "failed", op, reason: `could not clone WAL from the leader: ${explain(error)}`, data });
    }
  }

  private cancelClone(): void {
    const { beginning } = this;
    this.beginning = null;
    if (beginning === null) return;
    beginning.cancel.abort();
    const gone = beginning.log.then(
      (log) => log.close(),
      () => undefined,
    );
    this.ending = Promise.allSettled([this.ending, gone])
      // A swap in progress may still be using the clone.
      .then(() => this.queue.idle)
      .then(() => this.removeNext())
      .catch((error: unknown) => this.options.warn("could not remove the cancelled WAL clone of the witness", error));
  }

  /** Removes an unused clone to free its disk space. During a swap the clone is the only WAL, and is kept. */
  private async removeNext(): Promise<void> {
    const { now, next, old } = this.places;
    if (existsSync(now) || !existsSync(old)) await rm(next, { recursive: true, force: true });
  }

  private async swap(op: OpId): Promise<PostgresReport> {
    const { beginning } = this;
    if (beginning === null) throw new Error("no WAL clone is available to swap in");
    await this.stopReceiving();
    await (await beginning.log).close();
    await this.log?.close();
    this.log = null;
    await this.putInPlace();
    this.beginning = null;
    this.log = await WalLog.open(this.places.now, this.options.user);
    return { kind: "swapped", op };
  }

  /** If this is interrupted by a crash, the next start completes it. */
  private async putInPlace(): Promise<void> {
    const { now, next, old } = this.places;
    if (existsSync(now)) {
      await rm(old, { recursive: true, force: true });
      await rename(now, old);
    }
    await rename(next, now);
    await syncDirectory(dirname(now));
  }

  private observe(everyMs: number, isWanted: boolean): void {
    if (this.looking !== null) clearInterval(this.looking);
    this.looking = isWanted ? setInterval(() => this.look(), everyMs).unref() : null;
    if (isWanted) this.look();
  }

  /**
   * These rulesets are only reported to peers, so an unreadable newer format must not stop the sidecar. `standStill`
   * rejects it.
   */
  private rulesSeen(log: WalLog): readonly RulesetRecord[] | null {
    if (log.rulesKept.text === "") return null;
    try {
      return recordsOf(log.rulesKept);
    } catch (error) {
      if (this.unread !== log.rulesKept.text)
        this.options.warn("could not parse the rulesets in the WAL of this witness", error);
      this.unread = log.rulesKept.text;
      return null;
    }
  }

  private look(): void {
    const { log, receiver } = this;
    if (log === null) return;
    log.letWritesBlock(this.options.streamingCopies().length > 0);
    this.options.report({
      kind: "observed",
      observation: {
        flushLsn: log.flushedTo,
        replayLsn: null,
        postmasterPid: null,
        streaming: receiver?.streaming === true,
        receiverBusy: false,
        ...(receiver?.cannotWrite === true ? { cannotWrite: true } : {}),
        syncStandbyNames: null,
        senders: [],
        rulesets: this.rulesSeen(log),
        walFrom: log.from,
      },
    });
    this.queue.push(async () => {
      // The WAL store may have been replaced by the time this runs.
      const grows = this.receiver?.streaming === true || this.receiver?.cannotWrite === true;
      if (this.log !== null) await this.retention.look(this.log, grows);
    });
  }
}
