import { EventEmitter, once } from "node:events";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { syncFile } from "../../platform/durable_files.js";
import { Periodic } from "../../platform/periodic.js";
import { readDataMajorVersion } from "../binaries/selection.js";
import { checkNotPromoted, PROMOTED_OUTSIDE } from "../data_directory/foreign_promotion.js";
import { readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { checkNotReset, checkNotRestored } from "../data_directory/wal_damage.js";
import { finishSwap } from "../data_replacement/swap.js";
import type { LocalPostgresOptions } from "../local_options.js";
import { startHealthProbes } from "../monitoring/health_probes.js";
import type { Serializer } from "../monitoring/server_access.js";
import { SettingsMonitor } from "../monitoring/settings_monitor.js";
import { removeStaleSlots } from "../replication/relay_slots.js";
import { restoreRoleInSingleUserMode } from "../roles/single_user_repair.js";
import { fence, stopFast } from "../server/fence.js";
import { type Instance, MANUAL_STOP_HINT, STOP_DEADLINE_MS } from "../server/instance.js";
import { LogRotator } from "../server/log_files.js";
import { type SafeStartOptions, serverPaths } from "../server/start_options.js";
import { LockedOut } from "../session/local_connector.js";
import { startAccepted } from "../validation/accepted_settings.js";
import { HangDetector, operationEvidence, runningPostmaster } from "./hang_detector.js";
import { shutDownPrimary } from "./primary_restart.js";
import { type Listening, StartingServer } from "./starting_server.js";

const SHUTDOWN_CHECK_MS = 5_000;

/**
 * Starts and stops PostgreSQL and tracks the running instance. Emits `gone` if the server exits unexpectedly, `over`
 * when all state about the previous instance becomes invalid, and forwards `reachable` from the running instance.
 */
export class ServerLifecycle extends EventEmitter<{ gone: [string]; over: []; reachable: [boolean] }> {
  private running: Instance | null = null;
  private promoted = false;
  /** Whether a lock or a missing privilege has failed an operation since the last successful start. */
  expectsLock = false;
  private starting: StartingServer | null = null;
  /** Ends everything else that uses the WAL files. */
  beforeStop: () => Promise<void> = () => Promise.resolve();
  /** Aborted when the sidecar stops. From then on, no server is started or promoted. */
  readonly closing = new AbortController();
  private primaryRestart = new AbortController();
  private afterShutdown: ((ended: AbortSignal) => Promise<void>) | null = null;
  private readonly options: LocalPostgresOptions;
  readonly settings: SettingsMonitor;
  readonly hangs: HangDetector;

  constructor(options: LocalPostgresOptions, serialized: Serializer) {
    super();
    this.options = options;
    const backends = () => this.running?.backendPids ?? [];
    this.hangs = new HangDetector(options.detectMs ?? 0, operationEvidence(options.start.dataDir, backends));
    const shutdownSignal = this.closing.signal;
    new LogRotator({ ...options, logFile: serverPaths(options.start.stateDir).logFile, shutdownSignal });
    this.settings = new SettingsMonitor(options, {
      serialized,
      shutdownSignal,
      instance: () => this.running,
      isPrimary: () => this.promoted,
    });
    const checkShutdown = () =>
      this.endSmartShutdown().catch((error: unknown) => options.warn("could not check for a smart shutdown", error));
    new Periodic(checkShutdown, { intervalMs: SHUTDOWN_CHECK_MS, signal: shutdownSignal }).start();
    if (options.health !== undefined)
      startHealthProbes({ ...options.health, warn: options.warn }, () => this.running, shutdownSignal);
  }

  /** The running server, or null if none is running or it has just exited. */
  get instance(): Instance | null {
    return this.running;
  }

  /** Set while PostgreSQL runs, but the sidecar has no superuser that can log in. */
  get lockout(): LockedOut | null {
    return this.running?.lockout ?? this.starting?.lockout?.error ?? null;
  }

  /** @throws if no server is running. */
  requireInstance(): Instance {
    if (this.running === null) throw new Error("PostgreSQL is not running");
    return this.running;
  }

  /**
   * True once a promotion has been requested. The server may then be a primary, and is fenced before its next start.
   */
  get maybePrimary(): boolean {
    return this.promoted || this.starting?.isPromoted === true;
  }

  /** Returns the running server and marks it as a possible primary. */
  forPromotion(): Instance {
    const instance = this.requireInstance();
    if (this.closing.signal.aborted) throw new Error("the sidecar is shutting down");
    this.promoted = true;
    return instance;
  }

  /** Reattaches to a server that an earlier sidecar started, as decided by the core. */
  reattach({ instance, facts }: { instance: Instance; facts: { as: { kind: "primary" | "standby" } } }): void {
    this.promoted = facts.as.kind === "primary";
    this.watch(instance);
    void this.settings.check();
  }

  /** Precedes any use of a stopped data directory. */
  async prepareData(): Promise<void> {
    const { dataDir, user } = this.options.start;
    if (this.closing.signal.aborted) throw new Error("the sidecar is shutting down");
    // A swap that failed midway has left a mixture of two data directories.
    await finishSwap(dataDir, user);
    await this.options.selectBinaries?.(await readDataMajorVersion(dataDir));
    await checkNotRestored(dataDir);
    await checkNotReset(dataDir);
    await checkNotPromoted(dataDir, this.options.promotionRecord?.() ?? null);
  }

  async start(overrides: Partial<SafeStartOptions> = {}): Promise<Instance> {
    const { dataDir } = this.options.start;
    await this.prepareData();
    await removeStaleSlots(dataDir);
    // A spread would evaluate the getters of settings that can change during the start.
    const base = Object.defineProperties({}, Object.getOwnPropertyDescriptors(this.options.start)) as SafeStartOptions;
    const start = Object.assign(base, overrides, { expectsLock: this.expectsLock });
    const { accepted, commitGuard } = this.settings;
    const instance = await startAccepted(accepted, start, this.options.warn, this.closing.signal, commitGuard.start);
    this.over();
    this.expectsLock = false;
    this.promoted = start.asPrimary === true || this.starting?.isPromoted === true;
    this.watch(instance);
    void this.settings.check();
    // After a power failure, this file proves that full_page_writes was on. PostgreSQL does not sync it.
    syncFile(join(dataDir, "postmaster.opts")).catch((error: unknown) =>
      this.options.warn("could not sync postmaster.opts; after a power failure, this node may need a clone", error),
    );
    // Other nodes may connect as soon as this start is reported.
    if (instance.hasListener) await this.options.tls?.check(String(instance.running.pid));
    return instance;
  }

  /** Starts PostgreSQL without waiting until it accepts SQL. */
  beginStart(listening: Listening): StartingServer {
    this.starting = new StartingServer(this.options.start.dataDir, listening, (overrides) => this.start(overrides));
    return this.starting;
  }

  /** Ends a start in progress with `stop`. One that succeeds first leaves a running instance. */
  private async endStart(stop: () => Promise<unknown>): Promise<void> {
    const { starting } = this;
    starting?.preventRetries();
    if (starting !== null) starting.isBeingStopped = true;
    const released = this.beforeStop();
    if (starting?.isSettled === false) await Promise.all([stop(), starting.settled]);
    await released;
    this.starting = null;
  }

  private watch(instance: Instance): void {
    this.running = instance;
    this.emit("reachable", true);
    instance.on("reachable", (isReachable) => {
      if (this.running === instance) this.emit("reachable", isReachable);
    });
    const gone = (reason: string) => {
      if (this.running !== instance) return;
      this.running = null;
      this.emit("gone", reason);
    };
    // A server found at startup may have exited before the core decided to keep it.
    if (instance.lost === null) instance.once("gone", gone);
    else gone(instance.lost);
  }

  /** Applies `postgres.ident`, or the file that `ident_file` names, to the running server. Never rejects. */
  applyUserMaps(instance: Instance): Promise<void> {
    return this.settings.ident.apply(instance, this.options.start);
  }

  /** The binaries may have been removed while the server was running. */
  async couldStart(): Promise<boolean> {
    const { start, selectBinaries } = this.options;
    await selectBinaries?.(await readDataMajorVersion(start.dataDir));
    return start.binaries.source !== "running";
  }

  /**
   * Shuts down cleanly, and kills any processes left once that stalls. @throws if PostgreSQL could not be started again
   * afterwards.
   */
  async stop(): Promise<void> {
    if (!this.closing.signal.aborted && !(await this.couldStart()))
      throw new Error(
        `not stopping PostgreSQL: the binaries in ${this.options.start.binaries.binDir} are missing, so it could ` +
          "not be started again",
      );
    await this.stopCleanly().catch((error: unknown) =>
      this.options.warn("PostgreSQL did not shut down cleanly and will be killed", error),
    );
    await this.fence();
  }

  /**
   * Stops PostgreSQL cleanly so that it frees its shared memory. A killed server leaks it if its directory is renamed.
   */
  async stopCleanly(): Promise<void> {
    await this.endStart(() => stopFast({ dataDir: this.options.start.dataDir, deadlineMs: STOP_DEADLINE_MS }));
    const { running } = this;
    this.running = null;
    if (running !== null && !this.promoted) await running.stop();
    await fence({ dataDir: this.options.start.dataDir });
    this.over();
  }

  /** Shuts the primary down cleanly, and starts it again unless it was fenced meanwhile. */
  async restartPrimary(synchronousStandbyNames: string, deadlineMs: number): Promise<Instance> {
    const instance = this.requireInstance();
    this.primaryRestart = new AbortController();
    const fenced = this.primaryRestart.signal;
    this.running = null;
    try {
      await shutDownPrimary(instance, deadlineMs);
      await this.afterShutdown?.(AbortSignal.any([fenced, this.closing.signal]));
    } finally {
      await instance.fence();
    }
    return this.start({ asPrimary: true, synchronousStandbyNames, fenced });
  }

  /**
   * Resolves once a server that `request` promotes accepts SQL. If it locks the sidecar out, it is restarted to restore
   * the sidecar's role: design/sessions.md#lockout
   */
  async promoteStarting(server: StartingServer, request: () => Promise<void>): Promise<void> {
    this.primaryRestart = new AbortController();
    const fenced = AbortSignal.any([this.primaryRestart.signal, this.closing.signal]);
    server.isPromoted = true;
    await request();
    try {
      await server.instance;
    } catch (error) {
      if (!(error instanceof LockedOut)) throw error;
      this.options.warn(await restoreRoleInSingleUserMode(this.options.start, fenced), error);
      await this.start({ asPrimary: true, fenced });
    }
  }

  /** Shuts a primary without clients down cleanly. */
  async stopPrimary(): Promise<void> {
    const instance = this.requireInstance();
    this.running = null;
    await shutDownPrimary(instance, STOP_DEADLINE_MS).finally(() => instance.fence());
  }

  /** A smart shutdown cannot be cancelled. It would reject new clients, and wait for the sidecar's sessions forever. */
  private async endSmartShutdown(): Promise<void> {
    const instance = this.running;
    if (instance === null || (await readPostmasterPid(this.options.start.dataDir))?.status !== "stopping") return;
    if (this.running === instance && instance.observer.alive)
      await this.abandon.run(
        new Failure("MANUAL_STOP", "a smart shutdown was requested outside Quorate", {
          hint: MANUAL_STOP_HINT,
          layout: "open",
        }),
      );
  }

  /** Called when a server turns out not to be in recovery. To the core, this is a crash. */
  async fenceIfPromotedOutside(instance: Instance): Promise<void> {
    if (this.running === instance && !this.maybePrimary) await this.abandon.run(new Error(PROMOTED_OUTSIDE));
  }

  /** Makes the next restart of the primary wait after its shutdown checkpoint, until `release` or fencing. */
  holdAfterShutdown(): { readonly shutDown: Promise<undefined>; readonly release: () => void } {
    const released = new AbortController();
    const shutDown = new Promise<undefined>((resolve) => {
      this.afterShutdown = async (ended) => {
        resolve(undefined);
        const signal = AbortSignal.any([ended, released.signal]);
        if (!signal.aborted) await once(signal, "abort");
      };
    });
    return { shutDown, release: () => released.abort() };
  }

  /** Called for emergency fencing. Another node may be elected, and any further WAL would diverge from its timeline. */
  cancelPrimaryRestart(): void {
    this.primaryRestart.abort(new Error("the primary was fenced during its restart"));
  }

  async fence(): Promise<void> {
    await this.endStart(() => fence({ dataDir: this.options.start.dataDir }));
    const { running } = this;
    this.running = null;
    await (running?.fence() ?? fence({ dataDir: this.options.start.dataDir }));
    this.over();
  }

  /** Ends an operation that waits for a hung server. To the core, this is a crash. */
  readonly abandon = {
    isPossible: () => runningPostmaster(this.options.start.dataDir) !== undefined,
    run: async ({ message }: Error) => {
      await this.fence();
      this.emit("gone", message);
    },
  };

  private over(): void {
    this.promoted = false;
    this.emit("over");
  }

  /** Closes the sidecar's sessions and leaves PostgreSQL running. */
  async detach(): Promise<void> {
    await this.endStart(() => fence({ dataDir: this.options.start.dataDir }));
    const { running } = this;
    this.running = null;
    await running?.detach();
  }
}
