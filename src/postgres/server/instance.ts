import { EventEmitter } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { Failure, withHint } from "../../core/failure.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { deadlineAfter, withTimeout } from "../../platform/polling.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { isDying, isRunning, type ProcessId, signal } from "../../platform/process/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import {
  LocalConnector,
  LockedOut,
  MAIN_DATABASE,
  OPTIONAL_WORK,
  type OpenOptions,
} from "../session/local_connector.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import { holdSocket } from "../session/socket_dir.js";
import { DATABASE_LOCKS } from "../sql/databases.js";
import { ACT_AS_BOOTSTRAP_SUPERUSER, IS_SUPERUSER } from "../sql/roles.js";
import { fence, stopFast } from "./fence.js";
import { withBusErrorHint } from "./huge_pages.js";
import { IdentFile } from "./ident_file.js";
import { describeCrash, mayBeCollectorFailure, readLastRunLog } from "./log_files.js";
import { readStartedWith } from "./postmaster_record.js";
import { socketsToSkip } from "./public_sockets.js";
import { retryBlockedLogin, untilLocksReleased } from "./replayed_locks.js";
import type { Running } from "./safe_start.js";
import { safeStart } from "./safe_start.js";
import type { SafeStartOptions } from "./start_options.js";
import { serverPaths } from "./start_options.js";

export interface InstanceOptions {
  readonly start: SafeStartOptions;
  readonly superuser: string;
  readonly warn: (text: string, cause: unknown) => void;
}

/** How long a shutdown may make no progress. */
export const STOP_DEADLINE_MS = 10_000;
/** On a saturated host, a backend needs long to exit. The next sidecar need not wait for that. */
const BACKEND_EXIT_MS = 500;
/** After losing a session, wait this long for the postmaster's exit to be reported before reconnecting. */
const SESSION_GRACE_MS = 50;
/** A running server that rejects the sidecar for this long is treated as down. */
const REOPEN_MS = 1_000;

/** PostgreSQL logs each refused login, so the pause between those of a sidecar that is locked out grows to this. */
const LOCKED_OUT_PAUSE_MAX_MS = 1_000;
const DEMOTED = new Error("the session's role is no longer a superuser");

/** The failover waits for the cause of a crash, and the disk of the log may hang. */
const CRASH_LOG_MS = 100;

/** Error codes of a server that is shutting down or has removed its socket. */
const SHUTDOWN_ERROR_CODES = ["57P03", "ECONNREFUSED", "ENOENT"];

const ADMIN_SHUTDOWN = "57P01";
export const MANUAL_STOP_HINT =
  "the sidecar starts PostgreSQL again. Instead of pg_ctl, use quorate restart, or stop the sidecar's service";

const PURPOSES = ["operations", "observer", "background"] as const;
type Purpose = (typeof PURPOSES)[number];

const OPEN_OPTIONS: Readonly<Record<Purpose, OpenOptions>> = {
  /** After this timeout the operation fails and the core retries it. */
  operations: { lockTimeoutMs: 5_000 },
  /** A lock on a catalog must not be mistaken for a hung server. */
  observer: { lockTimeoutMs: 50 },
  background: { ...OPTIONAL_WORK, priority: "essential" },
};

/**
 * A running PostgreSQL server and its sidecar sessions: design/sessions.md#sidecar-sessions. Emits `gone` once
 * if the server exits unexpectedly. Emits `reachable` with false when it appears to be exiting, a few milliseconds
 * before that is certain, and with true when a session has reconnected.
 */
export class Instance extends EventEmitter<{ gone: [string]; reachable: [boolean] }> {
  readonly running: Running;
  private readonly options: InstanceOptions;
  readonly connector: LocalConnector;
  private readonly sessions: Record<Purpose, Session>;
  private identifier: string | null = null;
  private closing = false;
  private lostReason: string | null = null;
  private readonly lockouts = new Map<Purpose, LockedOut>();
  private isCheckingPrivileges = false;

  private constructor(options: InstanceOptions, running: Running, { connector, ...sessions }: OpenedSessions) {
    super();
    this.options = options;
    this.running = running;
    this.connector = connector;
    this.sessions = sessions;
    void running.child?.exited.then((status) => {
      const reason = `the postmaster exited (${status.signal ?? `exit code ${status.code}`})`;
      if (status.code === 0) return this.markLost(withHint(reason, MANUAL_STOP_HINT, "open"));
      return status.signal === null ? this.markCrashed(reason) : this.markLost(reason);
    });
    for (const purpose of PURPOSES) this.watch(purpose);
  }

