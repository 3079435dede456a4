import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";
import { longestPause } from "./statistics.js";

/** Clients that insert rows continuously on a fixed leader, and record the time of each acknowledgement. */
export class SteadyLoad {
  readonly #acks: number[] = [];
  readonly #connections: Awaited<ReturnType<typeof connect>>[];
  readonly #loops: readonly Promise<void>[];
  #stopping = false;

  private constructor(connections: Awaited<ReturnType<typeof connect>>[]) {
    this.#connections = connections;
    this.#loops = connections.map((connection) => this.#insert(connection));
  }

  /** Creates the table and starts the clients. */
  static async start(address: ConnectTarget, clients: number): Promise<SteadyLoad> {
    const [first, ...others] = await Promise.all(
      Array.from({ length: clients }, () => connect(address, LONG_CONNECT_TIMEOUT_MS)),
    );
    if (first === undefined) throw new Error("at least one client is required");
    await first.query("create table if not exists public.bench_steady (at timestamptz default now())");
    return new SteadyLoad([first, ...others]);
  }

  /** The longest gap between consecutive acknowledgements that overlaps this interval of `performance.now()`. */
  longestPauseMs(fromMs: number, toMs: number): number {
    return longestPause(this.#acks, fromMs, toMs);
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await Promise.all(this.#loops);
    for (const connection of this.#connections) disconnect(connection);
  }

  async #insert(connection: Awaited<ReturnType<typeof connect>>): Promise<void> {
    while (!this.#stopping) {
      await connection.query("insert into public.bench_steady default values");
      this.#acks.push(performance.now());
    }
  }
}
