/**
 * Implements the PostgreSQL port: executes the core's actions one at a time and reports each outcome as an event.
 *
 * It makes no consensus decisions and reports only what it has verified. Operations share one queue. Clones,
 * observations, WAL heartbeats and checkpoints run outside it.
 */

import { setImmediate as immediate } from "node:timers/promises";
import { joinMessages } from "../core/hints.js";
import type { OpId, PostgresAction, PostgresReport } from "../core/messages/postgres.js";
import type { RestoreAction } from "../core/messages/restore.js";
import type { TailAction } from "../core/messages/wal_tail.js";
import type { PostgresPort } from "../core/ports.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { SlotOwner } from "../core/ruleset/slot_owner.js";
import { errorMessage } from "../platform/errors.js";
import { exists } from "../platform/exists.js";
import { withTimeout } from "../platform/polling.js";
import { isStopped } from "../platform/process/proc_table.js";
import { SerialQueue } from "../platform/serial_queue.js";
import { hasData, hasDataOrIsEmpty, isRewindIncomplete } from "./data_directory/data_dir.js";
import { finishSwap } from "./data_replacement/swap.js";
import type { ActionOf, LocalPostgresOptions, RestoreHost, Restores, StartupInspection } from "./local_options.js";
import { DiskSpaceMonitor } from "./monitoring/disk_space_monitor.js";
import { LimitsMonitor } from "./monitoring/limits_monitor.js";
import { createMaintenance } from "./monitoring/maintenance.js";
import { Observer } from "./monitoring/observer.js";
import { createReachabilityMonitor, type ReachabilityMonitor } from "./monitoring/reachability_monitor.js";
import { RulesetRepeater } from "./monitoring/ruleset_repeater.js";
import { ServerTimesReader } from "./monitoring/server_times.js";
import { StandbyPolls } from "./monitoring/standby_polls.js";
import { WalBudgetMonitor } from "./monitoring/wal_budget_monitor.js";
import { WitnessRulesetSender } from "./monitoring/witness_ruleset_sender.js";
import { Checkpoints } from "./operations/checkpoints.js";
import { ClientAccessManager } from "./operations/client_access.js";
import {
  type FoundServer,
  findRunning,
  inspectOnceResumed,
  type RecordedInstance,
  type RunningInstance,
} from "./operations/find_running.js";
import { Following } from "./operations/following.js";
import { Leading } from "./operations/leading.js";
import { ServerLifecycle } from "./operations/lifecycle.js";
import { shutDownOnlyMember } from "./operations/only_member_shutdown.js";
import { PromotionPermits } from "./operations/permits.js";
import { Reconfiguration } from "./operations/reconfiguration.js";
import { Rejoining } from "./operations/rejoining.js";
import { ReplayBacklog } from "./operations/replay_backlog.js";
import { SyncStandbyNames } from "./operations/sync_standby_names.js";
import { UpstreamMonitor } from "./operations/upstream_monitor.js";
import { ForeignStandbys } from "./replication/foreign_standbys.js";
import type { LeaderView } from "./replication/observe.js";
import { LeadershipRecorder, type LocalHistory } from "./rulesets/leadership_recorder.js";
import { ReplicatedFault } from "./rulesets/replicated_fault.js";
import { fence } from "./server/fence.js";
import { type Instance, STOP_DEADLINE_MS } from "./server/instance.js";
import { mayBeLock } from "./server/replayed_locks.js";
import { isPermissionDenied } from "./session/runner.js";
import { removeSocketDir } from "./session/socket_dir.js";
import { Sources } from "./session/sources.js";
import type { DamageMonitor } from "./takeover/damage_monitor.js";
import { TakeoverMonitor } from "./takeover/monitor.js";
import type { SoleSlotsFile } from "./takeover/sole_slots_file.js";

/** How long an operation in progress may delay a restart of the sidecar. */
const DETACH_TIMEOUT_MS = 2_000;

/** These operations fence a hung server. Those of a primary do not, because it may be suspended. */
const WAIT_FOR_RECOVERY: ReadonlySet<PostgresAction["kind"]> = new Set(["revoke", "catch_up", "promote"]);

