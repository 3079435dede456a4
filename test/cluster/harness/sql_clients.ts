import pg from "pg";
import { DATABASE, LONG_CONNECT_TIMEOUT_MS, type Login, USER } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { hasCode } from "../../../src/platform/errors.js";

/** Sessions without a query timeout, which are closed together. */
export class SqlClients {
  private readonly clients: pg.Client[] = [];

  constructor(
    private readonly port: number,
    private readonly login: Login = {},
  ) {}

  async open(login: Login = {}): Promise<pg.Client> {
    const server = { host: HOST, port: this.port, connectionTimeoutMillis: LONG_CONNECT_TIMEOUT_MS };
    const client = new pg.Client({ ...server, user: USER, database: DATABASE, ...this.login, ...login });
    // The next query reports the lost connection.
    client.on("error", () => undefined);
    this.clients.push(client);
    await client.connect();
    return client;
  }

  /** Runs the statements one by one in a new session, which stays open. */
  async run(...statements: readonly string[]): Promise<pg.Client> {
    const client = await this.open();
    for (const sql of statements) await client.query(sql);
    return client;
  }

  async takeAllSlots(login: Login = {}): Promise<readonly pg.Client[]> {
    const opened = [];
    try {
      for (;;) opened.push(await this.open(login));
    } catch (error) {
      if (!hasCode(error, "53300")) throw error;
      return opened;
    }
  }

  close(): void {
    for (const client of this.clients.splice(0)) client.connection.stream.destroy();
  }
}
