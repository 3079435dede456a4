/**
 * How the sidecar gets into its own Postgres, whatever an administrator did to one role or one database:
 * docs/security/roles.md#automatic-repair
 *
 * It has a role of its own, which the hba file of the sidecar lets in on the private socket. A Postgres that an older
 * sidecar started or founded knows the configured superuser alone, so each of the two stands in for the other.
 */

import { setTimeout as delay } from "node:timers/promises";
import { explain, hasCode } from "../../platform/errors.js";
import { makeRoom } from "./make_room.js";
import { ScramRequired } from "./scram_client.js";
import { Session, type SessionOptions } from "./session.js";
import { type ProbeAnswer, probe } from "./startup_probe.js";

/** The superuser of the sidecar's own sessions. It has no password. */
export const SIDECAR_ROLE = "quorate_sidecar";
/** The database with the tables of the sidecars. */
export const HOME_DATABASE = "postgres";
/** Every cluster has it. In here the sidecar can put the other one right. */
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
/** A session that was told to end frees its place within this time. */
const ROOM_PAUSE_MS = 10;

export class Entrance {
  private readonly options: EntranceOptions;
  private ways: readonly Way[];

  constructor(options: EntranceOptions) {
    this.options = options;
    const roles = [...new Set([SIDECAR_ROLE, options.superuser])];
    this.ways = [HOME_DATABASE, SPARE_DATABASE].flatMap((database) => roles.map((role) => ({ role, database })));
  }

  /** Opens a session. If clients took all connections, the idlest of them are ended. */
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

  /** Logs in as a role that is not a superuser. SET ROLE would not do: code that runs in the session can undo it. */
  openUnprivileged(role: string, more: Pick<SessionOptions, "synchronousCommit" | "database">): Promise<Session> {
    const { socketDir, port, major } = this.options;
    return Session.open({ socketDir, port, major, superuser: role, unprivileged: true, ...more });
  }

  /** What Postgres answers to a client. While clients have all connections it would say only that: one is ended first. */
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

  /** Ends so many idle sessions of clients. A walsender does it, since these have connections that no client can take. */
  private async makeRoom(sessions: number): Promise<void> {
    const { socketDir, port, warn } = this.options;
    const ended = await this.enter(({ role, database }) => makeRoom({ socketDir, port, role, database, sessions }));
    for (const client of ended)
      warn(`clients had taken all connections, also those that are reserved: ended ${client}`, client);
  }

  /** Tries each way in until Postgres takes one, and begins with that one the next time. */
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
    throw new Error(`Postgres lets the sidecar in by no role and no database: ${refusals.join("; ")}`);
  }
}

/** The home database comes first at each attempt: the other one has none of our tables. */
function byDatabase(a: Way, b: Way): number {
  return Number(a.database !== HOME_DATABASE) - Number(b.database !== HOME_DATABASE);
}

const ROLE_REFUSED = ["28000", "28P01", "42501"];
/** There is none of this name, or it takes no connections. */
export const DATABASE_REFUSED = ["3D000", "55000"];
const TOO_MANY = "53300";

/** What of a way Postgres objected to; null: another way in would fail as well. */
function refusedFor(error: unknown): keyof Way | null {
  const cause = causeOf(error);
  if (hasCode(cause, ...DATABASE_REFUSED)) return "database";
  if (hasCode(cause, ...ROLE_REFUSED)) return "role";
  // A limit of the role or the database binds only a role that is no superuser any more.
  if (hasCode(cause, TOO_MANY)) return /for (role|database)/.test(explain(cause)) ? "role" : null;
  if (cause instanceof ScramRequired) return "role";
  // `pg` refuses by itself to log in without a password, and its error has no code.
  return cause instanceof Error && !("code" in cause) && /password/.test(cause.message) ? "role" : null;
}

/** Whether no connection is left for a superuser either. */
function isFull(error: unknown): boolean {
  return hasCode(causeOf(error), TOO_MANY);
}

function causeOf(error: unknown): unknown {
  return error instanceof Error && error.cause !== undefined ? error.cause : error;
}
