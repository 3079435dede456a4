/**
 * Brings one PgBouncer to the state that `holder.ts` decides on: PAUSE, then the new hosts, RELOAD and RESUME. If the console breaks,
 * everything is done again from the beginning, since PgBouncer may have been restarted meanwhile.
 */
import { explain } from "../platform/errors.js";
import { Console, type ConsolePlace, namesOf, refusalOf, SpareConsole, socketOf } from "./console.js";
import type { DatabaseLine } from "./database_lines.js";
import { type Finding, wrong } from "./finding.js";
import { Guard } from "./guard.js";
import type { Place } from "./heard.js";
import type { ReadName, Targets } from "./hosts_file.js";
import type { Inspection } from "./inspect.js";
import { listenerOn } from "./listener.js";
import { FIRST_LOGINS_MS, Pause, resumeLeftovers, type Scope, serversInUse } from "./pause.js";
import { RouteLoader } from "./route_loader.js";

export interface Wish {
  readonly hold: boolean;
  /** Null: no leader is known yet, and the file stays as it is. */
  readonly targets: Targets | null;
}

export interface PoolerLog {
  /** @param mark the name of the log event. */
  info(text: string, mark?: string): void;
  warn(text: string, mark?: string): void;
}

export interface BouncerOptions {
  readonly console: ConsolePlace;
  readonly file: string;
  readonly reads: readonly ReadName[];
  readonly holdMs: number;
  readonly log: PoolerLog;
  /** Called when the last transaction has ended and none begins. */
  readonly held: () => void;
  /** Called each time PgBouncer has read where the leader is. */
  readonly led?: () => void;
}

const RECONNECT_MS = 250;
/** A PgBouncer that is restarted is back within this time. */
const RESTART_MS = 1_000;
/** Between two attempts to load a configuration that has an error. */
const RELOAD_RETRY_MS = { holding: 1_000, otherwise: 5_000 };

export class Bouncer {
  private wish: Wish = { hold: false, targets: null };
  private console: Console | null = null;
  /** For the next PAUSE. */
  private readonly spare: SpareConsole;
  private readonly route: RouteLoader;
  private pause: Pause | null = null;
  private readonly pausedDatabases = new Set<string>();
  private guard: Guard | null = null;
  private pid: number | null = null;
  /** The leader that clients were sent to last. */
  private led: string | null = null;
  private onFollowers: ReadonlySet<string> = new Set();
  private ownsFallback = true;
  /** Counts pauses and reloads, which outdate an inspection that runs meanwhile. */
  private changes = 0;
  /** The steps that are under way. */
  private working: Promise<void> | null = null;
  private ending = false;
  private closed = false;
  /** Since when the console has been unusable, and why. */
  private down: { readonly sinceMs: number; readonly reason: string } | null = null;

  constructor(private readonly options: BouncerOptions) {
    this.spare = new SpareConsole(options.console);
    this.route = new RouteLoader(options.file, options.reads);
  }

  /** Call it regularly: that also repeats a RELOAD that has failed. */
  want(wish: Wish): void {
    // News that comes while the agent ends would have clients held, and no process to let them go.
    if (this.ending) return;
    this.wish = wish;
    void this.work();
  }

  /** The lines of `--databases`, for the next call of `want`. Null: that file is invalid. */
  useLines(lines: readonly DatabaseLine[] | null): void {
    this.route.lines = lines;
  }

  /** Whether no transaction runs, and none begins. */
  get isHeld(): boolean {
    return this.wish.hold && this.pause?.isDrained === true && this.pause.isComplete;
  }

  /** Whether waiting is in vain: not transactions, but a fault keeps the clients from being held. */
  get cannotHold(): boolean {
    if (this.down !== null) return performance.now() - this.down.sinceMs > RESTART_MS;
    return this.pause?.isDrained === true && !this.pause.isComplete;
  }

  get problems(): readonly Finding[] {
    if (this.down === null) return this.route.problems;
    const what = `could not use PgBouncer's console: ${this.down.reason}`;
    return [wrong("console_unreachable", what, "run quorate pooler --check on that host")];
  }

