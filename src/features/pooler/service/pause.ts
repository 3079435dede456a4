/**
 * Pauses the clients of the cluster's databases, and reports when their transactions have ended.
 *
 * A global PAUSE also covers databases that the fallback has not created yet, so it is used when PgBouncer serves only
 * this cluster. Otherwise each database is paused by name. In either case, waiting for PAUSE to return is not
 * sufficient: it also waits for clients in session mode, which keep their server connection until they disconnect, and
 * for readers on followers.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { errorMessage } from "../../../platform/errors.js";
import type { HostPort } from "../decide/node_view.js";
import {
  type Console,
  ensureCommand,
  formatClients,
  poolOf,
  type Row,
  type SpareConsole,
  tryCommand,
} from "./console.js";
import type { Guard } from "./guard.js";
import { MARKER } from "./hosts_file.js";
import { FIRST_LOGINS_MS, poolsWithoutServers, suspendForLogins } from "./server_logins.js";

/** What distinguishes the cluster's databases from those on other servers. */
export interface Scope {
  readonly leader: HostPort | null;
  /** The databases of `--reads`. */
  readonly reads: readonly string[];
  /** Those currently routed to followers. Their transactions continue during a leader change. */
  readonly onFollowers: ReadonlySet<string>;
  /** False: the fallback `*` is the administrator's. */
  readonly ownsFallback: boolean;
}

/** @param databases of SHOW DATABASES. @returns those of the cluster, the marker first. */
function clusterDatabases(databases: readonly Row[], { leader, reads }: Scope): readonly Row[] {
  const marker = databases.filter(({ name }) => name === MARKER);
  const leaders = [...marker, ...(leader === null ? [] : [leader])];
  const isOfCluster = ({ name, host, port }: Row) =>
    reads.includes(String(name)) || leaders.some((at) => at.host === host && Number(at.port) === Number(port));
  return [...marker, ...databases.filter((row) => row.name !== MARKER && isOfCluster(row))];
}

/** The server connections that a client is using in a database of the leader. */
export async function serversInUse(console: Console, scope: Scope): Promise<readonly Row[]> {
  const names = new Set(clusterDatabases(await console.query("SHOW DATABASES"), scope).map(({ name }) => name));
  return (await console.query("SHOW SERVERS")).filter(
    ({ link, database }) => link !== "" && names.has(database) && !scope.onFollowers.has(String(database)),
  );
}

export interface PauseOptions {
  readonly console: Console;
  readonly spare: SpareConsole;
  readonly guard: Guard | null;
  readonly scope: Scope;
  /** The databases that this agent has paused by name. The set survives a console failure. */
  readonly paused: Set<string>;
  readonly warn: (text: string) => void;
  /** Called when the last transaction has ended. */
  readonly onPaused: () => void;
  readonly suspendFailed: (reason: string) => void;
  readonly failed: (reason: string) => void;
}

const POLL_EVERY_MS = 25;
/** PAUSE returns immediately for an idle database, and its console can then be reused for the next one. */
const IDLE_RESPONSE_MS = 2;
/** SUSPEND also delays the databases on other servers. */
const FIRST_LOGINS_SHARED_MS = 100;

export class Pause {
  readonly sinceMs = performance.now();
  isDrained = false;
  private isGlobal = false;
  private isOver = false;
  /** Each has sent a PAUSE that may not have returned yet. */
  private readonly consoles: Console[] = [];
  private idle: Console | null = null;
  private readonly unpausable = new Set<string>();
  private watching: Promise<void> = Promise.resolve();

  constructor(private readonly options: PauseOptions) {}

  /** False: some database could not be paused. */
  get isComplete(): boolean {
    return this.unpausable.size === 0;
  }

  get leader(): HostPort | null {
    return this.options.scope.leader;
  }

  async begin(): Promise<void> {
    const { console, scope, failed } = this.options;
    const [resumable, databases] = await Promise.all([resumeAll(console), console.query("SHOW DATABASES")]);
    const clusterRows = clusterDatabases(databases, scope);
    const isShared =
      !scope.ownsFallback || databases.some((row) => row.name !== "pgbouncer" && !clusterRows.includes(row));
    this.isGlobal = resumable && !isShared;
    const fail = (error: unknown) => {
      if (!this.isOver) failed(`PAUSE: ${errorMessage(error)}`);
    };
    if (this.isGlobal) (await this.take()).query("PAUSE").then(() => this.onPaused(), fail);
    else await this.pauseEach(clusterRows);
    this.watching = this.watch().catch(fail);
  }

  /** Describes the clients that are still in a transaction. */
  async describeTransactions(): Promise<string> {
    const links = new Set((await this.transactions()).map(({ link }) => link));
    return formatClients((await this.options.console.query("SHOW CLIENTS")).filter(({ ptr }) => links.has(ptr)));
  }