  /**
   * Starts PostgreSQL with `safeStart` and opens the sessions, if necessary without public sockets or the logging
   * collector. On failure the server is not left running.
   */
  static async start(options: InstanceOptions): Promise<Instance> {
    try {
      return await Instance.startOnce(options);
    } catch (error) {
      const { start } = options;
      const skipped = socketsToSkip(start, error);
      if (skipped.length === 0) {
        if (!(await mayBeCollectorFailure(start, error))) throw error;
        // The sockets may have been left out for the same error.
        const next = { ...start, skippedSockets: [], collectorFailure: errorMessage(error) };
        return Instance.start({ ...options, start: next });
      }
      const skippedSockets = [...(start.skippedSockets ?? []), ...skipped];
      return Instance.start({ ...options, start: { ...start, skippedSockets } });
    }
  }

  private static async startOnce(options: InstanceOptions): Promise<Instance> {
    const running = await safeStart(options.start);
    try {
      const connector = createConnector(options, running);
      const { start } = options;
      const opening = start.awaitsLocks === true ? openOnceUsable(start, connector) : openSessions(connector);
      return new Instance(options, running, await opening);
    } catch (error) {
      await fence({ dataDir: options.start.dataDir });
      throw error;
    }
  }

  /** Opens the sessions on a server started by a previous sidecar. On failure the server keeps running. */
  static async attach(options: InstanceOptions, process: ProcessId): Promise<Instance> {
    const { start } = options;
    const socketDir = await holdSocket(start);
    if (socketDir === null) throw new Error(`the socket of PostgreSQL is missing from ${start.stateDir}`);
    const { publicSockets, hasIdentFile, commitGuard } = await readStartedWith(start.stateDir);
    const access = { socketDir, publicSockets, identFile: hasIdentFile ? await IdentFile.attach(start) : null };
    const running = { child: null, process, pid: process.pid, commitGuard, ...serverPaths(start.stateDir), ...access };
    return new Instance(options, running, await openSessions(createConnector(options, running)));
  }

  /** Closes the sessions and leaves PostgreSQL running for the next sidecar. */
  async detach(): Promise<void> {
    this.closing = true;
    await withTimeout(this.closeSessions(), BACKEND_EXIT_MS, () => undefined);
  }

  /** Why the server is down, or null while it runs. */
  get lost(): string | null {
    return this.lostReason;
  }

  /** Set while a session cannot be reopened for lack of a role. The server keeps running. */
  get lockout(): LockedOut | null {
    return [...this.lockouts.values()][0] ?? null;
  }

  get start(): SafeStartOptions {
    return this.options.start;
  }

  get hasListener(): boolean {
    return this.options.start.withoutListener !== true;
  }

  get user(): OsUser {
    return this.options.start.user;
  }

  get session(): Session {
    return this.sessions.operations;
  }

  /** On a primary, reserved for observations, and for restoring the sidecar's role: this session keeps its privileges. */
  get observer(): Session {
    return this.sessions.observer;
  }

  /** For periodic checks and requests for information. No observation or promotion waits for it. */
  get background(): Session {
    return this.sessions.background;
  }

  /** The backends of the permanent sessions. */
  get backendPids(): readonly number[] {
    return PURPOSES.map((purpose) => this.sessions[purpose].backendPid);
  }

  /** Cached, since it cannot change while the server runs. */
  async systemIdentifier(): Promise<string> {
    this.identifier ??= String((await readControlData(this.options.start.dataDir)).systemIdentifier);
    return this.identifier;
  }

  /** Opens an additional session, which is not reconnected if lost. The caller closes it. */
  open(): Promise<Session> {
    return openFor("operations", this.connector);
  }

