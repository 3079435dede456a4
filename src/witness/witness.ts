/**
 * Implements the PostgreSQL port for a witness, which stores recent WAL and has no server. Like
 * `postgres/local_postgres.ts`, it performs the core's actions one at a time. It rejects those that require a database.
 */

import { withHint } from "../core/failure.js";
import type { OpId, PostgresAction, PostgresReport } from "../core/messages/postgres.js";
import type { StartupData } from "../core/messages/postgres_facts.js";
import type { PostgresPort } from "../core/ports.js";
import type { RulesetRecord } from "../core/ruleset/ruleset.js";
import { historyOfTimeline } from "../core/wal/history.js";
import { errorMessage } from "../platform/errors.js";
import { exists } from "../platform/exists.js";
import { Mutex } from "../platform/mutex.js";
import { Periodic } from "../platform/periodic.js";
import { SerialQueue } from "../platform/serial_queue.js";
import { KeptDataMonitor } from "../postgres/data_replacement/monitor.js";
import { WitnessDirectories } from "../postgres/data_replacement/witness_swap.js";
import { parseStoredRulesets } from "../postgres/rulesets/ruleset_tracker.js";
import type { WitnessOptions } from "./options.js";
import { Receiver } from "./receiver.js";
import { Retention } from "./retention.js";
import { cloneWal } from "./wal_clone.js";
import { isWalDamage, WalStore } from "./wal_store.js";
import { Walsender } from "./walsender.js";

const NO_DATABASE = "a witness has no PostgreSQL server";

interface PendingClone {
  readonly cancel: AbortController;
  readonly log: Promise<WalStore>;
}

type ActionOf<Kind extends PostgresAction["kind"]> = Extract<PostgresAction, { readonly kind: Kind }>;

export class Witness implements PostgresPort {
  private wal: WalStore | null = null;
  /** Why the stored WAL could not be opened (design/rejoining.md#damaged-witness). */
  private damage: string | null = null;
  private receiver: Receiver | null = null;
  /** The WAL clone in progress, next to the current WAL. */
  private pendingClone: PendingClone | null = null;
  /** Idle when all cancelled clones have been removed. */
  private readonly cleanups = new Mutex();
  private readonly queue = new SerialQueue<() => Promise<void>>((run) => run());
  private readonly walsender: Walsender;
  readonly retention: Retention;
  private readonly directories: WitnessDirectories;
  private readonly keptData: KeptDataMonitor;
  private readonly closing = new AbortController();
  private observeTimer: Periodic | null = null;
  private isBusy = false;
  /** The last ruleset text that was logged as unreadable. */
  private unreadableRulesets = "";

  constructor(private readonly options: WitnessOptions) {
    const { dir, listen, replicationUser, password, tls, warn } = options;
    this.directories = new WitnessDirectories(dir);
    this.keptData = new KeptDataMonitor(options, dir, this.closing.signal);
    const wal = () => (this.receiver === null && !this.isBusy ? this.wal : null);
    this.walsender = new Walsender({ ...listen, user: replicationUser, password, wal, tls, warn });
    this.retention = new Retention(options);
  }

  /** Runs before the first step. */
  async inspect(): Promise<StartupData> {
    const { old } = this.directories;
    await this.directories.finishSwap();
    await this.directories.discardClone();
    await this.openWal();
    // This incarnation has acknowledged none of that WAL, so it starts like any new node.
    if (this.damage !== null && this.options.systemIdentifier() === null) {
      await this.directories.setDamagedAside();
      this.damage = null;
    }
    await this.keptData.check();
    await this.walsender.start();
    return { present: this.data === "present", previousDataKept: await exists(old) };
  }

  private async openWal(): Promise<void> {
    try {
      this.wal = await WalStore.open(this.directories.now, this.options.user);
      this.damage = null;
    } catch (error) {
      if (!isWalDamage(error)) throw error;
      this.damage = errorMessage(error);
    }
  }