  /**
   * @param logInFirst whether waiting clients get their server connections before other clients may begin: see
   * `suspendForLogins`.
   * @returns false if PgBouncer stays paused because it is shutting down.
   */
  async end(logInFirst: boolean, loginsMs = FIRST_LOGINS_MS): Promise<boolean> {
    const { console, spare, guard, paused, suspendFailed } = this.options;
    this.isOver = true;
    await this.watching;
    const names = new Set(paused);
    const pending = () => poolsWithoutServers(console, (database) => this.isGlobal || names.has(database));
    // After this query returns, RESUME cannot overtake a PAUSE sent on another console.
    const suspends = (await pending()).length > 0 && logInFirst;
    this.close();
    // A suspended PgBouncer accepts no new console connection. One that is shutting down may not either, in which case
    // SUSPEND is skipped.
    const suspending = suspends
      ? await spare.take().catch((error: unknown) => void suspendFailed(errorMessage(error)))
      : undefined;
    try {
      const resumable = await resumeAll(console);
      await resumeDatabases(console, paused);
      if (!resumable) return !this.isGlobal;
      if (suspending === undefined) return true;
      guard?.arm(Math.floor((this.isGlobal ? loginsMs : FIRST_LOGINS_MS) / 1000));
      const withinMs = this.isGlobal ? loginsMs : FIRST_LOGINS_SHARED_MS;
      const failure = await suspendForLogins(suspending, pending, withinMs);
      if (failure !== null) suspendFailed(failure);
      return await resumeAll(console);
    } finally {
      await suspending?.close();
    }
  }

  /** Closes the consoles without resuming PgBouncer. */
  close(): void {
    this.isOver = true;
    for (const console of this.consoles.splice(0)) void console.close();
  }

  private async take(): Promise<Console> {
    const console = await this.options.spare.take();
    this.consoles.push(console);
    if (!this.isOver) return console;
    await console.close();
    throw new Error("the pause has ended");
  }

  /** @returns whether all of them were paused already. */
  private async pauseEach(databases: readonly Row[]): Promise<boolean> {
    // A database that the administrator has paused must not be resumed by the agent.
    const due = databases.filter(({ name, paused }) => Number(paused) === 0 && !this.unpausable.has(String(name)));
    for (const { name } of due) if (!this.isOver) await this.pauseDatabase(String(name));
    return due.length === 0;
  }

  private async pauseDatabase(name: string): Promise<void> {
    const { guard, paused, warn } = this.options;
    const skip = (reason: string) => {
      if (this.isOver) return;
      this.unpausable.add(name);
      warn(`could not pause database ${JSON.stringify(name)}: ${reason}; its clients may see errors`);
    };
    // With the fallback, any client can create a database of any name.
    if (/\p{Cc}|^$/u.test(name)) return skip("the name is not printable");
    const console = this.idle ?? (await this.take().catch((error: unknown) => skip(errorMessage(error))));
    if (console === undefined) return;
    this.idle = null;
    if (!paused.has(name)) guard?.addDatabase(argumentOf(name));
    paused.add(name);
    const answered = console.query(`PAUSE ${argumentOf(name)}`).then(
      () => {
        this.idle = console;
      },
      (error: unknown) => skip(errorMessage(error)),
    );
    await Promise.race([answered, sleep(IDLE_RESPONSE_MS)]);
  }

  /** A pause by name is monitored until it ends, because the fallback may create more databases. */
  private async watch(): Promise<void> {
    const { console, scope } = this.options;
    // PgBouncer reads its connections in any order, so the first poll may be processed before a global PAUSE.
    for (let polls = 1; !this.isOver && !(this.isGlobal && this.isDrained); polls++) {
      const isPaused = this.isGlobal
        ? polls > 1
        : await this.pauseEach(clusterDatabases(await console.query("SHOW DATABASES"), scope));
      if (isPaused && !this.isDrained && (await this.transactions()).length === 0) this.onPaused();
      await sleep(POLL_EVERY_MS);
    }
  }

  private onPaused(): void {
    if (this.isOver || this.isDrained) return;
    this.isDrained = true;
    this.options.onPaused();
  }

  /**
   * The servers that PgBouncer releases at the end of a transaction. SHOW POOLS has the mode in effect for a database
   * and role.
   */
  private async transactions(): Promise<readonly Row[]> {
    const { console, scope } = this.options;
    const servers = await serversInUse(console, scope);
    const pools = await console.query("SHOW POOLS");
    const sessions = new Set(pools.filter(({ pool_mode }) => pool_mode === "session").map(poolOf));
    return servers.filter((server) => !sessions.has(poolOf(server)) && (server.replication ?? "none") === "none");
  }
}

/** Quotes only if necessary, because the console accepts at most 63 characters, including quotes. */
export const argumentOf = (name: string): string => (/^\w+$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`);

/**
 * Ends a global pause, if there is one. @returns false if PgBouncer (1.23 or later) rejects RESUME because it is
 * shutting down.
 */
async function resumeAll(console: Console): Promise<boolean> {
  const refusal = await tryCommand(console, "RESUME");
  if (refusal === null || /not paused/.test(refusal)) return true;
  if (/shutting down/.test(refusal)) return false;
  throw new Error(`RESUME: ${refusal}`);
}

/**
 * The marker is paused first and resumed last. A later agent that finds it paused can conclude that an agent paused the
 * others.
 */
export async function resumeDatabases(console: Console, paused: Set<string>): Promise<void> {
  for (const name of [...paused].reverse()) {
    // A name that is too long for the console could not be paused either.
    await ensureCommand(console, `RESUME ${argumentOf(name)}`, /is not paused|no such database|bad arguments/);
    paused.delete(name);
  }
}

/** Ends any pause left behind by a failed console connection or an earlier agent. */
export async function resumeLeftovers(console: Console, scope: Scope, paused: Set<string>): Promise<void> {
  await resumeAll(console);
  const clusterRows = clusterDatabases(await console.query("SHOW DATABASES"), scope).filter(
    (row) => Number(row.paused) !== 0,
  );
  if (paused.size === 0 && clusterRows[0]?.name === MARKER)
    for (const { name } of clusterRows) paused.add(String(name));
  await resumeDatabases(console, paused);
}