  /** Runs `use` on a temporary session. @throws Failure `LOGIN_BLOCKED` for optional work in a locked database. */
  async withSession<T>(use: (session: Session) => Promise<T>, sessionOptions: OpenOptions = {}): Promise<T> {
    const { priority = "normal", database } = sessionOptions;
    if (priority === "optional" && database !== undefined)
      if ((await this.background.query(DATABASE_LOCKS, [database])).length > 0)
        throw new Failure(
          "LOGIN_BLOCKED",
          "the database is locked by a command such as CREATE DATABASE or ALTER DATABASE",
        );
    return this.connector.budget.withinLimit(priority, async () => {
      const session = await this.connector.open(sessionOptions);
      try {
        return await use(session);
      } finally {
        await session.close();
      }
    });
  }

  /** Moves the sessions from the fallback database back to the main one, once that accepts connections again. */
  async returnToMainDatabase(): Promise<void> {
    for (const purpose of PURPOSES) {
      const previous = this.sessions[purpose];
      if (previous.database === MAIN_DATABASE || !previous.alive) continue;
      const session = await openFor(purpose, this.connector);
      if (session.database !== MAIN_DATABASE || this.sessions[purpose] !== previous) {
        await session.close();
        continue;
      }
      this.sessions[purpose] = session;
      this.watch(purpose);
      await previous.close();
    }
  }

  /** Terminates all processes immediately, without a `gone` event. */
  async fence(graceMs?: number): Promise<void> {
    this.closing = true;
    await fence({ dataDir: this.options.start.dataDir, ...(graceMs === undefined ? {} : { graceMs }) });
    await this.closeSessions();
  }

  /** Shuts down cleanly, which frees the shared memory. */
  async stop(): Promise<void> {
    this.closing = true;
    await this.closeSessions();
    await stopFast({ dataDir: this.options.start.dataDir, deadlineMs: STOP_DEADLINE_MS });
  }

  private async closeSessions(): Promise<void> {
    await Promise.allSettled(PURPOSES.map((purpose) => this.sessions[purpose].close()));
  }

  /** Reconnects a lost session. `pg_terminate_backend` may end any of them at any time. */
  private watch(purpose: Purpose): void {
    const session = this.sessions[purpose];
    const replace = (cause: Error): void => {
      if (this.closing || this.lostReason !== null) return;
      const areBothLost = !this.sessions.operations.alive && !this.sessions.observer.alive && cause !== DEMOTED;
      if ((areBothLost && purpose !== "background") || isDying(this.running.process)) this.emit("reachable", false);
      // A server that is not a child process produces no exit event, so a lost session is the only sign of its exit.
      const graceMs = isRunning(this.running.process) ? SESSION_GRACE_MS : 0;
      setTimeout(() => void this.replace(purpose, cause), graceMs).unref();
    };
    session.on("denied", () => void this.abandonDemotedSessions());
    if (session.alive) session.once("lost", replace);
    else replace(new Error("connection lost while opening the other sessions"));
  }

  /** Such a session gets incomplete rows from the statistics views. Its replacement logs in with the other role. */
  private async abandonDemotedSessions(): Promise<void> {
    if (this.isCheckingPrivileges) return;
    this.isCheckingPrivileges = true;
    const check = async (session: Session) => {
      if (!(await isSuperuser(session))) session.abandon(DEMOTED);
    };
    // The next denied statement repeats a check that has failed.
    await Promise.allSettled(PURPOSES.map((purpose) => check(this.sessions[purpose])));
    this.isCheckingPrivileges = false;
  }

  private async replace(purpose: Purpose, cause: Error): Promise<void> {
    const deadline = deadlineAfter(REOPEN_MS);
    for (let attempt = 1; ; attempt++) {
      if (this.closing || this.lostReason !== null) return;
      if (!isRunning(this.running.process)) return this.markCrashed("the postmaster is not running");
      try {
        this.sessions[purpose] = await openFor(purpose, this.connector);
        // The sidecar detached from the server in the meantime.
        if (this.closing) return await this.closeSessions();
        this.lockouts.delete(purpose);
        if (purpose !== "background") this.emit("reachable", true);
        return this.watch(purpose);
      } catch (error) {
        const isShuttingDown = error instanceof Error && hasCode(error.cause, ...SHUTDOWN_ERROR_CODES);
        if (error instanceof LockedOut) {
          if (purpose !== "background" && !this.lockouts.has(purpose)) this.emit("reachable", true);
          this.lockouts.set(purpose, error);
        }
        if (this.lockouts.has(purpose) && !isShuttingDown) await pauseAfterLockout(attempt);
        else if (purpose === "background") await delay(REOPEN_MS, undefined, { ref: false });
        else if (isShuttingDown || deadline.hasPassed())
          return this.markCrashed(
            withHint(
              `could not reconnect to PostgreSQL after losing the sidecar's session (${cause.message}): ${errorMessage(error)}`,
              isRequestedShutdown(cause) ? MANUAL_STOP_HINT : undefined,
              "open",
            ),
          );
      }
      await delay(SESSION_GRACE_MS);
    }
  }

