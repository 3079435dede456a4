import { Agent, request as ask } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { connect, hangUp, type Place, takesWrites } from "./client.js";

/** @property healthPort where the sidecar says whether the node leads. Absent: its Postgres is asked, which costs a process each time. */
export interface KnownPlace extends Place {
  readonly healthPort?: number;
}

export interface FinderOptions {
  readonly places: readonly KnownPlace[];
  readonly retryMs: number;
}

/**
 * Finds the node that takes writes, once for all clients of the writer, as a connection pool does. Without a leader it asks
 * each node every `retryMs`, over connections that stay open. One search for each client would load the machine more than
 * the failover that the demo measures.
 */
export class LeaderFinder {
  readonly #options: FinderOptions;
  #leader: Place | null = null;
  readonly #searched = new Set<KnownPlace>();
  #closed = false;
  readonly #waiting = new Set<() => void>();
  /** The session that found the leader, for the first client that asks. */
  #found: pg.Client | null = null;

  constructor(options: FinderOptions) {
    this.#options = options;
  }

  /** One attempt: a connection that takes writes, or null if there was none within `retryMs`. */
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
      // The leader went away after it was found.
    }
    this.missed(place);
    return null;
  }

  /** Called by a client whose connection to the leader has ended, or whose leader takes no more writes. */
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

  /** Starts a scout for each node without one. A scout of the last search may still wait for a silent node. */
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
        if (health !== null && !(await health.leads())) throw new Error("it does not lead");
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

/** A node that does not answer in this time is asked again. */
const ANSWER_MS = 500;

/** Asks the sidecar of one node whether that node leads, as a proxy does, over a connection that stays open. */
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
      // Proxies need no body.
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
