/**
 * Connects the sidecar to the local server, even if an administrator has disabled one role or database:
 * docs/security/roles.md#automatic-repair
 *
 * The sidecar has its own role, which pg_hba.conf admits on the private socket. A server that an older sidecar started
 * or bootstrapped has only the configured superuser, so each role is a fallback for the other.
 */

import { setTimeout as delay } from "node:timers/promises";
import { Failure, isFailure } from "../../core/failure.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import type { StarvationProbe } from "../../platform/scheduling/starvation.js";
import { BackendBudget, type Priority } from "./backend_budget.js";
import { terminateIdleSessions } from "./idle_sessions.js";
import { loginStarvation } from "./login_starvation.js";
import { Session, type SessionOptions } from "./session.js";
import { PROBE_ROLE, type ProbeResponse, probe } from "./startup_probe.js";

/** The superuser for the sidecar's sessions. It has no password. */
export const SIDECAR_ROLE = "quorate_sidecar";
/** The database that contains the sidecar's tables. */
export const MAIN_DATABASE = "postgres";
/** Exists in every cluster, and lets the sidecar repair the main database. */
export const FALLBACK_DATABASE = "template1";

export interface LoginTarget {
  readonly role: string;
  readonly database: string;
}

export interface LocalConnectorOptions extends Pick<SessionOptions, "socketDir" | "port" | "major"> {
  readonly superuser: string;
  /** The PID of the postmaster. With it, a login does not time out while the server waits for CPU time or memory. */
  readonly postmaster?: number;
  /** The only database to try. */
  readonly onlyDatabase?: string | undefined;
  readonly warn: (text: string, cause: unknown) => void;
  /** Runs `login` while the sidecar's user name map includes the role. */
  readonly withRole?: <T>(role: string, login: () => Promise<T>) => Promise<T>;
}

export interface OpenOptions
  extends Pick<
    SessionOptions,
    "lockTimeoutMs" | "statementTimeoutMs" | "connectTimeoutMs" | "synchronousCommit" | "database"
  > {
  /** `normal` by default. An `optional` login fails if all connection slots are in use, and terminates no client. */
  readonly priority?: Priority;
}

/** For work that can be skipped or retried. */
export const OPTIONAL_WORK = { priority: "optional", lockTimeoutMs: 50, statementTimeoutMs: 5_000 } as const;

/** Only a server with a public socket uses this method for the sidecar. `lc_messages` is always C. */
const NOT_IN_MAP = /Peer authentication failed/;
/** The postmaster normally reloads before it accepts the next connection. */
const RELOAD_WAIT_MS = 100;

const PROBE_TIMEOUT_MS = 1_000;
const FREE_SLOT_ATTEMPTS_MAX = 10;
/** A terminated session frees its connection slot within this time. */
const FREE_SLOT_WAIT_MS = 10;

/** No role of the sidecar is a superuser that can log in. The catalog is replicated, so neither a restart nor another node helps. */
export class LockedOut extends Failure {
  constructor(
    reason: string,
    /** PostgreSQL's error for the sidecar's own role. */
    readonly ownRefusal: string,
  ) {
    super("LOGIN_REFUSED", reason);
  }
}

/** The refusals that a role's attributes cause, unlike those of pg_hba.conf. A session sets superuser-only parameters. */
const ROLE_DISABLED =
  /role ".*" (does not exist|is not permitted to log in)|permission denied (to set parameter|for database)|too many connections for/;

export class LocalConnector {
  readonly budget = new BackendBudget();
  private readonly options: LocalConnectorOptions;
  private targets: readonly LoginTarget[];

  constructor(options: LocalConnectorOptions) {
    this.options = options;
    const roles = [...new Set([SIDECAR_ROLE, options.superuser])];
    const databases = options.onlyDatabase === undefined ? [MAIN_DATABASE, FALLBACK_DATABASE] : [options.onlyDatabase];
    this.targets = databases.flatMap((database) => roles.map((role) => ({ role, database })));
  }

  /** Opens a session. If all connection slots are in use, the longest-idle client sessions are terminated. */
  async open(overrides: OpenOptions = {}): Promise<Session> {
    const { socketDir, port, major } = this.options;
    const starvation = overrides.priority === "optional" ? undefined : this.loginStarvation();
    const server = { socketDir, port, major, budget: this.budget, starvation };
    const open = () =>
      this.tryLogins(({ role, database }) => Session.open({ ...server, superuser: role, database, ...overrides }));
    for (let attempt = 1; ; attempt++) {
      try {
        return await open();
      } catch (error) {
        if (overrides.priority === "optional" || !isFull(error) || attempt > FREE_SLOT_ATTEMPTS_MAX) throw error;
        await this.freeConnectionSlots(attempt);
        await delay(FREE_SLOT_WAIT_MS);
      }
    }
  }

  /** A new probe, for one wait. @param established the backends of sessions that have logged in. */
  loginStarvation(established?: () => readonly number[]): StarvationProbe | undefined {
    const { postmaster, superuser } = this.options;
    if (postmaster === undefined) return undefined;
    return loginStarvation(postmaster, [SIDECAR_ROLE, superuser, PROBE_ROLE], established);
  }