const noop = () => undefined;

export class LocalPostgres implements PostgresPort {
  private readonly options: LocalPostgresOptions;
  private readonly lifecycle: ServerLifecycle;
  private readonly clientAccess: ClientAccessManager;
  private readonly syncStandbyNames: SyncStandbyNames;
  private readonly backlog: ReplayBacklog;
  private readonly following: Following;
  private readonly leading: Leading;
  private readonly checkpoints: Checkpoints;
  private readonly rejoining: Rejoining;
  private readonly promotionPermits: PromotionPermits;
  private readonly observer: Observer;
  private readonly leaderships: LeadershipRecorder;
  readonly reconfiguration: Reconfiguration;
  readonly diskSpace: DiskSpaceMonitor;
  readonly walBudget: WalBudgetMonitor;
  readonly damage: DamageMonitor;
  readonly soleSlots: SoleSlotsFile;
  readonly limits: LimitsMonitor;
  readonly reachability: ReachabilityMonitor;
  readonly restoreHost: RestoreHost;
  readonly times: ServerTimesReader;
  private readonly queue = new SerialQueue<() => Promise<void>>((execute) =>
    this.deciding.then(() => this.fencing).then(execute),
  );
  /**
   * Turns fencing into a clean stop. The core always fences at shutdown, because it cannot determine how much time is
   * available.
   */
  private cleanly = false;
  private catchingUp = new AbortController();
  /** The server that was running when the sidecar started, until the core decides on it in its first step. */
  private runningInstance: FoundServer | null = null;
  /**
   * Operations wait for emergency fencing and for the core's decision on a running server, since either may kill any
   * server.
   */
  private fencing: Promise<void> = Promise.resolve();
  private deciding: Promise<void> = Promise.resolve();
  /** Unblocks the operations once the core has decided on the running server. */
  private decided: () => void = noop;

  constructor(
    options: LocalPostgresOptions,
    private readonly restores: Restores,
  ) {
    this.options = options;
    const { credentials, evidence, report, warn } = options;
    const lifecycle = new ServerLifecycle(options, this.serialized);
    this.lifecycle = lifecycle;
    [this.diskSpace, this.walBudget] = this.monitorDisks();
    lifecycle.on("gone", (reason) => {
      this.observer.pause();
      // Use the last disk check instead of waiting for a new one: the other nodes start an election as soon as they are
      // notified.
      const diskProblem = this.diskSpace.last?.problem;
      report({ kind: "exited", reason: diskProblem == null ? reason : joinMessages([reason, diskProblem.text]) });
    });
    lifecycle.on("reachable", (isReachable) => options.onReachable?.(isReachable));
    const sources = new Sources({
      self: options.self,
      replicationUser: options.start.hba.replicationUser,
      addressOf: options.addressOf,
      credentials: () => credentials.current(),
    });
    this.clientAccess = new ClientAccessManager(options, lifecycle);
    options.tls?.on("required", this.refreshHba);
    this.reconfiguration = new Reconfiguration(options, lifecycle, this.clientAccess, this.serialized);
    this.syncStandbyNames = new SyncStandbyNames(warn, lifecycle);
    this.reachability = createReachabilityMonitor(options, sources, lifecycle.closing.signal);
    this.backlog = new ReplayBacklog(options, lifecycle, this.serialized);
    this.following = new Following(options, lifecycle, this.clientAccess, this.syncStandbyNames, sources, this.backlog);
    this.leading = new Leading(options, lifecycle, this.clientAccess, this.syncStandbyNames, this.following);
    this.rejoining = new Rejoining(options, lifecycle, sources, restores, (node, text) =>
      this.damage.suspectSource(node, text),
    );
    this.restoreHost = this.rejoining.restoreHost;
    this.checkpoints = new Checkpoints(options, lifecycle, this.clientAccess, this.leading, this.serialized);
    this.promotionPermits = new PromotionPermits(lifecycle.closing.signal);
    credentials.onChange(() => {
      report({ kind: "passwords_changed" });
      this.queue.push(() => this.following.updatePassword());
    });
    const instance = () => lifecycle.instance;
    // A query to a suspended server would hang.
    const responsive = () => (lifecycle.instance && isStopped(lifecycle.instance.running.process) ? null : instance());
    this.limits = new LimitsMonitor(options);
    this.times = new ServerTimesReader(instance);
    this.leaderships = new LeadershipRecorder({ instance: responsive, evidence, warn, nowMs: () => performance.now() });
    const { leading, leaderships, measureData: measureDataSize } = this;
    const isServing = () => this.clientAccess.isServing;
    const upstream = this.monitorUpstream();
    const isPrimary = () => lifecycle.maybePrimary;
    const takeover = new TakeoverMonitor({ ...options, instance, isPrimary, shutdownSignal: lifecycle.closing.signal });
    lifecycle.on("reachable", (isReachable) => isReachable && takeover.checkNow());
    this.damage = takeover.damage;
    this.soleSlots = takeover.soleSlots;
    const { setSlotProblems } = takeover;
    this.observer = new Observer(
      instance,
      (observed) => {
        const observation = this.backlog.amendObservation(observed);
        report({ kind: "observed", observation });
        upstream.observe(observation.streaming);
      },
      report,
      createMaintenance({
        ...options,
        lifetime: lifecycle,
        serialized: this.serialized,
        limits: this.limits,
        pacer: this.checkpoints.pacer,
        leading,
        leaderships,
        measureDataSize,
        isServing,
        setSlotProblems,
        recordSoleSlots: (term) => takeover.soleSlots.record(term),
      }),
      this.leaderViewHandler(isServing),
      new StandbyPolls(options.reportProblems, (server) =>
        this.background("fencing", () => lifecycle.fenceIfPromotedOutside(server)),
      ),
    );
  }

