/**
 * The console of one PgBouncer, by its Unix socket: it lets in the operating system's user that it runs as, without a password.
 * It knows only simple queries.
 */

import { join } from "node:path";
import pg from "pg";

export interface ConsolePlace {
  /** The folder of its socket. */
  readonly folder: string;
  readonly port: number;
}

export const socketOf = ({ folder, port }: ConsolePlace): string => join(folder, `.s.PGSQL.${port}`);

export type Row = Readonly<Record<string, unknown>>;

export class Console {
  private constructor(
    private readonly client: pg.Client,
    /** Resolves with the reason when the connection has ended. */
    readonly ended: Promise<string>,
  ) {}

  /** @throws if PgBouncer does not run, or lets this user not in. */
  static async open({ folder, port }: ConsolePlace): Promise<Console> {
    const client = new pg.Client({
      host: folder,
      port,
      user: "pgbouncer",
      database: "pgbouncer",
      connectionTimeoutMillis: 2_000,
      // The console refuses start parameters that it does not know.
      application_name: "quorate",
    });
    const ended = new Promise<string>((resolve) => {
      client.on("error", ({ message }) => resolve(message));
      client.on("end", () => resolve("PgBouncer closed the connection"));
    });
    await client.connect();
    return new Console(client, ended);
  }

  async ask(text: string): Promise<readonly Row[]> {
    const { rows } = await this.client.query<Row>(text);
    return rows;
  }

  async close(): Promise<void> {
    await this.client.end().catch(() => undefined);
  }
}

/** Whether PgBouncer has answered with an error, in contrast to a broken connection. */
const isRefusal = (error: unknown): error is Error => error instanceof pg.DatabaseError;

/** Runs a command that PgBouncer may refuse. @returns its error message, or null if it succeeded. */
export function refusalOf(console: Console, command: string): Promise<string | null> {
  return console.ask(command).then(
    () => null,
    (error: unknown) => {
      if (!isRefusal(error)) throw error;
      return error.message;
    },
  );
}

/** Rows of SHOW CLIENTS, for people. */
export function namesOf(clients: readonly Row[]): string {
  const names = clients.slice(0, 3).map(({ user, addr, port }) => `${String(user)} at ${String(addr)}:${String(port)}`);
  return names.join(", ") + (clients.length > 3 ? `, and ${clients.length - 3} more` : "");
}

/** A console that has logged in before it is needed: clients meet the errors of a dead leader until PAUSE has reached PgBouncer. */
export class SpareConsole {
  private opened: Promise<Console> | null = null;

  constructor(private readonly place: ConsolePlace) {}

  /** Opens one, beside everything else. */
  keep(): void {
    this.close();
    const opened = Console.open(this.place);
    this.opened = opened;
    const forget = () => {
      if (this.opened === opened) this.opened = null;
    };
    opened.then(({ ended }) => ended).then(forget, forget);
  }

  /** @throws if PgBouncer does not run, or lets this user not in. */
  take(): Promise<Console> {
    const { opened } = this;
    this.opened = null;
    return opened ?? Console.open(this.place);
  }

  close(): void {
    this.opened?.then(
      (console) => console.close(),
      () => undefined,
    );
    this.opened = null;
  }
}
