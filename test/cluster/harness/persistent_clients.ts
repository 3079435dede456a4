import { setTimeout as delay } from "node:timers/promises";

/** Runs one transaction on a client's connection. `n` is unique among all clients. */
type Transaction = (n: number) => Promise<unknown>;

/** Clients that must never see an error. Each repeats its transaction on one connection, and stops at the first error. */
export class PersistentClients {
  readonly acked: number[] = [];
  readonly errors: string[] = [];
  readonly #loops: readonly Promise<void>[];
  #next = 1;
  #stopped = false;

  /**
   * @param transactions one for each client.
   * @param pauseMs the time between two transactions of a client. Defaults to none.
   */
  constructor(transactions: readonly Transaction[], pauseMs?: number) {
    this.#loops = transactions.map((transaction, index) =>
      this.#repeat(transaction, pauseMs).catch((error: unknown) => {
        this.errors.push(`${new Date().toISOString()} client ${index}: ${error}`);
      }),
    );
  }

  /** Waits for the transactions in progress. @returns the errors. */
  async end(): Promise<readonly string[]> {
    this.#stopped = true;
    await Promise.all(this.#loops);
    return this.errors;
  }

  async #repeat(transaction: Transaction, pauseMs: number | undefined): Promise<void> {
    while (!this.#stopped) {
      const n = this.#next++;
      await transaction(n);
      this.acked.push(n);
      if (pauseMs !== undefined) await delay(pauseMs);
    }
  }
}
