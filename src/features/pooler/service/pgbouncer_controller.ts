/**
 * Drives one PgBouncer to the state chosen by the routing logic: PAUSE, write the new hosts, RELOAD, RESUME. If the
 * console connection fails, the whole sequence is repeated, because PgBouncer may have been restarted.
 */

import { withHint } from "../../../core/failure.js";
import { errorMessage } from "../../../platform/errors.js";
import type { HostPort } from "../decide/node_view.js";
import { Console, type ConsoleAddress, formatClients, readSettings, SpareConsole, socketOf } from "./console.js";
import type { DatabaseLine } from "./database_lines.js";
import { errorFinding, type Finding } from "./finding.js";
import { Guard } from "./guard.js";
import type { ReadName, Targets } from "./hosts_file.js";
import type { Inspection } from "./inspect.js";
import { killAfterLogins } from "./kill_database.js";
import { listenerOn } from "./listener.js";
import { argumentOf, Pause, resumeDatabases, resumeLeftovers, type Scope } from "./pause.js";
import type { Placeholder } from "./placeholder.js";
import { RouteLoader } from "./route_loader.js";
import { awaitNoLogins, awaitReplacements, FIRST_LOGINS_MS, SLOW_LOGINS_MS } from "./server_logins.js";
import { DeadServers, exceptOnePerPool, killClientsOf, serverAddress, staleServers } from "./stale_clients.js";
import { TlsFiles } from "./tls_files.js";

export interface DesiredState {
  readonly hold: boolean;
  /** The leader has requested the pause, and serves clients until then. */
  readonly isPlanned?: boolean;
  /** Null: no leader is known yet, and the include file is left unchanged. */
  readonly targets: Targets | null;
}

export interface PoolerLog {
  /** @param mark the name of the log event. */
  info(text: string, mark?: string): void;
  warn(text: string, mark?: string): void;
}

export interface PgBouncerOptions {
  readonly console: ConsoleAddress;
  readonly file: string;
  readonly reads: readonly ReadName[];
  readonly holdMs: number;
  readonly log: PoolerLog;
  /** Called when the last transaction has ended and no new one can begin. */
  readonly onPaused: () => void;
  /** Called each time PgBouncer has loaded the leader's address. */
  readonly onRouted?: () => void;
}

const RECONNECT_MS = 250;
/** The time allowed for a restart of PgBouncer. */
const RESTART_MS = 1_000;
/** Interval between attempts to load an invalid configuration. */
const RELOAD_RETRY_MS = { holding: 1_000, otherwise: 5_000 };

export class PgBouncerController {
  private desired: DesiredState = { hold: false, targets: null };
  private console: Console | null = null;
  /** For the next PAUSE. */
  private readonly spare: SpareConsole;
  private readonly route: RouteLoader;
  private readonly tlsFiles = new TlsFiles();
  private readonly deadServers = new DeadServers();
  private pause: Pause | null = null;
  private readonly pausedDatabases = new Set<string>();
  private guard: Guard | null = null;
  private pid: number | null = null;
  /** The address of the leader that clients were last routed to. */
  private routedAddress: string | null = null;
  private onFollowers: ReadonlySet<string> = new Set();
  private ownsFallback = true;
  /** The scope before the last leader change, while clients remain on the former leader. */
  private staleScope: Scope | null = null;
  /** False once this PgBouncer has rejected SUSPEND as an unknown command. */
  private hasSuspend = true;
  /** Counts pauses and reloads, which invalidate a concurrent inspection. */
  private changes = 0;
  /** The reconciliation in progress. */
  private reconciling: Promise<void> | null = null;
  private closing = false;
  private closed = false;
  /** Since when the console has been unusable, and why. */
  private down: { readonly sinceMs: number; readonly reason: string } | null = null;

  /** @param placeholder null if the include file existed before, or once PgBouncer has loaded a leader's address. */
  constructor(
    private readonly options: PgBouncerOptions,
    private placeholder: Placeholder | null = null,
  ) {
    this.spare = new SpareConsole(options.console);
    this.route = new RouteLoader(options.file, options.reads);
  }

  /** Sets the desired state. Call it periodically, which also retries a failed RELOAD. */
  setDesiredState(desired: DesiredState): void {
    // A pause that began during shutdown would leave no process to resume the clients.
    if (this.closing) return;
    this.desired = desired;
    void this.reconcile();
  }

  /** Sets the lines of `--databases` for the next call of `setDesiredState`. Null: that file is invalid. */
  useLines(lines: readonly DatabaseLine[] | null): void {
    this.route.lines = lines;
  }

  /** Writes the include file with which PgBouncer can start. */
  writePlaceholder(): void {
    this.placeholder?.open(this.route.lines ?? []);
  }

