/**
 * Brings one PgBouncer to what `holder.ts` wishes: PAUSE, then the new hosts, RELOAD and RESUME. Whatever fails is done again from
 * the beginning, since PgBouncer may have been restarted meanwhile.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Console, type ConsolePlace, namesOf, type Row } from "./console.js";
import { awaitFirstLogins, FIRST_LOGINS_MS, lacksServers } from "./first_logins.js";
import { Guard } from "./guard.js";
import { hostsText, type ReadName, type Targets, writeHosts } from "./hosts_file.js";
import { listenerOn } from "./listener.js";
import { SpareConsole } from "./spare_console.js";

export interface Wish {
  readonly hold: boolean;
  /** Null: no leader is known yet, and the file stays as it is. */
  readonly targets: Targets | null;
}

export interface PoolerLog {
  info(text: string): void;
  warn(text: string): void;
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

const AGAIN_MS = 250;
const LOOK_EVERY_MS = 100;

export class Bouncer {
  private wish: Wish = { hold: false, targets: null };
  private orders: Console | null = null;
  /** For the next PAUSE. */
  private readonly spare: SpareConsole;
  /** The console that gave PAUSE, which answers only when the last transaction is over. */
  private pausing: Console | null = null;
  private guard: Guard | null = null;
  /** What PgBouncer has read since this agent leads it; null: it is not known. */
  private loaded: string | null = null;
  /** The leader that clients were sent to last. */
  private led: string | null = null;
  /** The databases that lead to followers: transactions there run on while the leader changes. */
  private apart: ReadonlySet<unknown> = new Set();
  private paused = false;
  private pausedAtMs = 0;
  /** The steps that are under way. */
  private working: Promise<void> | null = null;
  private ending = false;
  private closed = false;
  private trouble = "";

  constructor(private readonly options: BouncerOptions) {
    this.spare = new SpareConsole(options.console);
  }

  want(wish: Wish): void {
    // News that comes while the agent ends would have clients held, and no process to let them go.
    if (this.ending) return;
    this.wish = wish;
    void this.work();
  }

  /** Whether no transaction runs, and none begins. */
  get isHeld(): boolean {
    return this.paused && this.wish.hold;
  }

  /** Who is still in a transaction, for people. */
  async running(): Promise<string> {
    const clients = (await this.orders?.ask("SHOW CLIENTS").catch(() => [])) ?? [];
    return namesOf(clients.filter((client) => client.database !== "pgbouncer" && this.isAtLeader(client)));
  }

  /** Its console, if PgBouncer has read where clients are to go now; else null. */
  async onceLed(): Promise<Console | null> {
    await this.working;
    const { targets } = this.wish;
    return targets !== null && this.loaded === hostsText(targets, this.options.reads) ? this.orders : null;
  }

  /** Lets the clients go, and ends. */
  async close(): Promise<void> {
    this.ending = true;
    this.wish = { ...this.wish, hold: false };
    // Steps under way may have begun to hold the clients.
    await this.working;
    await this.work();
    // A file that cannot be written keeps no client.
    this.wish = { hold: false, targets: null };
    await this.work();
    this.closed = true;
    this.guard?.close();
    this.spare.close();
    await this.orders?.close();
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
      if (this.trouble !== "") this.options.log.info("leads the clients of PgBouncer again");
      this.trouble = "";
    } catch (error) {
      this.failed(error instanceof Error ? error.message : String(error));
    }
  }

  /** Takes one step, and returns whether there may be another. */
  private async next(): Promise<boolean> {
    const orders = this.orders ?? (await this.connect());
    const { hold, targets } = this.wish;
    if (hold) {
      if (this.pausing !== null) return false;
      await this.pause();
      return true;
    }
    const text = targets === null ? null : hostsText(targets, this.options.reads);
    if (targets !== null && text !== null && text !== this.loaded) {
      await writeHosts(this.options.file, text);
      await orders.ask("RELOAD");
      this.loaded = text;
      this.options.led?.();
      this.options.log.info(`clients go to ${targets.leader.host}:${targets.leader.port}${this.readsGo(targets)}`);
      const { host, port } = targets.leader;
      const before = this.led;
      this.led = `${host}:${port}`;
      // What an agent finds at its start may lead to the same leader under another name.
      if (before !== this.led && (before !== null || this.pausing !== null)) await this.endStuck(orders);
      this.apart = new Set(targets.readers.length === 0 ? [] : this.options.reads.map(({ name }) => name));
      return true;
    }
    if (this.pausing === null) return false;
    await this.resume(orders);
    return true;
  }

  /** The file changes with the followers too, if it leads there. */
  private readsGo({ readers }: Targets): string {
    if (this.options.reads.length === 0) return "";
    return `, reads to ${readers.length === 0 ? "it as well" : readers.map(({ host }) => host).join(" and ")}`;
  }

