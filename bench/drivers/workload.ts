import { setTimeout as delay } from "node:timers/promises";
import type { Application, Connection } from "./application.js";

const INSERT = "insert into written values ($1::text) returning id";
const SLEEP = "select $1::text from pg_sleep(3600)";
const RETRY_MS = 500;
const EVERY_MS = { pooled: 200, new: 2000 };

interface Write {
  readonly client: Connection | "waiting" | "transaction";
  readonly beganMs: number;
  /** Absent until an attempt has been acknowledged. */
  done?: { readonly id: string; readonly atMs: number };
}

/** Inserts rows through an application's pool and through new connections, and retries each until it succeeds. */
export class Workload {
  readonly #writes: Write[] = [];
  readonly errors: string[] = [];
  #stopped = false;

  constructor(
    readonly application: Pick<Application, "driver" | "route" | "execute">,
    private readonly abandoned: AbortSignal,
  ) {
    void this.#repeat("pooled");
    void this.#repeat("new");
  }

  /** Adds a client that sends nothing until its query fails, and then writes. */
  waitForReply(): Promise<void> {
    return this.#writeAfter("waiting", SLEEP);
  }

  /** The same, but the client is idle in a transaction until the file exists, and only then sends. Needs psql. */
  continueTransaction(file: string): Promise<void> {
    return this.#writeAfter(
      "transaction",
      `begin; \\set x \`until [ -e '${file}' ]; do sleep 0.2; done\` \\\\ ${SLEEP}`,
    );
  }

  async #writeAfter(client: Write["client"], sql: string): Promise<void> {
    const write = this.#begin(client);
    const reply = await this.application.execute("pooled", sql);
    if ("error" in reply) this.errors.push(`${new Date().toISOString()} ${write.client}: ${reply.error}`);
    await this.#complete(write, "pooled");
  }

  /** Begins no further write. */
  stop(): void {
    this.#stopped = true;
  }

  isWriting(): boolean {
    return new Set(this.#writes.filter(({ done }) => done !== undefined).map(({ client }) => client)).size > 1;
  }

  acknowledged(): readonly string[] {
    return this.#writes.flatMap(({ done }) => done?.id ?? []);
  }

  /** The write that took longest after `fromMs`, retries included. `ms` is null if it has not succeeded. */
  longestWait(fromMs: number): { readonly client: string; readonly ms: number | null } {
    const { client, ms } = this.#writes
      .map(({ client, beganMs, done }) => ({ client, ms: (done?.atMs ?? Infinity) - Math.max(beganMs, fromMs) }))
      .reduce((longest, each) => (each.ms > longest.ms ? each : longest));
    return { client, ms: ms === Infinity ? null : Math.round(ms) };
  }

  async #repeat(connection: Connection): Promise<void> {
    while (!this.#stopped && !this.abandoned.aborted) {
      await this.#complete(this.#begin(connection), connection);
      await delay(EVERY_MS[connection] * (0.5 + Math.random()));
    }
  }

  #begin(client: Write["client"]): Write {
    const write = { client, beganMs: performance.now() };
    this.#writes.push(write);
    return write;
  }

  async #complete(write: Write, connection: Connection): Promise<void> {
    while (!this.abandoned.aborted) {
      const reply = await this.application.execute(connection, INSERT);
      if ("id" in reply) {
        write.done = { id: reply.id, atMs: performance.now() };
        return;
      }
      this.errors.push(`${new Date().toISOString()} ${write.client}: ${reply.error}`);
      await delay(RETRY_MS);
    }
  }
}