  /** Whether clients are paused and no transaction is running. */
  get isPaused(): boolean {
    return this.desired.hold && this.pause?.isDrained === true && this.pause.isComplete;
  }

  /** Whether a fault, rather than an open transaction, prevents the pause, so that waiting is pointless. */
  get cannotPause(): boolean {
    if (this.down !== null) return performance.now() - this.down.sinceMs > RESTART_MS;
    return this.pause?.isDrained === true && !this.pause.isComplete;
  }

  get problems(): readonly Finding[] {
    const { problem } = this.tlsFiles;
    if (this.down === null) return [...this.route.problems, ...(problem === null ? [] : [problem])];
    if (this.isAwaitingStart) return [];
    const what = `could not use PgBouncer's console: ${this.down.reason}`;
    return [errorFinding("console_unreachable", what, "run quorate pooler --check on that host")];
  }

  /** A PgBouncer that needs the placeholder starts after the agent. */
  private get isAwaitingStart(): boolean {
    return this.placeholder !== null && this.desired.hold && this.pid === null;
  }

  /** Describes the clients that are still in a transaction. Console failures are reported elsewhere. */
  async describeTransactions(): Promise<string> {
    return (await this.pause?.describeTransactions().catch(() => "")) ?? "";
  }

  /** Returns the console if PgBouncer has loaded the current route, otherwise null. */
  async consoleIfRouted(): Promise<Console | null> {
    await this.reconciling;
    const { targets } = this.desired;
    return targets !== null && this.route.isLoaded(targets) ? this.console : null;
  }

  /**
   * Runs an inspection between changes and applies its result. @returns null if it did not run, or if a change
   * invalidated it.
   */
  async observe(inspect: (console: Console, pid: number | null) => Promise<Inspection>): Promise<Inspection | null> {
    await this.reconciling;
    const { console, changes } = this;
    if (console === null || this.pause !== null) return null;
    const inspection = await this.probeStaleServers(console)
      .then(() => inspect(console, this.pid))
      .catch((error: unknown) => {
        if (this.console === console) throw error;
        return null;
      });
    if (inspection === null || changes !== this.changes) return null;
    this.ownsFallback = inspection.ownsFallback;
    this.route.adaptTo(inspection);
    // A different stamp means that the file was replaced, for example from a backup, and may name a former leader.
    if (!inspection.isLoaded || inspection.stamp !== this.route.stamp) this.route.invalidate();
    return inspection;
  }

  /** Makes PgBouncer load new certificates and passwords. During a leader change, this is left to the next call. */
  async reloadTlsFiles(): Promise<void> {
    const console = await this.consoleIfRouted();
    if (console === null || this.pause !== null) return;
    const reloaded = await this.tlsFiles.reloadIfChanged(console, this.pid).catch((error: unknown) => {
      if (this.console === console) throw error;
      return false;
    });
    if (reloaded)
      this.options.log.info("reloaded PgBouncer because its TLS files or auth_file changed", "pgbouncer_tls_reloaded");
  }

  /** Resumes the clients and shuts down. */
  async close(): Promise<void> {
    this.closing = true;
    this.desired = { ...this.desired, hold: false };
    // A reconciliation in progress may have started a pause.
    await this.reconciling;
    await this.reconcile();
    this.closed = true;
    this.deadServers.reset();
    this.placeholder?.close();
    this.guard?.close();
    this.spare.close();
    // An inspection in progress must not report the closed connection.
    const { console } = this;
    this.console = null;
    await console?.close();
  }

  private get scope(): Scope {
    const { onFollowers, ownsFallback } = this;
    const reads = this.options.reads.map(({ name }) => name);
    return { leader: this.desired.targets?.leader ?? null, reads, onFollowers, ownsFallback };
  }

  private reconcile(): Promise<void> {
    if (this.closed) return Promise.resolve();
    this.reconciling ??= this.runSteps().finally(() => {
      this.reconciling = null;
    });
    return this.reconciling;
  }

  private async runSteps(): Promise<void> {
    try {
      while (await this.step());
      if (this.console === null) return;
      if (this.down !== null) this.options.log.info("connected to the PgBouncer console");
      this.down = null;
    } catch (error) {
      this.failed(errorMessage(error));
    }
  }