  /** Who is still in a transaction, for people. A console that breaks is reported elsewhere. */
  async running(): Promise<string> {
    return (await this.pause?.running().catch(() => "")) ?? "";
  }

  /** Its console, if PgBouncer has read where clients are to go now; else null. */
  async onceLed(): Promise<Console | null> {
    await this.working;
    const { targets } = this.wish;
    return targets !== null && this.route.isLoaded(targets) ? this.console : null;
  }

  /** Runs an inspection between changes, and acts on it. @returns null if it did not run, or if a change has outdated it. */
  async observe(inspect: (console: Console, pid: number | null) => Promise<Inspection>): Promise<Inspection | null> {
    await this.working;
    const { console, changes } = this;
    if (console === null || this.pause !== null) return null;
    const inspection = await inspect(console, this.pid).catch((error: unknown) => {
      if (this.console === console) throw error;
      return null;
    });
    if (inspection === null || changes !== this.changes) return null;
    this.ownsFallback = inspection.ownsFallback;
    // Another stamp: the file was replaced, for example from a backup, and may name a former leader.
    if (!inspection.isLoaded || inspection.stamp !== this.route.stamp) this.route.invalidate();
    return inspection;
  }

  /** Lets the clients go, and ends. */
  async close(): Promise<void> {
    this.ending = true;
    this.wish = { ...this.wish, hold: false };
    // Steps under way may have begun to hold the clients.
    await this.working;
    await this.work();
    this.closed = true;
    this.guard?.close();
    this.spare.close();
    await this.console?.close();
  }

  private get scope(): Scope {
    const { onFollowers, ownsFallback } = this;
    const reads = this.options.reads.map(({ name }) => name);
    return { leader: this.wish.targets?.leader ?? null, reads, onFollowers, ownsFallback };
  }

  private work(): Promise<void> {
    if (this.closed) return Promise.resolve();
    this.working ??= this.steps().finally(() => {
      this.working = null;
    });
    return this.working;
  }

  private async steps(): Promise<void> {
    try {
      while (await this.next());
      if (this.console === null) return;
      if (this.down !== null) this.options.log.info("leads the clients of PgBouncer again");
      this.down = null;
    } catch (error) {
      this.failed(explain(error));
    }
  }

  /** Takes one step, and returns whether there may be another. */
  private async next(): Promise<boolean> {
    const console = this.console ?? (await this.connect());
    const { wish, pause } = this;
    const { hold, targets } = wish;
    if (hold) {
      if (pause !== null) return false;
      await this.beginPause(console);
      return true;
    }
    if (targets !== null && this.route.isDue(targets, RELOAD_RETRY_MS[pause === null ? "otherwise" : "holding"])) {
      await this.load(console, targets);
      return true;
    }
    if (pause === null) return false;
    // Clients that continued now would reach the former leader.
    const isStale = targets !== null && !this.route.isLoaded(targets) && !isSame(targets.leader, pause.leader);
    if (isStale && this.holdLeftMs(pause) > 0) return false;
    await this.endPause(pause);
    return true;
  }

  private holdLeftMs({ sinceMs }: Pause): number {
    return this.ending ? 0 : sinceMs + this.options.holdMs - performance.now();
  }

  private async load(console: Console, targets: Targets): Promise<void> {
    this.changes++;
    if (!(await this.route.load(console, targets))) return;
    const before = this.led;
    this.led = `${targets.leader.host}:${targets.leader.port}`;
    this.options.led?.();
    this.options.log.info(`clients go to ${this.led}${this.readsGo(targets)}`, "route_loaded");
    // What an agent finds at its start may lead to the same leader under another name.
    if (before !== this.led && (before !== null || this.pause !== null)) await this.endStuck(console);
    this.onFollowers = new Set(targets.readers.length === 0 ? [] : this.options.reads.map(({ name }) => name));
  }

  /** The file changes with the followers too, if it leads there. */
  private readsGo({ readers }: Targets): string {
    if (this.options.reads.length === 0) return "";
    return `, reads to ${readers.length === 0 ? "it as well" : readers.map(({ host }) => host).join(" and ")}`;
  }