  /** Starts the checks that each observation of the primary may call for. */
  private leaderViewHandler(isServing: () => boolean): (primary: Instance, view: LeaderView) => void {
    const { options, lifecycle, leading } = this;
    const newLogs = new WitnessRulesetSender(this.serialized, options.warn);
    const repeater = new RulesetRepeater(isServing, options.duties);
    const foreignStandbys = new ForeignStandbys({
      ...options,
      replicationUser: options.start.hba.replicationUser,
      followers: () => leading.followers,
      session: () => (lifecycle.maybePrimary ? (lifecycle.instance?.background ?? null) : null),
      nowMs: () => performance.now(),
      shutdownSignal: lifecycle.closing.signal,
    });
    return (primary, view) =>
      void Promise.all([
        foreignStandbys.observe(view),
        newLogs.check(primary.background, view),
        repeater.check(primary, view.flushLsn),
      ]);
  }

  private monitorUpstream(): UpstreamMonitor {
    return new UpstreamMonitor({
      nowMs: () => performance.now(),
      reportProblems: this.options.reportProblems,
      followed: () => this.following.followed,
      addressOf: this.options.addressOf,
      redirect: (leader, address) => this.queue.push(() => this.following.redirect(leader, address)),
    });
  }

  private monitorDisks(): [DiskSpaceMonitor, WalBudgetMonitor] {
    const { options, lifecycle, serialized } = this;
    const shutdownSignal = lifecycle.closing.signal;
    const diskSpace = new DiskSpaceMonitor(options, shutdownSignal);
    const server = { instance: () => lifecycle.instance, disk: () => diskSpace.walDisk };
    const walBudget = new WalBudgetMonitor({ ...options, ...server, serialized, shutdownSignal });
    walBudget.start();
    return [diskSpace, walBudget];
  }