  /** Performs one step and returns whether another may be needed. */
  private async step(): Promise<boolean> {
    const console = this.console ?? (await this.connect());
    const { desired, pause } = this;
    const { hold, targets } = desired;
    if (this.staleScope !== null && (hold || pause === null)) {
      await this.killLastStaleClients(console, this.staleScope);
      return true;
    }
    if (hold) {
      if (pause !== null) return false;
      if (desired.isPlanned === true) await awaitNoLogins(console);
      await this.beginPause(console);
      return true;
    }
    if (targets !== null && this.route.isDue(targets, RELOAD_RETRY_MS[pause === null ? "otherwise" : "holding"])) {
      await this.load(console, targets);
      return true;
    }
    if (pause === null) return this.closeDeadConnections(console);
    // Clients resumed now would reach the former leader.
    const isStale = targets !== null && !this.route.isLoaded(targets) && !isSameAddress(targets.leader, pause.leader);
    if (isStale && this.pauseRemainingMs(pause) > 0) return false;
    await this.endPause(pause);
    return true;
  }

  private pauseRemainingMs({ sinceMs }: Pause): number {
    return this.closing ? 0 : sinceMs + this.options.holdMs - performance.now();
  }

  private async load(console: Console, targets: Targets): Promise<void> {
    this.changes++;
    await this.placeholder?.written;
    if (!(await this.route.load(console, targets))) return;
    this.placeholder?.close();
    this.placeholder = null;
    const before = this.routedAddress;
    this.routedAddress = `${targets.leader.host}:${targets.leader.port}`;
    this.options.onRouted?.();
    this.options.log.info(`routing clients to ${this.routedAddress}${this.describeReadRoute(targets)}`, "route_loaded");
    // At startup, existing connections may go to the same leader under another host name.
    if (before !== this.routedAddress && (before !== null || this.pause !== null)) await this.killStaleClients(console);
    this.deadServers.reset();
    await this.probeStaleServers(console);
    this.onFollowers = new Set(targets.readers.length === 0 ? [] : this.options.reads.map(({ name }) => name));
  }

  /** With `--reads`, the include file also changes when the followers do. */
  private describeReadRoute(targets: Targets): string {
    const { readers } = this.route.usableTargets(targets);
    if (this.options.reads.length === 0) return "";
    return `, reads to ${readers.length === 0 ? "the same server" : readers.map(({ host }) => host).join(" and ")}`;
  }

  private async connect(): Promise<Console> {
    const console = await Console.open(this.options.console);
    this.console = console;
    this.hasSuspend = true;
    void console.ended.then((reason) => {
      if (this.console === console && !this.closed) this.failed(reason);
    });
    await resumeLeftovers(console, this.scope, this.pausedDatabases);
    this.guard?.disarm();
    this.guard?.close();
    await this.setGuard();
    if (this.options.reads.length > 0) this.route.adaptTo(await readSettings(console));
    // The route is loaded after each connect, and with it the files.
    await this.tlsFiles.remember(console, this.pid);
    this.spare.prepare();
    return console;
  }

  private async setGuard(): Promise<void> {
    const socket = socketOf(this.options.console);
    const bouncer = await listenerOn(socket);
    this.pid = bouncer?.pid ?? null;
    this.guard = bouncer === null ? null : Guard.watch(bouncer, socket);
    const missing =
      bouncer === null
        ? [
            "could not find the PgBouncer process",
            "run PgBouncer and quorate pooler as the same user, in the same container",
          ]
        : this.guard?.isRunning === true
          ? null
          : ["could not start bash", "install bash"];
    if (missing !== null)
      this.options.log.warn(
        withHint(`${missing[0]}: clients will stay paused if this agent dies during a pause`, missing[1]),
      );
  }

  private async beginPause(console: Console): Promise<void> {
    if (this.guard?.isRunning === false) await this.setGuard();
    const { spare, guard, scope, pausedDatabases: paused } = this;
    const { log, onPaused, holdMs } = this.options;
    const failed = (reason: string) => this.failed(reason);
    const suspendFailed = (reason: string) => this.suspendFailed(reason);
    const warn = (text: string) => log.warn(text);
    const pause = new Pause({ console, spare, guard, scope, paused, warn, onPaused, suspendFailed, failed });
    this.pause = pause;
    this.changes++;
    guard?.arm(holdMs / 1000);
    await pause.begin();
    log.info("paused client connections", "clients_paused");
  }

  private async endPause(pause: Pause): Promise<void> {
    // Cleared before RESUME, so that clients are not reported as paused to a leader in the meantime.
    this.pause = null;
    const loginsMs = Math.min(SLOW_LOGINS_MS, this.pauseRemainingMs(pause));
    // Only the guard could end a SUSPEND if the console connection failed.
    const logInFirst = this.hasSuspend && this.guard?.isRunning === true && loginsMs > FIRST_LOGINS_MS;
    const resumed = await pause.end(logInFirst, loginsMs).finally(() => pause.close());
    this.spare.prepare();
    this.guard?.disarm();
    if (resumed) this.options.log.info("resumed client connections", "clients_resumed");
    else
      this.options.log.warn(
        withHint(
          "could not resume PgBouncer: it began to shut down while paused",
          "send PgBouncer a second SIGTERM, so that its clients reconnect",
        ),
      );
  }

