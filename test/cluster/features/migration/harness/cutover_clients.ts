import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { connect, disconnect, type Login } from "../../../../../src/local_cluster/client.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";

interface Options {
  /** Of both clusters, in the order in which a client tries them. */
  readonly ports: () => readonly number[];
  readonly login: Login;
  readonly clients: number;
  /** The SQL of one transaction. `n` is unique among all attempts. */
  readonly transaction: (n: number) => string;
  /** The time between two transactions on one connection, or 0 for none. */
  readonly pauseMs: number;
  /** The time between an error and the attempt on the next port. */
  readonly retryMs: number;
  /** Whether an error leaves the connection usable. By default, none does. */
  readonly isRejection?: ((error: unknown) => boolean) | undefined;
}

/**
 * Clients that write to whichever server accepts the write. Unlike those of a `Writer`, they do not first check that it
 * is writable, so their writes reach the write block of a migration.
 */
export class CutoverClients {
  readonly acked: number[] = [];
  /** The value of `performance.now()` at each acknowledgement. */
  readonly ackedMs: number[] = [];
  readonly #loops: readonly Promise<void>[];
  #next = 1;
  #stopped = false;

  constructor(options: Options) {
    this.#loops = Array.from({ length: options.clients }, () => this.#write(options));
  }

  /** Waits for the transactions in progress. @returns the numbers of all acknowledged transactions. */
  async end(): Promise<readonly number[]> {
    this.#stopped = true;
    await Promise.all(this.#loops);
    return this.acked;
  }

  async #write({ ports, login, transaction, pauseMs, retryMs, isRejection }: Options): Promise<void> {
    let client: pg.Client | null = null;
    let failures = 0;
    while (!this.#stopped) {
      const n = this.#next++;
      const candidates = ports();
      try {
        client ??= await connect({ ...login, host: HOST, port: candidates[failures % candidates.length] ?? 0 });
        await client.query(transaction(n));
        this.acked.push(n);
        this.ackedMs.push(performance.now());
      } catch (error) {
        if (isRejection?.(error) !== true) {
          if (client !== null) disconnect(client);
          client = null;
          failures += 1;
          await delay(retryMs);
          continue;
        }
      }
      if (pauseMs > 0) await delay(pauseMs);
    }
    if (client !== null) disconnect(client);
  }
}
