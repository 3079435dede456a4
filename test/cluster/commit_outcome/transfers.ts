/** Clients that transfer money without a unique key, and repeat a transfer only if it is reported as aborted. */
import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { disconnect } from "../../../src/local_cluster/client.js";
import type { TestCluster } from "../harness/cluster.js";
import { firstValue, open } from "./functions.js";

/** How a client identifies its transaction, and asks for the outcome. */
export interface Method {
  readonly token: string;
  readonly outcome: string;
  /** SQLSTATEs that fail the test. After other errors the client asks again. */
  readonly fatal: RegExp;
}

/** `number` serves only the final check. No client reads it. */
export const LEDGER = "create table entries (number int, account int, amount int); grant all on entries to app";

export class Bank {
  /** The final answers for interrupted commits. */
  readonly answers = { committed: 0, aborted: 0 };
  readonly transfers: Transfer[] = [];
  isClosed = false;
  #search: Promise<string> | null = null;

  constructor(
    private readonly cluster: TestCluster,
    readonly method: Method,
  ) {}

  /** Clients that reconnect together share one search for the leader. */
  async connect(): Promise<pg.Client> {
    this.#search ??= this.cluster.untilLeader().finally(() => {
      this.#search = null;
    });
    return open(this.cluster, await this.#search);
  }

  /** Returns connected clients, with one transfer each. */
  async add(count: number): Promise<Transfer[]> {
    const added = Array.from({ length: count }, (_, i) => new Transfer(this, this.transfers.length + i));
    this.transfers.push(...added);
    await Promise.all(added.map((transfer) => transfer.connect()));
    return added;
  }

  /** The transfers that were not applied exactly once. */
  async audit(leader: string): Promise<{ missing: number[]; repeated: number[] }> {
    const numbers = async (condition: string) => {
      const sql = `
        select json_agg(number)::text from (
          select number from generate_series(0, ${this.transfers.length - 1}) as number left join entries using (number)
           group by number having count(amount) ${condition}) as wrong`;
      return JSON.parse((await this.cluster.queryValue(leader, sql)) ?? "[]") as number[];
    };
    return { missing: await numbers("< 2"), repeated: await numbers("> 2") };
  }

  close(): void {
    this.isClosed = true;
    for (const transfer of this.transfers) transfer.disconnect();
  }
}

/** The nemesis times the first `begin` and `commit`. `finish` is the rest of the application's retry loop. */
export class Transfer {
  #client: pg.Client | null = null;
  #token: string | null = null;
  #isAcknowledged = false;

  constructor(
    private readonly bank: Bank,
    readonly number: number,
  ) {}

  async connect(): Promise<void> {
    await this.#query("select");
  }

  disconnect(): void {
    if (this.#client !== null) disconnect(this.#client);
    this.#client = null;
  }

  async begin(): Promise<void> {
    const insert = `insert into entries values (${this.number}, 1, -10), (${this.number}, 2, 10)`;
    this.#token = await this.#query(`begin; ${insert}; ${this.bank.method.token}`);
  }

  /** @param loses the message that a broken connection drops. */
  async commit(loses?: "request" | "reply"): Promise<void> {
    if (this.#token === null || this.#client === null) return;
    const { stream } = this.#client.connection;
    let isWarned = false;
    this.#client.once("notice", () => {
      isWarned = true;
    });
    if (loses === "request") stream.destroy();
    if (loses === "reply") stream.removeAllListeners("data").on("data", () => stream.destroy());
    this.#isAcknowledged = (await this.#query("commit")) !== null && !isWarned;
  }

  async finish(): Promise<void> {
    while (!this.#isAcknowledged && (this.#token === null || (await this.#ask(this.#token)) === "aborted")) {
      await this.begin();
      await this.commit();
    }
    this.disconnect();
  }

  async #ask(token: string): Promise<string> {
    for (;;) {
      const answer = await this.#query(this.bank.method.outcome, token);
      if (answer === "committed" || answer === "aborted") {
        this.bank.answers[answer]++;
        return answer;
      }
      await delay(200);
    }
  }

  /** Returns null after an error, and reconnects for the next query. */
  async #query(sql: string, ...values: unknown[]): Promise<string | null> {
    if (this.bank.isClosed) throw new Error("the test has ended");
    try {
      this.#client ??= await this.bank.connect();
      return await firstValue(this.#client, sql, ...values);
    } catch (error) {
      if (error instanceof pg.DatabaseError && this.bank.method.fatal.test(error.code ?? "")) throw error;
      this.disconnect();
      await delay(100);
      return null;
    }
  }
}