  private suspendFailed(reason: string): void {
    if (/invalid command/.test(reason)) this.hasSuspend = false;
    this.options.log.warn(
      withHint(
        `could not suspend PgBouncer for its first logins to the leader: ${reason}. After a failover, a client that ` +
          "begins a transaction during these logins may be disconnected",
        "retry after SQLSTATE 08P01",
      ),
      "pgbouncer_suspend_failed",
    );
  }

  /**
   * Transactions on a former leader cannot commit, whether or not it responds. One in each pool stays until the first
   * login to the new leader, because only a pool without servers rejects clients.
   */
  private async killStaleClients(console: Console): Promise<void> {
    const servers = await staleServers(console, this.scope);
    this.staleScope = servers.length > 0 ? this.scope : null;
    await killClientsOf(console, exceptOnePerPool(servers));
  }

  private async killLastStaleClients(console: Console, scope: Scope): Promise<void> {
    this.staleScope = null;
    await awaitReplacements(console, await staleServers(console, scope), () => this.desired.hold);
    const remaining = await killClientsOf(console, await staleServers(console, scope));
    if (remaining.length > 0)
      this.options.log.warn(
        withHint(
          `client ${formatClients(remaining)} is still connected to the former leader`,
          "upgrade to PgBouncer 1.24 or later, which can disconnect such clients immediately",
        ),
      );
  }

  /** Includes the connections to standbys. */
  private allStaleServers(console: Console) {
    return staleServers(console, { ...this.scope, onFollowers: new Set() });
  }

  private async probeStaleServers(console: Console): Promise<void> {
    const servers = await this.allStaleServers(console);
    const { targets } = this.desired;
    if (targets !== null && this.route.isLoaded(targets)) this.deadServers.probe(servers, targets);
  }

  /** @returns whether a dead server was found. */
  private async closeDeadConnections(console: Console): Promise<boolean> {
    const dead = this.deadServers.take();
    if (dead.length === 0) return false;
    const servers = (await this.allStaleServers(console)).filter((server) => dead.includes(serverAddress(server)));
    const blocked = new Set((await killClientsOf(console, servers)).map(({ database }) => database));
    for (const { name, paused } of await console.query("SHOW DATABASES"))
      if (blocked.has(name) && !/\p{Cc}/u.test(String(name)))
        await this.killDatabase(console, String(name), Number(paused) !== 0);
    return true;
  }

  /** KILL also pauses the database. @param staysPaused the administrator or a drain has paused it. */
  private async killDatabase(console: Console, name: string, staysPaused: boolean): Promise<void> {
    this.changes++;
    if (!staysPaused) {
      this.pausedDatabases.add(name);
      this.guard?.addDatabase(argumentOf(name));
      this.guard?.addReload();
      this.guard?.arm(this.options.holdMs / 1000);
    }
    const refusal = await killAfterLogins(console, name);
    await resumeDatabases(console, this.pausedDatabases);
    this.guard?.disarm();
    const clients = `all clients of database ${JSON.stringify(name)} to free its connections to a dead server`;
    this.options.log.warn(
      withHint(
        refusal === null ? `disconnected ${clients}` : `could not disconnect ${clients}: ${refusal}`,
        "upgrade to PgBouncer 1.24 or later, which can disconnect only the affected clients",
      ),
    );
  }

  private failed(reason: string): void {
    const { console, pause } = this;
    this.console = null;
    this.pause = null;
    this.route.invalidate();
    // Keep the guard until PgBouncer has received RESUME: if the console stays unreachable, only the guard can resume
    // the clients.
    void console?.close();
    pause?.close();
    this.spare.close();
    if (this.closed) return;
    const isExpected = this.isAwaitingStart && /\b(ENOENT|ECONNREFUSED)\b/.test(reason);
    if (isExpected && this.down === null) this.options.log.info("waiting for PgBouncer to start");
    if (!isExpected && reason !== this.down?.reason)
      this.options.log.warn(
        withHint(
          `could not control PgBouncer: ${reason}. Clients may not be redirected after a leader change`,
          "run quorate pooler --check",
        ),
      );
    this.down = { sinceMs: this.down?.sinceMs ?? performance.now(), reason };
    setTimeout(() => void this.reconcile(), RECONNECT_MS);
  }
}

const isSameAddress = (a: HostPort, b: HostPort | null) => a.host === b?.host && a.port === b.port;