  /**
   * Runs before the core's first step and never modifies data. Completes an interrupted swap, fences a server that is
   * not provably this node's, and returns what it found.
   */
  async inspect(): Promise<StartupInspection> {
    const { dataDir, user } = this.options.start;
    await finishSwap(dataDir, user);
    const isKept = await this.following.delayed.reattach();
    if (isKept) this.refreshHba();
    const runningInstance = isKept ? null : await findRunning(this.options);
    if (runningInstance === null && !isKept) {
      await shutDownOnlyMember(this.options.start).catch((error: unknown) =>
        this.options.warn("could not shut the primary down cleanly, so it will be fenced", error),
      );
      await fence({ dataDir });
    }
    const present = await hasDataOrIsEmpty(dataDir);
    this.runningInstance = runningInstance;
    if (runningInstance !== null)
      this.deciding = new Promise((resolve) => {
        this.decided = resolve;
      });
    this.measureData();
    await this.rejoining.keptData.check();
    void this.restores.previous.check();
    return {
      present,
      previousDataKept: await exists(this.rejoining.paths.oldDir),
      rewindIncomplete: await isRewindIncomplete(dataDir),
      running: runningInstance?.facts ?? null,
    };
  }

  private readonly measureData = () =>
    this.background("measuring the data directory", () => this.following.rejoinCheck.measure());

  /** Called when another node's address becomes known or changes. */
  onAddressChanged(node: NodeId): void {
    this.queue.push(() => this.following.redirect(node));
  }

  private readonly refreshHba = () =>
    void this.serialized(() => this.clientAccess.refreshHba()).catch((error: unknown) =>
      this.options.warn("could not apply the changes to postgres.hba; the old rules may still apply", error),
    );

  /** Reattaches to the running server, as decided by the core. */
  private reattach(followers: readonly SlotOwner[]): void {
    const { runningInstance } = this;
    this.runningInstance = null;
    if (runningInstance?.instance === null)
      return this.background("reattaching", () =>
        this.attachOnceResumed(runningInstance, followers).finally(this.decided),
      );
    if (runningInstance !== null) this.attach(runningInstance, followers);
    this.decided();
  }

  private attach(running: RunningInstance, followers: readonly SlotOwner[]): void {
    const { instance, facts } = running;
    this.clientAccess.reattach(facts.clientAccess);
    this.leading.reattach(facts, followers);
    this.following.reattach(facts.as);
    this.lifecycle.reattach(running);
    this.syncStandbyNames.selfAck.update(instance, facts.as.kind === "primary" ? facts.as.syncStandbyNames : null);
    this.refreshHba();
  }

  private async attachOnceResumed(recorded: RecordedInstance, followers: readonly SlotOwner[]): Promise<void> {
    const closing = this.lifecycle.closing.signal;
    const result = await inspectOnceResumed(recorded, this.options, closing);
    if (typeof result !== "string") {
      this.syncStandbyNames.setVerified(recorded.facts.as.syncStandbyNames);
      this.attach(result, followers);
      return void this.observer.poll();
    }
    if (closing.aborted) return;
    this.emergencyFence();
    this.options.report({ kind: "exited", reason: `could not reattach to the running PostgreSQL server: ${result}` });
  }

  /**
   * Runs after the core's first step, and fences a running server that the core did not accept. This must happen before
   * any other action, and before the previous sidecar's watchdog, which guards the server until then, is stopped.
   */
  async fenceUnlessReattached(): Promise<void> {
    const { runningInstance } = this;
    this.runningInstance = null;
    try {
      if (runningInstance === null) return;
      await fence({ dataDir: this.options.start.dataDir });
      await runningInstance.instance?.detach();
    } finally {
      this.decided();
    }
  }

  /**
   * Stops everything except PostgreSQL, for a restart of the sidecar. An operation in progress gets a short time to
   * finish. The next sidecar inspects whatever state it leaves.
   */
  async detach(): Promise<void> {
    this.lifecycle.closing.abort();
    this.queue.clear();
    this.observer.stop();
    await withTimeout(this.queue.idle, DETACH_TIMEOUT_MS, () => undefined, { ref: false });
    this.syncStandbyNames.selfAck.update(null, null);
    await Promise.allSettled([
      this.backlog.stop(),
      this.lifecycle.detach(),
      this.runningInstance?.instance?.detach(),
      this.rejoining.stop(),
      this.damage.close(),
    ]);
  }

