import { EventEmitter } from "node:events";
import { Client } from "pg";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { Mutex } from "../../platform/mutex.js";
import type { StarvationProbe } from "../../platform/scheduling/starvation.js";
import { UnixSocket } from "../../platform/unix_socket.js";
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
import { SIDECAR_SLOTS } from "../sql/slots.js";
import { BackendBudget, LOGIN_TIMEOUT_MS, type Priority } from "./backend_budget.js";
import { destroyClient, socketOf } from "./destroy_client.js";
import { ScramClient } from "./scram_client.js";
import { roleOptions, sqlOptions } from "./startup_options.js";

/**
 * Names of the prepared statements. These queries are polled, some every millisecond during a failover, and planning a
 * statistics view takes longer than reading it. None reads a table whose columns may change, which would make the
 * cached plan fail.
 */
export const PREPARED: ReadonlyMap<string, string> = new Map([
  [IN_RECOVERY, "in_recovery"],
  [OBSERVE_LEADER, "observe_leader"],
  [OBSERVE_STANDBY, "observe_standby"],
  [REVOCATION_STATE, "revocation_state"],
  [ROLE_FACTS, "role_facts"],
  [SCHEMA_STATE, "schema_state"],
  [SETTINGS_LOAD, "settings_load"],
  [SIDECAR_SLOTS, "slots_ours"],
  [WALSENDERS_COUNTED, "walsenders_counted"],
]);

export interface SessionOptions {
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
  /** The role in `superuser` is an ordinary one, which cannot set superuser-only parameters. */
  readonly unprivileged?: true;
  /** Needed only for a server that the sidecar did not start. */
  readonly password?: string;
  /** PostgreSQL major version. The server rejects a connection with an unknown parameter. */
  readonly major: number;
  /** `postgres` by default. */
  readonly database?: string;
  readonly applicationName?: string;
  /** `on` by default. */
  readonly synchronousCommit?: "on" | "local";
  readonly connectTimeoutMs?: number;
  /** Extends that timeout. */
  readonly starvation?: StarvationProbe | undefined;
  /** Unlimited by default. */
  readonly lockTimeoutMs?: number;
  /** Unlimited by default. */
  readonly statementTimeoutMs?: number;
  /** Counts the login if it is abandoned. Needed by every caller that retries. */
  readonly budget?: BackendBudget;
  readonly priority?: Priority;
}

/**
 * A superuser session on the private socket that no user setting can disrupt. Emits `denied` when a statement lacks a
 * privilege, which suggests that the role has lost SUPERUSER.
 */
export class Session extends EventEmitter<{ lost: [Error]; denied: [] }> {
  readonly backendPid: number;
  readonly database: string;
  readonly #client: Client;
  #ended = false;
  #lossDetail = "";
  readonly #mutex = new Mutex();

  private constructor(client: Client, backendPid: number, database: string) {
    super();
    this.database = database;
    this.#client = client;
    this.backendPid = backendPid;
    client.on("error", (error) => this.#lose(error));
    client.on("end", () => this.#lose(new Error("PostgreSQL closed the connection")));
  }

  static async open(options: SessionOptions): Promise<Session> {
    const database = options.database ?? "postgres";
    // The sidecar's own server requires no password. Any other server could be an impostor.
    const ClientClass = options.password === undefined ? Client : ScramClient;
    const settings = {
      lock_timeout: String(options.lockTimeoutMs ?? 0),
      statement_timeout: String(options.statementTimeoutMs ?? 0),
      synchronous_commit: options.synchronousCommit ?? "on",
      default_transaction_read_only: "off",
    };
    const client = new ClientClass({
      host: options.socketDir,
      stream: () => new UnixSocket(),
      port: options.port,
      user: options.superuser,
      ...(options.password === undefined ? {} : { password: options.password }),
      database,
      application_name: options.applicationName ?? "quorate",
      options: options.unprivileged ? roleOptions(settings, options.major) : sqlOptions(options.major, settings),
    });
    // An error event before the constructor runs would otherwise terminate the sidecar.
    const ignore = (): void => undefined;
    client.on("error", ignore);
    const close = () => destroyClient(client);
    const closeAndThrow = (error: unknown): never => {
      close();
      throw error;
    };
    try {
      await (options.budget ?? new BackendBudget()).login({
        target: database,
        priority: options.priority ?? "essential",
        timeoutMs: options.connectTimeoutMs ?? LOGIN_TIMEOUT_MS,
        starvation: options.starvation,
        open: (abandoned) => {
          abandoned.addEventListener("abort", () => socketOf(client).unref());
          return client.connect().catch(closeAndThrow);
        },
        close,
      });
      const { rows } = await client.query<{ pid: number }>("SELECT pg_backend_pid() AS pid").catch(closeAndThrow);
      const session = new Session(client, rows[0]?.pid ?? 0, database);
      client.off("error", ignore);
      return session;
    } catch (cause) {
      const reason = errorMessage(cause);
      throw new Error(
        `could not connect to PostgreSQL on ${options.socketDir} port ${options.port} as ${options.superuser}, ` +
          `database ${database}: ${reason}`,
        {
          cause,
        },
      );
    }
  }

  /**
   * Returns rows as `pg` parses them, with `int8` and LSNs as strings. Without values, the text may contain several
   * statements, and the last one's rows are returned.
   */
  query<Row extends Record<string, unknown>>(text: string, values: readonly unknown[] = []): Promise<Row[]> {
    // Serialize queries, since `pg` warns about concurrent ones.
    return this.exclusively((session) => session.query<Row>(text, values));
  }

  /** Holds back the queries of other callers until `use` ends, so that it can run a transaction on a shared session. */
  exclusively<T>(use: (session: Pick<Session, "query">) => Promise<T>): Promise<T> {
    return this.#mutex.run(() => use({ query: (text, values = []) => this.#send(text, values) }));
  }

  async #send<Row extends Record<string, unknown>>(text: string, values: readonly unknown[]): Promise<Row[]> {
    if (this.#ended) throw new Error(`could not run the query: the PostgreSQL session is closed${this.#lossDetail}`);
    const name = PREPARED.get(text);
    const query = { ...(name === undefined ? {} : { name }), text, values: [...values] };
    try {
      return [await this.#client.query<Row>(query)].flat().at(-1)?.rows ?? [];
    } catch (error) {
      if (hasCode(error, "42501")) this.emit("denied");
      throw error;
    }
  }

  /** False once the connection is lost or closed. */
  get alive(): boolean {
    return !this.#ended;
  }

  /** Closes the session without emitting `lost`. */
  async close(): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    await this.#client.end();
  }

  /** Closes the session and emits `lost`. */
  abandon(reason: Error): void {
    this.#lose(reason);
    destroyClient(this.#client);
  }

  #lose(error: Error): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#lossDetail = ` (${error.message})`;
    this.emit("lost", error);
  }
}