  private async connect(): Promise<Console> {
    const console = await Console.open(this.options.console);
    this.console = console;
    void console.ended.then((reason) => {
      if (this.console === console && !this.closed) this.failed(reason);
    });
    await resumeLeftovers(console, this.scope, this.pausedDatabases);
    this.guard?.free();
    this.guard?.close();
    await this.setGuard();
    this.spare.keep();
    return console;
  }

  private async setGuard(): Promise<void> {
    const socket = socketOf(this.options.console);
    const bouncer = await listenerOn(socket);
    this.pid = bouncer?.pid ?? null;
    this.guard = bouncer === null ? null : Guard.watch(bouncer, socket);
    const missing =
      bouncer === null
        ? ["the process of PgBouncer is not found", "run both as the same user, in one container"]
        : this.guard?.runs === true
          ? null
          : ["bash cannot be started", "install it"];
    if (missing !== null)
      this.options.log.warn(
        `${missing[0]}, so nothing lets the clients go if this agent dies while it holds them; next: ${missing[1]}`,
      );
  }

  private async beginPause(console: Console): Promise<void> {
    if (this.guard?.runs === false) await this.setGuard();
    const { spare, guard, scope, pausedDatabases: paused } = this;
    const { log, held: drained, holdMs } = this.options;
    const failed = (reason: string) => this.failed(reason);
    const pause = new Pause({ console, spare, guard, scope, paused, warn: (text) => log.warn(text), drained, failed });
    this.pause = pause;
    this.changes++;
    guard?.hold(holdMs / 1000);
    await pause.begin();
    log.info("holds the clients", "clients_paused");
  }

  private async endPause(pause: Pause): Promise<void> {
    // Before RESUME: a leader that asks meanwhile must not be told that clients are held.
    this.pause = null;
    // Only the guard could end a SUSPEND if the console broke.
    const logInFirst = this.guard?.runs === true && this.holdLeftMs(pause) > FIRST_LOGINS_MS;
    const resumed = await pause.end(logInFirst).finally(() => pause.close());
    this.spare.keep();
    this.guard?.free();
    if (resumed) this.options.log.info("lets the clients go on", "clients_resumed");
    else
      this.options.log.warn(
        "could not resume PgBouncer: it began to shut down while it was paused; next: send it a second SIGTERM, so that its clients reconnect",
      );
  }

  /**
   * A frozen or unplugged leader closes no connection, and clients in a transaction or session there would wait for ever. PgBouncer
   * marks connections that lead elsewhere than its file says.
   */
  private async endStuck(console: Console): Promise<void> {
    const left = (await serversInUse(console, this.scope)).filter((server) => String(server.close_needed) !== "0");
    const stuck = new Set(left.map(({ link }) => link));
    if (stuck.size === 0) return;
    for (const client of await console.ask("SHOW CLIENTS")) {
      if (!stuck.has(client.ptr)) continue;
      if (client.id === undefined)
        return this.options.log.warn(
          `${namesOf([client])} is still connected to the former leader, and may wait until TCP gives up; next: PgBouncer 1.24 or newer ends such clients`,
        );
      // A refusal means that the client has disconnected meanwhile.
      await refusalOf(console, `KILL_CLIENT ${String(client.id)}`);
    }
  }

  private failed(reason: string): void {
    const { console, pause } = this;
    this.console = null;
    this.pause = null;
    this.route.invalidate();
    // The guard stays until PgBouncer has received RESUME: nothing else lets the clients go if it does not answer this agent.
    void console?.close();
    pause?.close();
    this.spare.close();
    if (this.closed) return;
    if (reason !== this.down?.reason)
      this.options.log.warn(
        `cannot lead the clients of PgBouncer: ${reason}; next: quorate pooler --check says what is missing`,
      );
    this.down = { sinceMs: this.down?.sinceMs ?? performance.now(), reason };
    setTimeout(() => void this.work(), RECONNECT_MS);
  }
}

const isSame = (a: Place, b: Place | null) => a.host === b?.host && a.port === b.port;
