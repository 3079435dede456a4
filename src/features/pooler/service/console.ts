/**
 * PgBouncer's admin console, reached through its Unix socket. The operating system user that PgBouncer runs as can log
 * in without a password. The console supports only the simple query protocol.
 */

import { join } from "node:path";
import pg from "pg";
import { requireResponse } from "../../../postgres/session/deadline.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";

export interface ConsoleAddress {
  /** The socket directory. */
  readonly directory: string;
  readonly port: number;
}

export const socketOf = ({ directory, port }: ConsoleAddress): string => join(directory, `.s.PGSQL.${port}`);

export type Row = Readonly<Record<string, unknown>>;

/** Identifies the pool of a row of SHOW POOLS, SHOW SERVERS or SHOW CLIENTS. */
export const poolOf = ({ database, user }: Row): string => JSON.stringify([database, user]);

/** These commands wait for clients. Their callers limit the wait by closing the console. */
const WAITS_FOR_CLIENTS = /^(PAUSE|SUSPEND)\b/;

export class Console {
  private constructor(
    private readonly client: pg.Client,
    /** Resolves with the reason when the connection has ended. */
    readonly ended: Promise<string>,
  ) {}

  /** @throws if PgBouncer is not running or rejects this user. */
  static async open({ directory, port }: ConsoleAddress): Promise<Console> {
    const client = new pg.Client({
      host: directory,
      port,
      user: "pgbouncer",
      database: "pgbouncer",
      connectionTimeoutMillis: 2_000,
      // The console rejects unknown startup parameters.
      application_name: "quorate",
    });
    const ended = new Promise<string>((resolve) => {
      client.on("error", ({ message }) => resolve(message));
      client.on("end", () => resolve("PgBouncer closed the connection"));
    });
    await client.connect();
    return new Console(client, ended);
  }

  async query(text: string): Promise<readonly Row[]> {
    const result = this.client.query<Row>(text);
    const { rows } = await (WAITS_FOR_CLIENTS.test(text) ? result : requireResponse(this.client, result));
    return rows;
  }

  async close(): Promise<void> {
    destroyClient(this.client);
    await this.ended;
  }
}

export interface Settings {
  readonly version: string;
  /** From SHOW CONFIG. */
  readonly config: ReadonlyMap<string, unknown>;
}

export async function readSettings(console: Console): Promise<Settings> {
  const [versionRow] = await console.query("SHOW VERSION");
  const version = /\d+(\.\d+)+/.exec(String(versionRow?.version))?.[0] ?? "";
  const config = new Map((await console.query("SHOW CONFIG")).map(({ key, value }) => [String(key), value]));
  return { version, config };
}

/** Whether PgBouncer returned an error, as opposed to a connection failure. */
const isServerError = (error: unknown): error is Error => error instanceof pg.DatabaseError;

/** Runs a command that PgBouncer may reject. @returns the error message, or null on success. */
export function tryCommand(console: Console, command: string): Promise<string | null> {
  return console.query(command).then(
    () => null,
    (error: unknown) => {
      if (!isServerError(error)) throw error;
      return error.message;
    },
  );
}

/** Runs a command whose effect may exist already. @throws unless it succeeds or is rejected as `needless`. */
export async function ensureCommand(console: Console, command: string, needless: RegExp): Promise<void> {
  const refusal = await tryCommand(console, command);
  if (refusal !== null && !needless.test(refusal)) throw new Error(`${command}: ${refusal}`);
}

/** Formats rows of SHOW CLIENTS for a message. */
export function formatClients(clients: readonly Row[]): string {
  const names = clients.slice(0, 3).map(({ user, addr, port }) => `${String(user)} at ${String(addr)}:${String(port)}`);
  return names.join(", ") + (clients.length > 3 ? `, and ${clients.length - 3} more` : "");
}

/**
 * A console connection opened in advance, because clients get errors from a failed leader until PAUSE reaches
 * PgBouncer.
 */
export class SpareConsole {
  private opened: Promise<Console> | null = null;

  constructor(private readonly address: ConsoleAddress) {}

  /** Opens a connection in the background. */
  prepare(): void {
    this.close();
    const opened = Console.open(this.address);
    this.opened = opened;
    const discard = () => {
      if (this.opened === opened) this.opened = null;
    };
    opened.then(({ ended }) => ended).then(discard, discard);
  }

  /** @throws if PgBouncer is not running or rejects this user. */
  take(): Promise<Console> {
    const { opened } = this;
    this.opened = null;
    return opened ?? Console.open(this.address);
  }

  close(): void {
    this.opened?.then(
      (console) => console.close(),
      () => undefined,
    );
    this.opened = null;
  }
}
