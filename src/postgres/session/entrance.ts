/**
 * Connects the sidecar to the local server, even if an administrator has disabled one role or database:
 * docs/security/roles.md#automatic-repair
 *
 * The sidecar has its own role, which pg_hba.conf admits on the private socket. A server that an older sidecar started
 * or bootstrapped has only the configured superuser, so each role is a fallback for the other.
 */

import { setTimeout as delay } from "node:timers/promises";
import { explain, hasCode } from "../../platform/errors.js";
import { makeRoom } from "./make_room.js";
import { ScramRequired } from "./scram_client.js";
import { Session, type SessionOptions } from "./session.js";
import { type ProbeAnswer, probe } from "./startup_probe.js";

/** The superuser for the sidecar's sessions. It has no password. */
export const SIDECAR_ROLE = "quorate_sidecar";
/** The database that contains the sidecar's tables. */
export const HOME_DATABASE = "postgres";
/** Exists in every cluster, and lets the sidecar repair the main database. */
export const SPARE_DATABASE = "template1";

export interface Way {
  readonly role: string;
  readonly database: string;
}

export interface EntranceOptions extends Pick<SessionOptions, "socketDir" | "port" | "major"> {
  readonly superuser: string;
  readonly warn: (text: string, cause: unknown) => void;
}

const PROBE_TIMEOUT_MS = 1_000;
const ROOM_ATTEMPTS_MAX = 10;
/** A terminated session frees its connection slot within this time. */
const ROOM_PAUSE_MS = 10;

export class Entrance {
  private readonly options: EntranceOptions;
  private ways: readonly Way[];

  constructor(options: EntranceOptions) {
    this.options = options;
    const roles = [...new Set([SIDECAR_ROLE, options.superuser])];
    this.ways = [HOME_DATABASE, SPARE_DATABASE].flatMap((database) => roles.map((role) => ({ role, database })));
  }

  /** Opens a session. If all connection slots are in use, the longest-idle client sessions are terminated. */
  async open(more: Pick<SessionOptions, "lockTimeoutMs" | "synchronousCommit" | "database"> = {}): Promise<Session> {
    const { socketDir, port, major } = this.options;
    const open = () =>
      this.enter(({ role, database }) => Session.open({ socketDir, port, major, superuser: role, database, ...more }));
    for (let attempt = 1; ; attempt++) {
      try {
        return await open();
      } catch (error) {
        if (!isFull(error) || attempt > ROOM_ATTEMPTS_MAX) throw error;
        await this.makeRoom(attempt);
        await delay(ROOM_PAUSE_MS);
      }
    }
  }

  /** Logs in as a non-superuser. SET ROLE would not be enough, since code running in the session can undo it. */
  openUnprivileged(role: string, more: Pick<SessionOptions, "synchronousCommit" | "database">): Promise<Session> {
    const { socketDir, port, major } = this.options;
    return Session.open({ socketDir, port, major, superuser: role, unprivileged: true, ...more });
  }

  /**
   * Probes client access. If all connection slots are in use, the result is inconclusive, so an idle session is
   * terminated first.
   */
  async probe(): Promise<ProbeAnswer> {
    const { socketDir, port } = this.options;
    for (let attempt = 1; ; attempt++) {
      const answer = await probe({ host: socketDir, port }, PROBE_TIMEOUT_MS);
      const full = answer.kind === "unknown" && answer.code === TOO_MANY;
      if (!full || attempt > ROOM_ATTEMPTS_MAX) return answer;
      await this.makeRoom(attempt);
      await delay(ROOM_PAUSE_MS);
    }
  }

  /** Terminates this many idle client sessions from a walsender, which does not count against max_connections. */
  private async makeRoom(sessions: number): Promise<void> {
    const { socketDir, port, warn } = this.options;
    const ended = await this.enter(({ role, database }) => makeRoom({ socketDir, port, role, database, sessions }));
    for (const client of ended)
      warn(`all connection slots were in use, including reserved ones; terminated ${client}`, client);
  }

  /** Tries each role and database until a login succeeds, and tries that combination first next time. */
  async enter<T>(attempt: (way: Way) => Promise<T>): Promise<T> {
    const refusals: string[] = [];
    let ways = this.ways;
    for (let way = ways[0]; way !== undefined; way = ways[0]) {
      const { role, database } = way;
      try {
        const entered = await attempt(way);
        this.ways = [way, ...this.ways.filter((other) => other !== way)].sort(byDatabase);
        return entered;
      } catch (error) {
        const refused = refusedFor(error);
        if (refused === null) throw error;
        ways = ways.filter((other) => (refused === "role" ? other.role !== role : other.database !== database));
        refusals.push(explain(error));
      }
    }
    throw new Error(
      `could not log in to PostgreSQL with any of the sidecar's roles and databases: ${refusals.join("; ")}`,
    );
  }
}

/** Always try the main database first, since the fallback has none of the sidecar's tables. */
function byDatabase(a: Way, b: Way): number {
  return Number(a.database !== HOME_DATABASE) - Number(b.database !== HOME_DATABASE);
}

const ROLE_REFUSED = ["28000", "28P01", "42501"];
/** The database does not exist or does not allow connections. */
export const DATABASE_REFUSED = ["3D000", "55000"];
const TOO_MANY = "53300";

/** Returns whether the role or the database was rejected, or null if any other login would fail too. */
function refusedFor(error: unknown): keyof Way | null {
  const cause = causeOf(error);
  if (hasCode(cause, ...DATABASE_REFUSED)) return "database";
  if (hasCode(cause, ...ROLE_REFUSED)) return "role";
  // Per-role and per-database limits apply only to a role that is no longer a superuser.
  if (hasCode(cause, TOO_MANY)) return /for (role|database)/.test(explain(cause)) ? "role" : null;
  if (cause instanceof ScramRequired) return "role";
  // `pg` itself fails when a password is required, with an error that has no code.
  return cause instanceof Error && !("code" in cause) && /password/.test(cause.message) ? "role" : null;
}

/** Whether even the superuser connection slots are exhausted. */
function isFull(error: unknown): boolean {
  return hasCode(causeOf(error), TOO_MANY);
}

function causeOf(error: unknown): unknown {
  return error instanceof Error && error.cause !== undefined ? error.cause : error;
}