  private async connect(): Promise<Console> {
    const orders = await Console.open(this.options.console);
    this.orders = orders;
    void orders.ended.then((reason) => {
      if (this.orders === orders && !this.closed) this.failed(reason);
    });
    // An earlier agent may have left it paused.
    await letGo(orders);
    this.guard?.free();
    this.guard?.close();
    await this.setGuard();
    this.spare.keep();
    return orders;
  }

  private async setGuard(): Promise<void> {
    const { folder, port } = this.options.console;
    const bouncer = await listenerOn(join(folder, `.s.PGSQL.${port}`));
    this.guard = bouncer === null ? null : Guard.watch(bouncer);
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

  private async pause(): Promise<void> {
    if (this.guard?.runs === false) await this.setGuard();
    const pausing = await this.spare.take();
    this.pausing = pausing;
    this.pausedAtMs = performance.now();
    this.guard?.hold(this.options.holdMs / 1000);
    this.options.log.info("holds the clients");
    pausing.ask("PAUSE").then(
      () => this.nowHeld(pausing),
      (error: Error) => {
        if (this.pausing === pausing) this.failed(`PAUSE: ${error.message}`);
      },
    );
    if (this.apart.size > 0) void this.awaitLeader(pausing);
  }

  private nowHeld(pausing: Console): void {
    if (this.pausing !== pausing || this.paused) return;
    this.paused = true;
    this.options.held();
  }

  /** PAUSE waits for all transactions, also for a long report on a follower. */
  private async awaitLeader(pausing: Console): Promise<void> {
    // PgBouncer reads its connections in any order, so the first look may be earlier than PAUSE.
    for (let looks = 1; this.pausing === pausing && !this.paused; looks++) {
      await sleep(LOOK_EVERY_MS);
      const servers = await this.orders?.ask("SHOW SERVERS").catch(() => null);
      if (servers == null) return;
      if (looks > 1 && !servers.some((server) => this.isAtLeader(server))) this.nowHeld(pausing);
    }
  }

  /** Whether this client or server is in a transaction that a change of the leader ends. */
  private isAtLeader({ link, database }: Row): boolean {
    return link !== "" && !this.apart.has(database);
  }

  private async resume(orders: Console): Promise<void> {
    const { pausing } = this;
    // Before PgBouncer hears it: a leader that asks meanwhile must not hear that clients are held.
    this.pausing = null;
    this.paused = false;
    await this.logInFirst(orders)
      .then(() => letGo(orders))
      .finally(() => pausing?.close());
    this.spare.keep();
    this.guard?.free();
    this.options.log.info("lets the clients go on");
  }

  /** A suspended PgBouncer takes no new console, so only the guard could help if this one broke. */
  private async logInFirst(orders: Console): Promise<void> {
    const hasTime = performance.now() - this.pausedAtMs + FIRST_LOGINS_MS < this.options.holdMs;
    if (this.ending || !hasTime || this.guard?.runs !== true || !(await lacksServers(orders))) return;
    const spare = await this.spare.take();
    this.guard.hold(FIRST_LOGINS_MS / 1000);
    await letGo(orders)
      .then(() => awaitFirstLogins(orders, spare))
      .finally(() => spare.close());
  }

  /**
   * A frozen or unplugged leader closes no connection, and clients in a transaction there would wait for ever. PgBouncer marks
   * connections that lead elsewhere than its file says.
   */
  private async endStuck(orders: Console): Promise<void> {
    const servers = await orders.ask("SHOW SERVERS");
    const left = servers.filter((server) => this.isAtLeader(server) && String(server.close_needed) !== "0");
    const stuck = new Set(left.map(({ link }) => link));
    if (stuck.size === 0) return;
    for (const client of await orders.ask("SHOW CLIENTS")) {
      if (!stuck.has(client.ptr)) continue;
      if (client.id === undefined)
        return this.options.log.warn(
          `${namesOf([client])} is in a transaction on a leader that is gone, and may wait until TCP gives up; next: PgBouncer 1.24 or newer ends such clients`,
        );
      await orders.ask(`KILL_CLIENT ${String(client.id)}`);
    }
  }

  private failed(reason: string): void {
    const { orders, pausing } = this;
    this.orders = null;
    this.pausing = null;
    this.paused = false;
    // It may have been restarted, or have missed a RELOAD.
    this.loaded = null;
    // The guard stays until PgBouncer has heard RESUME: nothing else lets the clients go if it does not answer this agent.
    void orders?.close();
    void pausing?.close();
    this.spare.close();
    if (this.closed) return;
    if (reason !== this.trouble)
      this.options.log.warn(
        `cannot lead the clients of PgBouncer: ${reason}; next: quorate pooler --check says what is missing`,
      );
    this.trouble = reason;
    setTimeout(() => void this.work(), AGAIN_MS);
  }
}

async function letGo(orders: Console): Promise<void> {
  await orders.ask("RESUME").catch((error: Error) => {
    // The guard or a person was faster.
    if (!/not paused/.test(error.message)) throw error;
  });
}
