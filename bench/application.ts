import { setTimeout as delay } from "node:timers/promises";
import pg from "pg";
import { HOST } from "../src/local_cluster/plan.js";
import { wallMs } from "../src/local_cluster/waiting.js";

/** What one client observed during one fault. */
export interface ClientObservation {
  readonly errors: ClientError[];
  /** The longest time between two successful transactions. */
  longestMs: number;
  /** The duration of each successful transaction. */
  readonly durationsMs: number[];
}

export interface ClientError {
  /** Start of the failed transaction, or null if the client was connecting. */
  readonly beganMs: number | null;
  /** Whether PostgreSQL had responded to BEGIN. */
  readonly hadBegun: boolean;
  readonly text: string;
}

const RETRY_MS = 20;
/** Half of the clients write almost continuously. The others are mostly idle, like most connections in a pool. */
const THINK_TIME_MS = [5, 300] as const;

/**
 * The clients of one application. A client never retries a transaction: it records the error and starts the next one.
 */
export class Application {
  private observations: ClientObservation[] = [];
  private stopped = false;
  private readonly loops: Promise<void>[];

  /** @param ports a single port, or several of which only the leader's accepts writes. */
  constructor(
    readonly name: string,
    private readonly ports: readonly number[],
    clients: number,
  ) {
    this.observations = Array.from({ length: clients }, emptyObservation);
    this.loops = Array.from({ length: clients }, (_, i) => this.runClient(i));
  }

  /** Returns the observations since the last call. */
  take(): readonly ClientObservation[] {
    const { observations } = this;
    this.observations = observations.map(emptyObservation);
    return observations;
  }

  async end(): Promise<void> {
    this.stopped = true;
    await Promise.all(this.loops);
  }

  private async runClient(i: number): Promise<void> {
    let client: pg.Client | null = null;
    let lastMs = performance.now();
    while (!this.stopped) {
      let [beganMs, hadBegun]: [number | null, boolean] = [null, false];
      try {
        client ??= await this.connect();
        beganMs = wallMs();
        await client.query("begin");
        hadBegun = true;
        await client.query("select 1");
        await client.query("insert into written values ($1)", [i]);
        await client.query("commit");
        const observations = this.observations[i];
        observations?.durationsMs.push(wallMs() - beganMs);
        if (observations !== undefined)
          observations.longestMs = Math.max(observations.longestMs, performance.now() - lastMs);
      } catch (error) {
        this.observations[i]?.errors.push({ beganMs, hadBegun, text: String(error) });
        client?.end().catch(() => undefined);
        client = null;
        await delay(RETRY_MS);
        continue;
      }
      // The client's think time does not count as waiting.
      await delay((THINK_TIME_MS[i % 2] ?? 0) * (0.5 + Math.random()));
      lastMs = performance.now();
    }
    await client?.end().catch(() => undefined);
  }

  /** Connects like libpq with several hosts and `target_session_attrs=read-write`. */
  private async connect(): Promise<pg.Client> {
    let last: unknown = new Error("no host");
    for (const port of this.ports) {
      const client = new pg.Client({ host: HOST, port, user: "postgres", database: "postgres" });
      client.on("error", () => undefined);
      try {
        await client.connect();
        if (this.ports.length === 1) return client;
        const { rows } = await client.query<{ transaction_read_only: string }>("show transaction_read_only");
        if (rows[0]?.transaction_read_only === "off") return client;
        last = new Error("the session is read-only");
      } catch (error) {
        last = error;
      }
      client.end().catch(() => undefined);
    }
    throw last;
  }
}

function emptyObservation(): ClientObservation {
  return { errors: [], longestMs: 0, durationsMs: [] };
}
