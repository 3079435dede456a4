import { Agent, request as ask } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { connect, hangUp, type Place, takesWrites } from "./client.js";

/**
 * @property healthPort the sidecar's HTTP port. Without it PostgreSQL is queried directly, which forks a backend for
 * each attempt.
 */
export interface KnownPlace extends Place {
  readonly healthPort?: number;
}

export interface FinderOptions {
  readonly places: readonly KnownPlace[];
  readonly retryMs: number;
}

/**
 * Finds the primary once on behalf of all writer clients, like a connection pool. While there is no leader, it polls
 * each node every `retryMs` over persistent connections. A separate search per client would load the host more than the
 * failover being measured.
 */
export class LeaderFinder {
  readonly #options: FinderOptions;
  #leader: Place | null = null;
  readonly #searched = new Set<KnownPlace>();
  #closed = false;
  readonly #waiting = new Set<() => void>();
  /** The connection that found the leader. The next caller receives it. */
  #found: pg.Client | null = null;

  constructor(options: FinderOptions) {
    this.#options = options;
  }

  /** Returns a connection that accepts writes, or null if none was found within `retryMs`. */
  async attempt(): Promise<pg.Client | null> {
    if (this.#leader === null) {
      this.#search();
      await this.#foundOrTired();
    }
    const place = this.#leader;
    if (place === null || this.#closed) return null;
    const handed = this.#found;
    this.#found = null;
    if (handed !== null) return handed;
    try {
      const client = await connect(place);
      if (await takesWrites(client)) return client;
      hangUp(client);
    } catch {
      // The leader became unavailable after it was found.
    }
    this.missed(place);
    return null;
  }

  /** Called when a client's connection to the leader is lost or no longer accepts writes. */
  missed(place: Place | null = this.#leader): void {
    if (place !== this.#leader) return;
    this.#leader = null;
    if (this.#found !== null) hangUp(this.#found);
    this.#found = null;
  }

  close(): void {
    this.#closed = true;
    this.missed();
    this.#wake();
  }

  /**
   * Starts polling each node that is not being polled. A poll from the previous search may still be waiting for an
   * unresponsive node.
   */
  #search(): void {
    for (const place of this.#options.places) {
      if (this.#searched.has(place) || this.#closed) continue;
      this.#searched.add(place);
      void this.#scout(place).then(() => this.#searched.delete(place));
    }
  }

  async #scout(place: KnownPlace): Promise<void> {
    let client: pg.Client | null = null;
    const health = place.healthPort === undefined ? null : new HealthQuestion(place.host, place.healthPort);
    while (this.#leader === null && !this.#closed) {
      const asked = performance.now();
      try {
        if (health !== null && !(await health.leads())) throw new Error("node is not the leader");
        client ??= await connect(place);
        if ((await takesWrites(client)) && this.#leader === null && !this.#closed) {
          this.#leader = place;
          this.#found = client;
          client = null;
          this.#wake();
          break;
        }
      } catch {
        if (client !== null) hangUp(client);
        client = null;
      }
      await delay(Math.max(1, this.#options.retryMs - (performance.now() - asked)));
    }
    if (client !== null) hangUp(client);
    health?.close();
  }

  #foundOrTired(): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        clearTimeout(timer);
        this.#waiting.delete(done);
        resolve();
      };
      const timer = setTimeout(done, this.#options.retryMs);
      this.#waiting.add(done);
    });
  }

  #wake(): void {
    for (const wake of [...this.#waiting]) wake();
  }
}

/** Timeout of one health check, after which it is retried. */
const ANSWER_MS = 500;

/** Checks `/primary` on one sidecar over a persistent connection, as a proxy does. */
export class HealthQuestion {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  readonly #host: string;
  readonly #port: number;

  constructor(host: string, port: number) {
    this.#host = host;
    this.#port = port;
  }

  leads(): Promise<boolean> {
    return new Promise((resolve) => {
      const where = { host: this.#host, port: this.#port, path: "/primary", agent: this.#agent, timeout: ANSWER_MS };
      // Like a proxy, request no body.
      const request = ask({ ...where, method: "HEAD" }, (response) => {
        response.resume();
        response.once("end", () => resolve(response.statusCode === 200));
        response.once("error", () => resolve(false));
      });
      request.once("timeout", () => request.destroy());
      request.once("error", () => resolve(false));
      request.end();
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