  /** Logs in as a non-superuser. SET ROLE would not be enough, since code running in the session can undo it. */
  openUnprivileged(role: string, overrides: Omit<OpenOptions, "priority">): Promise<Session> {
    const { socketDir, port, major } = this.options;
    return this.admitting(role, () =>
      Session.open({ socketDir, port, major, budget: this.budget, superuser: role, unprivileged: true, ...overrides }),
    );
  }

  /**
   * Probes client access. If all connection slots are in use, the result is inconclusive, so an idle session is
   * terminated first.
   */
  async probe(timeoutMs = PROBE_TIMEOUT_MS): Promise<ProbeResponse> {
    const { socketDir, port } = this.options;
    for (let attempt = 1; ; attempt++) {
      const probeResult = await probe({ host: socketDir, port }, timeoutMs, this.loginStarvation());
      const full = probeResult.kind === "unknown" && probeResult.code === TOO_MANY_CONNECTIONS;
      if (!full || attempt > FREE_SLOT_ATTEMPTS_MAX) return probeResult;
      await this.freeConnectionSlots(attempt);
      await delay(FREE_SLOT_WAIT_MS);
    }
  }

  /** Terminates this many idle client sessions from a walsender, which does not count against max_connections. */
  private async freeConnectionSlots(sessions: number): Promise<void> {
    const { socketDir, port, warn } = this.options;
    const terminated = await this.tryLogins(({ role, database }) =>
      terminateIdleSessions({ socketDir, port, role, database, sessions }),
    );
    for (const client of terminated)
      warn(`all connection slots were in use, including reserved ones; terminated ${client}`, client);
  }

  /** Tries each role and database until a login succeeds, and tries that combination first next time. */
  tryLogins<T>(attempt: (target: LoginTarget) => Promise<T>): Promise<T> {
    return this.admitting(this.options.superuser, () => this.tryTargets(attempt));
  }

  /** Applications can use the same OS user, so a role other than the sidecar's is admitted only for one login. */
  private admitting<T>(role: string, login: () => Promise<T>): Promise<T> {
    const { withRole } = this.options;
    const ifNotInMap = (retry: () => Promise<T>) => (error: unknown) =>
      NOT_IN_MAP.test(errorMessage(error)) ? retry() : Promise.reject(error);
    if (withRole === undefined) return login();
    const afterReload = () => login().catch(ifNotInMap(() => delay(RELOAD_WAIT_MS).then(login)));
    return login().catch(ifNotInMap(() => withRole(role, afterReload)));
  }

  private async tryTargets<T>(attempt: (target: LoginTarget) => Promise<T>): Promise<T> {
    const refusals: string[] = [];
    let targets = this.targets;
    let ownRefusal = "";
    for (let target = targets[0]; target !== undefined; target = targets[0]) {
      const { role, database } = target;
      try {
        const result = await attempt(target);
        this.targets = [target, ...this.targets.filter((other) => other !== target)].sort(byDatabase);
        return result;
      } catch (error) {
        const refused = rejectedPart(error);
        if (refused === null) throw error;
        targets = targets.filter((other) => (refused === "role" ? other.role !== role : other.database !== database));
        refusals.push(errorMessage(error));
        if (refused === "role" && role === SIDECAR_ROLE) ownRefusal = errorMessage(causeOf(error));
      }
    }
    const message = `could not log in to PostgreSQL with any of the sidecar's roles and databases: ${refusals.join("; ")}`;
    throw ROLE_DISABLED.test(ownRefusal) ? new LockedOut(message, ownRefusal) : new Failure("LOGIN_REFUSED", message);
  }
}

/** Always try the main database first, since the fallback has none of the sidecar's tables. */
function byDatabase(a: LoginTarget, b: LoginTarget): number {
  return Number(a.database !== MAIN_DATABASE) - Number(b.database !== MAIN_DATABASE);
}

const ROLE_REFUSED = ["28000", "28P01", "42501"];
export const DATABASE_MISSING = "3D000";
/** The database does not exist or does not allow connections. */
export const DATABASE_REFUSED = [DATABASE_MISSING, "55000"];
const TOO_MANY_CONNECTIONS = "53300";

/** Returns whether the role or the database was rejected, or null if any other login would fail too. */
function rejectedPart(error: unknown): keyof LoginTarget | null {
  const cause = causeOf(error);
  if (hasCode(cause, ...DATABASE_REFUSED)) return "database";
  if (hasCode(cause, ...ROLE_REFUSED)) return "role";
  // Per-role and per-database limits apply only to a role that is no longer a superuser.
  if (hasCode(cause, TOO_MANY_CONNECTIONS)) return /for (role|database)/.test(errorMessage(cause)) ? "role" : null;
  if (isFailure(cause, "SCRAM_REQUIRED")) return "role";
  // `pg` itself fails when a password is required, with an error that has no code.
  return cause instanceof Error && !("code" in cause) && /password/.test(cause.message) ? "role" : null;
}

/** Whether even the superuser connection slots are exhausted. */
export function isFull(error: unknown): boolean {
  return hasCode(causeOf(error), TOO_MANY_CONNECTIONS);
}

function causeOf(error: unknown): unknown {
  return error instanceof Error && error.cause !== undefined ? error.cause : error;
}