  perform(op: OpId, action: PostgresAction): void {
    const { lifecycle, clientAccess, syncStandbyNames, following, leading } = this;
    /** Queues an operation and reports its outcome. */
    const enqueueOperation = (run: () => Promise<PostgresReport>) =>
      this.queue.push(() => this.execute(op, action.kind, run));
    switch (action.kind) {
      case "reattach":
        return this.reattach(action.followers);
      case "fence":
      case "stop": {
        const kind = action.kind === "stop" ? "stopped" : "fenced";
        return enqueueOperation(() => lifecycle[this.cleanly ? "stop" : action.kind]().then(() => ({ kind, op })));
      }
      case "emergency_fence":
        return this.emergencyFence(immediate());
      case "checkpoint":
        return this.background("checkpoint", async () => {
          await this.checkpoints.run(action);
          this.options.report({ kind: "checkpointed", op });
        });
      case "observe":
        return this.observer.setPolling(action.everyMs, action.as, action.closely);
      case "revoke":
        return enqueueOperation(() =>
          following.revokeOrDefer(action).then((facts) => ({ kind: "revoked", op, ...facts })),
        );
      case "follow":
        return enqueueOperation(() => following.follow(action).then(() => ({ kind: "following", op })));
      case "set_relayed":
        return enqueueOperation(() => following.setRelayed(op, action));
      case "catch_up":
        // Cancellation bypasses the queue, so it may arrive before the catch-up begins.
        this.catchingUp = new AbortController();
        return enqueueOperation(() =>
          following.catchUp(action, this.catchingUp.signal).then((facts) => ({ kind: "caught_up", op, ...facts })),
        );
      case "cancel_catch_up":
        return this.catchingUp.abort();

      case "promote": {
        const permitted = this.promotionPermits.expect(op);
        return enqueueOperation(() =>
          leading.promote(action, permitted).then((outcome) => ({ kind: "promoted", op, ...outcome })),
        );
      }
      case "write_record":
        return enqueueOperation(() => leading.writeRecord(action).then((lsn) => ({ kind: "record_written", op, lsn })));
      case "set_names":
        return enqueueOperation(() =>
          syncStandbyNames.set(action.syncStandbyNames).then(() => ({ kind: "names_set", op })),
        );
      case "set_followers":
        return enqueueOperation(() =>
          leading.setFollowers(action.followers).then(() => ({ kind: "followers_set", op })),
        );
      case "set_client_access": {
        const { open } = action;
        const set = () => (open ? leading.openClientAccess() : following.closeClientAccess());
        return enqueueOperation(() => set().then(() => ({ kind: "client_access_set", op, open })));
      }
      case "drain":
        return enqueueOperation(() =>
          clientAccess.drain(action.deadlineMs).then(() => ({ kind: "client_access_set", op, open: false })),
        );
      case "restart_primary":
        return enqueueOperation(() => leading.restartPrimary(op, action));
      case "write_wal_heartbeat":
        return this.background("WAL heartbeat", () => leading.writeWalHeartbeat());
      default:
        return this.performRejoin(op, action, enqueueOperation);
    }
  }

  private performRejoin(
    op: OpId,
    action: ActionOf<"clone" | "cancel_clone" | "swap" | "discard_old" | "rewind"> | TailAction | RestoreAction,
    enqueueOperation: (run: () => Promise<PostgresReport>) => void,
  ): void {
    const { following, rejoining } = this;
    switch (action.kind) {
      case "check_tail":
      case "truncate_tail":
        return enqueueOperation(() => following.performOnTail(op, action));
      case "clone":
        return this.background("clone", () => rejoining.clone(op, action));
      case "cancel_clone":
        return rejoining.cancelClone();
      case "swap":
        return enqueueOperation(() => rejoining.swap(action).then(() => ({ kind: "swapped", op })));
      case "discard_old":
        return this.background("removing the old data directory after a clone", () => rejoining.discardOld());
      case "rewind":
        return enqueueOperation(() => rejoining.rewind(op, action).then(() => ({ kind: "rewound", op })));
      default:
        return this.performRestore(op, action);
    }
  }

