import { EventEmitter } from "node:events";
import { Client } from "pg";
import { explain } from "../../platform/errors.js";
import { SETTINGS_LOAD } from "../sql/configuration.js";
import {
  IN_RECOVERY,
  OBSERVE_LEADER,
  OBSERVE_STANDBY,
  REVOCATION_STATE,
  WALSENDERS_COUNTED,
} from "../sql/replication.js";
import { ROLE_FACTS } from "../sql/roles.js";
import { SCHEMA_STATE } from "../sql/ruleset_schema.js";
import { SLOTS_OURS } from "../sql/slots.js";
import { ScramClient } from "./scram_client.js";
import { roleOptions, sqlOptions } from "./startup_options.js";

/**
 * The names of statements that a session asks again and again, some every millisecond while a failover waits. Postgres then
 * keeps their plans: to plan the views of statistics takes longer than to read them. None reads a table that may change its
 * columns, since a kept plan would fail then.
 */
export const PREPARED: ReadonlyMap<string, string> = new Map([
  [IN_RECOVERY, "in_recovery"],
  [OBSERVE_LEADER, "observe_leader"],
  [OBSERVE_STANDBY, "observe_standby"],
  [REVOCATION_STATE, "revocation_state"],
  [ROLE_FACTS, "role_facts"],
  [SCHEMA_STATE, "schema_state"],
  [SETTINGS_LOAD, "settings_load"],
  [SLOTS_OURS, "slots_ours"],
  [WALSENDERS_COUNTED, "walsenders_counted"],
]);

export interface SessionOptions {
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
  /** The role in `superuser` is an ordinary one, which may not set the parameters of a superuser. */
  readonly unprivileged?: true;
  /** For a Postgres that the sidecar has not started: its own lets it in without one. */
  readonly password?: string;
  /** The major version of Postgres. It refuses a connection with a setting that it does not know. */
  readonly major: number;
  /** `postgres` by default. */
  readonly database?: string;
  readonly applicationName?: string;
  /** `on` by default. */
  readonly synchronousCommit?: "on" | "local";
  readonly connectTimeoutMs?: number;
  /** How long a statement waits for a lock; for ever by default. */
  readonly lockTimeoutMs?: number;
}

const CONNECT_TIMEOUT_MS = 5_000;

/** A superuser's session on the private socket, which no setting of a user can stop. */
export class Session extends EventEmitter<{ lost: [Error] }> {
  readonly backendPid: number;
  readonly database: string;
  readonly #client: Client;
  #ended = false;
  #last: Promise<unknown> = Promise.resolve();

  private constructor(client: Client, backendPid: number, database: string) {
    super();
    this.database = database;
    this.#client = client;
    this.backendPid = backendPid;
    client.on("error", (error) => this.#lose(error));
    client.on("end", () => this.#lose(new Error("Postgres closed the connection")));
  }

  static async open(options: SessionOptions): Promise<Session> {
    const database = options.database ?? "postgres";
    // Its own Postgres wants no password. Any other server could be anybody's.
    const Way = options.password === undefined ? Client : ScramClient;
    const settings = {
      lock_timeout: String(options.lockTimeoutMs ?? 0),
      synchronous_commit: options.synchronousCommit ?? "on",
      default_transaction_read_only: "off",
    };
    const client = new Way({
      host: options.socketDir,
      port: options.port,
      user: options.superuser,
      ...(options.password === undefined ? {} : { password: options.password }),
      database,
      application_name: options.applicationName ?? "quorate",
      connectionTimeoutMillis: options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS,
      options: options.unprivileged ? roleOptions(settings) : sqlOptions(options.major, settings),
    });
    // Without this listener an error before the constructor runs would end the sidecar.
    const ignore = (): void => undefined;
    client.on("error", ignore);
    try {
      await client.connect();
      const { rows } = await client.query<{ pid: number }>("SELECT pg_backend_pid() AS pid");
      const session = new Session(client, rows[0]?.pid ?? 0, database);
      client.off("error", ignore);
      return session;
    } catch (cause) {
      await client.end().catch(ignore);
      const reason = explain(cause);
      throw new Error(
        `no session on ${options.socketDir} port ${options.port} as ${options.superuser} in ${database}: ${reason}`,
        {
          cause,
        },
      );
    }
  }

  /**
   * Rows as `pg` gives them: `int8` and LSNs are strings. Without values the text may hold several statements, and the rows are
   * those of the last one.
   */
  async query<Row extends Record<string, unknown>>(text: string, values: readonly unknown[] = []): Promise<Row[]> {
    if (this.#ended) throw new Error("the session with Postgres is over; open another one");
    // One after another: `pg` warns of a query that comes while another one runs.
    const name = PREPARED.get(text);
    const run = () => this.#client.query<Row>({ ...(name === undefined ? {} : { name }), text, values: [...values] });
    const answered = this.#last.then(run, run);
    this.#last = answered.catch(() => undefined);
    const results = [await answered].flat();
    return results.at(-1)?.rows ?? [];
  }

  /** False from the moment the connection is gone. */
  get alive(): boolean {
    return !this.#ended;
  }

  /** Ends the session; `lost` is not emitted. */
  async close(): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    await this.#client.end();
  }

  #lose(error: Error): void {
    if (this.#ended) return;
    this.#ended = true;
    this.emit("lost", error);
  }
}