  /** The postmaster exits when one of its processes crashes, and only its log names the signal. */
  private async markCrashed(reason: string): Promise<void> {
    if (this.closing || this.lostReason !== null) return;
    const { dataDir, stateDir } = this.options.start;
    const found = readLastRunLog(dataDir, serverPaths(stateDir).logFile).then(describeCrash, (error: unknown) =>
      this.options.warn("could not read the cause of the exit from the PostgreSQL log", error),
    );
    const crash = await withTimeout(found, CRASH_LOG_MS, () => null);
    this.markLost(typeof crash === "string" ? `${crash}; ${reason}` : reason);
  }

  private markLost(reason: string): void {
    if (this.closing || this.lostReason !== null) return;
    this.lostReason = withBusErrorHint(reason);
    this.emit("gone", this.lostReason);
  }
}

/** A backend that notices the death of the postmaster reports the same SQLSTATE, but from another function. */
export function isRequestedShutdown(cause: Error): boolean {
  return hasCode(cause, ADMIN_SHUTDOWN) && "routine" in cause && cause.routine === "ProcessInterrupts";
}

type OpenedSessions = Record<Purpose, Session> & { readonly connector: LocalConnector };

function createConnector({ start, superuser, warn }: InstanceOptions, running: Running): LocalConnector {
  const { socketDir, identFile, process } = running;
  const reload = () => void signal(process, "SIGHUP");
  const withRole = <T>(role: string, login: () => Promise<T>) => identFile?.withRole(role, reload, login) ?? login();
  return new LocalConnector({
    socketDir,
    port: start.port,
    major: start.binaries.major,
    superuser,
    postmaster: process.pid,
    warn,
    withRole,
  });
}

async function openSessions(connector: LocalConnector): Promise<OpenedSessions> {
  const operations = await openFor("operations", connector);
  const others = [openFor("observer", connector), openFor("background", connector)] as const;
  try {
    const [observer, background] = await Promise.all(others);
    return { connector, operations, observer, background };
  } catch (error) {
    await Promise.allSettled([operations, ...others].map(async (session) => (await session).close()));
    throw error;
  }
}

/** Waits while a lock, or a change of the sidecar's roles, makes a standby a server without SQL. */
async function openOnceUsable({ expectsLock = false, whileLockedOut }: SafeStartOptions, connector: LocalConnector) {
  for (let attempt = 1; ; attempt++) {
    try {
      const sessions = await retryBlockedLogin(() => openSessions(connector));
      await untilLocksReleased(sessions.background, expectsLock);
      // Hot standby can begin before replay has reached the change.
      if (!expectsLock || (await isSuperuser(sessions.operations))) return sessions;
      await Promise.allSettled(PURPOSES.map((purpose) => sessions[purpose].close()));
    } catch (error) {
      if (!(error instanceof LockedOut) || whileLockedOut === undefined) throw error;
      await whileLockedOut(error, connector);
    }
    await pauseAfterLockout(attempt);
  }
}

async function isSuperuser(session: Session): Promise<boolean> {
  return (await oneRow<{ result: boolean }>(session, IS_SUPERUSER)).result;
}

function pauseAfterLockout(attempt: number): Promise<void> {
  return delay(Math.min(attempt * SESSION_GRACE_MS, LOCKED_OUT_PAUSE_MAX_MS), undefined, { ref: false });
}

async function openFor(purpose: Purpose, connector: LocalConnector): Promise<Session> {
  const session = await connector.open(OPEN_OPTIONS[purpose]);
  try {
    // It creates no objects, so the role affects no owner.
    if (purpose === "observer") await session.query(ACT_AS_BOOTSTRAP_SUPERUSER);
    return session;
  } catch (error) {
    await session.close();
    throw error;
  }
}