  private get data(): "absent" | "present" {
    return this.wal === null && this.damage === null ? "absent" : "present";
  }

  perform(op: OpId, action: PostgresAction): void {
    const operate = (run: () => Promise<PostgresReport>) =>
      this.queue.push(() => this.runOperation(op, action.kind, run));
    switch (action.kind) {
      case "revoke":
        return operate(async () => ({ kind: "revoked", op, ...(await this.stopReplication()) }));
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
        return operate(() => this.swap(op, action));
      case "discard_old":
        return this.queue.push(() =>
          this.directories
            .discardOld()
            .catch((error: unknown) =>
              this.options.warn(
                "could not remove the old WAL directory of the witness; it still uses disk space",
                error,
              ),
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
      case "set_relayed":
      case "set_client_access":
      case "drain":
      case "restart_primary":
      case "rewind":
      case "check_tail":
      case "truncate_tail":
      case "promote_copy":
      case "swap_copy":
        return operate(() => Promise.reject(new Error(NO_DATABASE)));
      case "cancel_catch_up":
      case "cancel_promote_copy":
      case "write_wal_heartbeat":
      case "checkpoint":
      case "reattach":
        return;
      default:
        action satisfies never;
    }
  }

  permitPromotion(): void {}

  /** Called when another node's address or TLS offer changes. */
  onAddressChanged(): void {
    this.receiver?.reconnectIfUnencrypted();
  }

  /** A witness has no process that could serve clients, so this only stops replication. */
  emergencyFence(): void {
    void this.receiver?.end();
    setImmediate(() => this.options.report({ kind: "gone" }));
  }

  async close(): Promise<void> {
    this.closing.abort();
    void this.observeTimer?.stop();
    this.cancelClone();
    this.queue.clear();
    await this.queue.idle;
    await this.stopReceiving();
    await this.cleanups.idle();
    await this.walsender.close();
    await this.wal?.close();
  }

  private async runOperation(op: OpId, actionKind: string, run: () => Promise<PostgresReport>): Promise<void> {
    this.isBusy = true;
    try {
      this.options.report(await run());
    } catch (error) {
      const { data, damage: detail } = this;
      const systemIdentifier = this.options.systemIdentifier();
      const damage =
        detail === null || systemIdentifier === null ? {} : { walDamage: { detail, systemIdentifier, blocker: null } };
      this.options.report({ kind: "failed", op, reason: `${actionKind}: ${errorMessage(error)}`, data, ...damage });
    } finally {
      this.isBusy = false;
    }
  }

  requireWal(): WalStore {
    if (this.damage !== null) throw new Error("could not open the WAL of this witness, which is damaged");
    if (this.wal === null) throw new Error("this witness has not yet received WAL from a leader");
    return this.wal;
  }

  private async stopReceiving(): Promise<void> {
    const { receiver } = this;
    this.receiver = null;
    await receiver?.end();
    this.walsender.end();
  }

  private async stopReplication() {
    await this.stopReceiving();
    // An operator may have restored the files.
    if (this.damage !== null) await this.openWal();
    const wal = this.requireWal();
    const position = await wal.resume();
    return {
      position,
      rulesets: parseStoredRulesets(wal.storedRulesets),
      systemIdentifier: wal.systemIdentifier,
      clientAccess: "closed" as const,
      walFrom: wal.from,
      rejoinOptions: { bytes: null, noRewind: NO_DATABASE, history: historyOfTimeline(wal.history, position.timeline) },
    };
  }

  private async follow(op: OpId, { leader, term }: ActionOf<"follow">): Promise<PostgresReport> {
    await this.stopReceiving();
    this.receiver = new Receiver(this.options, this.requireWal(), leader, term);
    return { kind: "following", op };
  }

  private async clone(op: OpId, { leader, term }: ActionOf<"clone">): Promise<void> {
    this.cancelClone();
    const cancel = new AbortController();
    const { report } = this.options;
    let reportedPercent = -1;
    const progress = (percent: number) => {
      if (percent !== reportedPercent) report({ kind: "clone_progress", op, percent });
      reportedPercent = percent;
    };
    const wal = this.cleanups
      .idle()
      .then(() =>
        cloneWal({ witness: this.options, dir: this.directories.next, leader, term, signal: cancel.signal, progress }),
      );
    const pendingClone = { cancel, log: wal };
    this.pendingClone = pendingClone;
    try {
      const { position, systemIdentifier } = await wal;
      if (this.pendingClone !== pendingClone || position === null) return;
      report({ kind: "cloned", op, position, systemIdentifier });
    } catch (error) {
      if (this.pendingClone !== pendingClone) return;
      this.cancelClone();
      const { data } = this;
      report({ kind: "failed", op, reason: `could not clone WAL from the leader: ${errorMessage(error)}`, data });
    }
  }

  private cancelClone(): void {
    const { pendingClone } = this;
    this.pendingClone = null;
    if (pendingClone === null) return;
    pendingClone.cancel.abort();
    const closed = Promise.allSettled([pendingClone.log.then((wal) => wal.close())]);
    void this.cleanups.run(async () => {
      try {
        await closed;
        // A swap in progress may still be using the clone.
        await this.queue.idle;
        await this.directories.discardClone();
      } catch (error) {
        this.options.warn("could not remove the cancelled WAL clone of the witness; it still uses disk space", error);
      }
    });
  }

  private async swap(op: OpId, { keepWal, keepDamaged, term }: ActionOf<"swap">): Promise<PostgresReport> {
    const { pendingClone } = this;
    if (pendingClone === null) throw new Error("no WAL clone is available to swap in");
    await this.stopReceiving();
    await (await pendingClone.log).close();
    await this.wal?.close();
    this.wal = null;
    const keep = keepDamaged === true ? "damaged" : keepWal === true ? term : null;
    await this.directories.swap(keep).finally(() => this.keptData.check());
    this.pendingClone = null;
    await this.openWal();
    return { kind: "swapped", op };
  }

  private observe(intervalMs: number, isEnabled: boolean): void {
    void this.observeTimer?.stop();
    this.observeTimer = isEnabled ? new Periodic(() => this.reportObservation(), { intervalMs }).start() : null;
    if (isEnabled) this.reportObservation();
  }

  /**
   * These rulesets are only reported to peers, so an unreadable newer format must not stop the sidecar.
   * `stopReplication` rejects it.
   */
  private readRulesets(wal: WalStore): readonly RulesetRecord[] | null {
    if (wal.storedRulesets.text === "") return null;
    try {
      return parseStoredRulesets(wal.storedRulesets);
    } catch (error) {
      if (this.unreadableRulesets !== wal.storedRulesets.text)
        this.options.warn(
          withHint(
            "could not parse the rulesets (members and durability policy) in the WAL of this witness, so it cannot " +
              "take part in a leader election",
            "upgrade Quorate on this node if the leader runs a newer version",
          ),
          error,
        );
      this.unreadableRulesets = wal.storedRulesets.text;
      return null;
    }
  }

  private reportObservation(): void {
    const { wal, receiver } = this;
    if (wal === null) return;
    wal.allowBlockingWrites(this.options.streamingCopies().length > 0);
    this.options.report({
      kind: "observed",
      observation: {
        flushLsn: wal.flushedTo,
        replayLsn: null,
        postmasterPid: null,
        streaming: receiver?.streaming === true,
        receiverBusy: false,
        ...(receiver?.cannotWrite === true ? { cannotWrite: true } : {}),
        syncStandbyNames: null,
        senders: [],
        rulesets: this.readRulesets(wal),
        walFrom: wal.from,
      },
    });
    this.queue.push(async () => {
      // The WAL store may have been replaced by the time this runs.
      const isReceiving = this.receiver?.streaming === true || this.receiver?.cannotWrite === true;
      if (this.wal !== null) await this.retention.enforce(this.wal, isReceiving);
    });
  }
}