  private performRestore(op: OpId, action: RestoreAction): void {
    if (action.kind === "promote_copy") return this.restores.promote(op, action);
    if (action.kind === "cancel_promote_copy") return void this.restores.cancel();
    this.queue.push(() => this.execute(op, action.kind, () => this.restores.swap(op, action)));
  }

  permitPromotion(op: OpId): void {
    this.promotionPermits.grant(op);
  }

  /**
   * @param after delays fencing until this step's messages are sent. Other nodes need them for the election, and
   * reading /proc blocks this process.
   */
  emergencyFence(after?: Promise<void>): void {
    const postmaster = this.lifecycle.instance?.running.process;
    this.lifecycle.cancelPrimaryRestart();
    const now = () => fence({ dataDir: this.options.start.dataDir, graceMs: 0, postmaster });
    const fenced = after?.then(now) ?? now();
    this.fencing = fenced.then(noop, noop);
    this.background("emergency fencing", async () => {
      await fenced;
      this.options.report({ kind: "gone" });
    });
  }

  /**
   * Fences PostgreSQL, then stops everything else. An operation in progress may start PostgreSQL again, so this waits
   * for it and fences a second time.
   * @param cleanly first gives a follower's server time to shut down cleanly.
   */
  async close(cleanly = false): Promise<void> {
    this.cleanly = cleanly;
    this.lifecycle.closing.abort();
    this.catchingUp.abort();
    this.queue.clear();
    this.observer.stop();
    if (cleanly) {
      // An operation in progress gets as much time as the shutdown itself.
      await withTimeout(this.queue.idle, STOP_DEADLINE_MS, () => undefined, { ref: false });
      await this.lifecycle.stop();
    }
    await fence({ dataDir: this.options.start.dataDir });
    await this.queue.idle;
    await this.backlog.stop();
    await this.lifecycle.fence();
    await this.rejoining.stop();
    await this.damage.close();
    await removeSocketDir(this.options.start);
  }

  /** After a failure, `close` fences the server. */
  shutDownPrimary(): Promise<void> {
    return this.serialized(() => this.leading.shutDown()).catch((error: unknown) =>
      this.options.warn("could not shut the primary down cleanly, so it will be fenced", error),
    );
  }

  holdAfterShutdown(): ReturnType<ServerLifecycle["holdAfterShutdown"]> {
    return this.lifecycle.holdAfterShutdown();
  }

  get instance(): Instance | null {
    return this.lifecycle.instance;
  }

  /** Returns the leadership history from this node's replica. @throws if PostgreSQL does not respond. */
  leadershipLog(): Promise<LocalHistory> {
    return this.leaderships.read();
  }

  private async execute(op: OpId, kind: PostgresAction["kind"], run: () => Promise<PostgresReport>): Promise<void> {
    const startedMs = performance.now();
    const onStalled = (stalled: boolean) => this.options.report({ kind: "work_observed", op, stalled });
    const abandon = WAIT_FOR_RECOVERY.has(kind) ? this.lifecycle.abandon : undefined;
    try {
      const report = await this.lifecycle.hangs.watch({ kind, onStalled, abandon }, async () => {
        await this.diskSpace.prepare(kind);
        return run();
      });
      this.options.timed(kind, performance.now() - startedMs);
      this.options.report(report);
    } catch (error) {
      this.lifecycle.expectsLock ||= mayBeLock(error) || isPermissionDenied(error);
      const data = (await hasData(this.options.start.dataDir)) ? "present" : "absent";
      const reason = await this.diskSpace.describeError(error);
      const damage = await this.rejoining.damageOf(error);
      const replicated = error instanceof ReplicatedFault ? { replicatedFault: { hint: error.hint } } : {};
      this.options.report({ kind: "failed", op, reason: `${kind}: ${reason}`, data, ...damage, ...replicated });
    }
  }

  /** Runs a function in the operation queue. */
  private readonly serialized = (run: () => Promise<void>) =>
    new Promise<void>((done, fail) => this.queue.push(() => run().then(done, fail)));

  private background(what: string, run: () => Promise<void>): void {
    run().catch((error: unknown) => this.options.warn(`${what} failed: ${errorMessage(error)}`, error));
  }
}
