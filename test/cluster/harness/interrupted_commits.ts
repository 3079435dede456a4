/** Ways in which clients interrupt a commit that waits for its quorum, and then conclude that it succeeded. */
import { connect as connectSocket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { connect, DATABASE, disconnect, USER } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { waitFor } from "./waiting.js";

export const SCHEMA = `
  create table orders (id int primary key);
  create table triggered (id int primary key);
  create procedure place(i int) language plpgsql as 'begin insert into orders values (i); commit; end';
  create function barrier() returns trigger language plpgsql as
    $$begin perform pg_logical_emit_message(true, 'barrier', ''); return null; end$$;
  create trigger barrier after insert on triggered for each statement execute function barrier()`;

const BARRIER = "select pg_logical_emit_message(true, 'barrier', '')";
const CANCEL_REQUEST = 80_877_102;
const insert = (id: number, table = "orders") => `insert into ${table} values (${id}) on conflict do nothing`;

type Backend = pg.Client & { processID: number; secretKey: number };
type Interrupt = "driver" | "pg_cancel_backend" | "pg_terminate_backend" | "disconnect";

/** A session that writes, and another one that interrupts and retries. Both end with the server. */
export class SessionPair {
  /** Counts the interrupts that reached a waiting commit. */
  interrupts = 0;

  private constructor(
    readonly writer: Backend,
    readonly other: pg.Client,
  ) {}

  static async open(port: number): Promise<SessionPair> {
    const open = async () => {
      const client = new pg.Client({ host: HOST, port, user: USER, database: DATABASE });
      // The query in progress reports a lost connection.
      client.on("error", () => undefined);
      await client.connect();
      return client as Backend;
    };
    return new SessionPair(await open(), await open());
  }

  /** Resolves once the statement's commit is interrupted. Its outcome is `success`, an SQLSTATE or `disconnected`. */
  async interrupt(sql: string, how: Interrupt): Promise<{ readonly outcome: Promise<string> }> {
    const { writer, other } = this;
    const outcome = writer.query(sql).then(
      () => "success",
      (error: unknown) => (error instanceof pg.DatabaseError ? String(error.code) : "disconnected"),
    );
    const waiting = `select from pg_stat_activity where pid = ${writer.processID} and wait_event = 'SyncRep'`;
    await waitFor("the commit to wait", HEAL_MS, async () => (await other.query(waiting)).rowCount === 1);
    if (how === "driver") this.sendCancelRequest();
    else if (how === "disconnect") writer.connection.stream.destroy();
    else await other.query(`select ${how}(${writer.processID})`);
    this.interrupts++;
    return { outcome };
  }

  private sendCancelRequest(): void {
    const { processID, secretKey, port } = this.writer;
    const packet = Buffer.from(Int32Array.of(16, CANCEL_REQUEST, processID, secretKey).buffer).swap32();
    // The server never replies, and may reset the connection.
    connectSocket(port, HOST)
      .on("error", () => undefined)
      .end(packet)
      .resume();
  }
}

/** Resolves if the client concludes that its row is committed. */
type Pattern = (pair: SessionPair, id: number) => Promise<unknown>;

const interrupted =
  (how: Interrupt): Pattern =>
  async (pair, id) => {
    const outcome = await (await pair.interrupt(insert(id), how)).outcome;
    if (outcome !== "success") throw new Error(outcome);
  };

const timedOut =
  (sql: (id: number) => string): Pattern =>
  ({ writer }, id) =>
    writer.query("set statement_timeout = 500").then(() => writer.query(sql(id)));

/** The retry does not wait for the first attempt, like that of a client that has timed out. */
const retried =
  (how: Interrupt, statements: (id: number) => readonly string[], table?: string): Pattern =>
  async (pair, id) => {
    await pair.interrupt(insert(id, table), how);
    for (const sql of statements(id)) await pair.other.query(sql);
  };

export const PATTERNS: Readonly<Record<string, Pattern>> = {
  uninterrupted: ({ writer }, id) => writer.query(insert(id)),
  statement_timeout: timedOut(insert),
  "statement_timeout in CALL": timedOut((id) => `call place(${id})`),
  cancel: interrupted("driver"),
  pg_cancel_backend: interrupted("pg_cancel_backend"),
  "cancel, DO NOTHING": retried("driver", (id) => [insert(id)]),
  "terminate, DO NOTHING": retried("pg_terminate_backend", (id) => [insert(id)]),
  "disconnect, DO NOTHING": retried("disconnect", (id) => [insert(id)]),
  "cancel, transaction ID": retried("driver", (id) => [`select pg_current_xact_id(); ${insert(id)}`]),
  "cancel, DO UPDATE": retried("driver", (id) => [
    `insert into orders values (${id}) on conflict (id) do update set id = ${id}`,
  ]),
  "cancel, DO NOTHING, barrier": retried("driver", (id) => [insert(id), BARRIER]),
  "cancel, trigger with barrier": retried("driver", (id) => [insert(id, "triggered")], "triggered"),
  "cancel, SELECT": async (pair, id) => {
    await pair.interrupt(insert(id), "driver");
    while ((await pair.other.query(`select from orders where id = ${id}`)).rowCount === 0) await delay(50);
  },
  "cancel, barrier after a warning": async (pair, id) => {
    const notices: unknown[] = [];
    pair.writer.on("notice", (notice) => notices.push(notice));
    await interrupted("driver")(pair, id);
    if (notices.length > 0) await pair.writer.query(BARRIER);
  },
};

/**
 * Keeps cancelling and terminating the waiting commits of a `Load`, on every node.
 * @returns a function that stops this, and returns the number of each.
 */
export function interruptCommits({ plan }: TestCluster) {
  const counts = { pg_cancel_backend: 0, pg_terminate_backend: 0 };
  let isStopped = false;
  const loops = plan.nodes.map(async ({ pgPort }) => {
    let client: pg.Client | null = null;
    for (let turn = 1; !isStopped; turn++) {
      const how = turn % 8 === 0 ? "pg_terminate_backend" : "pg_cancel_backend";
      try {
        client ??= await connect({ host: HOST, port: pgPort });
        const { rows } = await client.query(
          `select ${how}(pid) from pg_stat_activity where wait_event = 'SyncRep' and query like 'insert%demo_ledger%'`,
        );
        counts[how] += rows.length;
      } catch {
        // Client access is closed or PostgreSQL is down. Retry.
        if (client !== null) disconnect(client);
        client = null;
      }
      await delay(client === null ? 200 : 30);
    }
    if (client !== null) disconnect(client);
  });
  return async () => {
    isStopped = true;
    await Promise.all(loops);
    return counts;
  };
}
