import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { connect, DATABASE, disconnect, USER } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";

/** A session that its client never closes. */
export interface OpenSession {
  readonly kind: string;
  /** True once the connection has closed. */
  readonly closed: () => boolean;
}

/** The kinds of sessions that clients leave open, with their statements. The last statement may never return. */
const KINDS: readonly (readonly [string, readonly string[]])[] = [
  ["idle", ["select 1"]],
  ["idle in a transaction", ["begin", "select count(*) from public.leased"]],
  ["with an open cursor", ["begin", "declare c cursor for select n from public.leased", "fetch 1 from c"]],
  ["asleep in a query", ["select pg_sleep(3600)"]],
  ["busy in a query", ["select count(*) from generate_series(1, 1000000000000)"]],
  ["listening", ["listen anything"]],
];

/** Opens one session of each kind on this port. */
export async function openSessions(port: number): Promise<readonly OpenSession[]> {
  const opened = [];
  for (const [kind, statements] of KINDS) opened.push(await openSession(port, kind, statements));
  return opened;
}

export async function openSession(port: number, kind: string, statements: readonly string[]): Promise<OpenSession> {
  const client = new pg.Client({ host: HOST, port, user: USER, database: DATABASE, application_name: kind });
  let closed = false;
  client.on("error", () => undefined);
  client.on("end", () => {
    closed = true;
  });
  await client.connect();
  const last = statements.at(-1);
  for (const sql of statements.slice(0, -1)) await client.query(sql);
  // The statement may run until the connection is closed.
  if (last !== undefined) client.query(last).catch(() => undefined);
  return { kind, closed: () => closed };
}

interface CompletedRead {
  readonly startedMs: number;
  readonly completedMs: number;
}

/** Queries one server in a tight loop, and reconnects whenever the connection is lost. */
export class EagerReader {
  readonly completedReads: CompletedRead[] = [];
  #stopping = false;
  #loop: Promise<void> = Promise.resolve();

  start(port: number): void {
    this.#loop = this.#read(port);
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#loop;
  }

  /** For each successful read that started after `ms`, the time from `ms` to its response. */
  since(ms: number): readonly number[] {
    return this.completedReads.filter(({ startedMs }) => startedMs > ms).map(({ completedMs }) => completedMs - ms);
  }

  async #read(port: number): Promise<void> {
    let client: pg.Client | null = null;
    while (!this.#stopping) {
      const startedMs = performance.now();
      try {
        client ??= await connect({ host: HOST, port });
        await client.query("select max(n) from public.leased");
        this.completedReads.push({ startedMs, completedMs: performance.now() });
        await delay(1);
      } catch {
        // Client access is closed or PostgreSQL is down. Retry.
        if (client !== null) disconnect(client);
        client = null;
        await delay(5);
      }
    }
    if (client !== null) disconnect(client);
  }
}
