import { Agent, request as ask } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { acceptsWrites, type ConnectTarget, connect, disconnect } from "./client.js";

/**
 * @property healthPort the sidecar's HTTP port. Without it PostgreSQL is queried directly, which forks a backend for
 * each attempt.
 */
export interface NodeTarget extends ConnectTarget {
  readonly healthPort?: number;
}

export interface FinderOptions {
  readonly targets: readonly NodeTarget[];
  readonly retryMs: number;
}

/**
 * Finds the primary once on behalf of all writer clients, like a connection pool. While there is no leader, it polls
 * each node every `retryMs` over persistent connections. A separate search per client would load the host more than the
 * failover being measured.
 */
export class LeaderFinder {
  readonly #options: FinderOptions;
  #leader: ConnectTarget | null = null;
  readonly #searched = new Set<NodeTarget>();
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
      await this.#waitForLeader();
    }
    const target = this.#leader;
    if (target === null || this.#closed) return null;
    const existing = this.#found;
    this.#found = null;
    if (existing !== null) return existing;
    try {
      const client = await connect(target);
      if (await acceptsWrites(client)) return client;
      disconnect(client);
    } catch {
      // The leader became unavailable after it was found.
    }
    this.invalidate(target);
    return null;
  }

  /** Called when a client's connection to the leader is lost or no longer accepts writes. */
  invalidate(target: ConnectTarget | null = this.#leader): void {
    if (target !== this.#leader) return;
    this.#leader = null;
    if (this.#found !== null) disconnect(this.#found);
    this.#found = null;
  }

  close(): void {
    this.#closed = true;
    this.invalidate();
    this.#wake();
  }

  /**
   * Starts polling each node that is not being polled. A poll from the previous search may still be waiting for an
   * unresponsive node.
   */
  #search(): void {
    for (const target of this.#options.targets) {
      if (this.#searched.has(target) || this.#closed) continue;
      this.#searched.add(target);
      void this.#poll(target).then(() => this.#searched.delete(target));
    }
  }

  async #poll(target: NodeTarget): Promise<void> {
    let client: pg.Client | null = null;
    const health = target.healthPort === undefined ? null : new PrimaryCheck(target.host, target.healthPort);
    while (this.#leader === null && !this.#closed) {
      const startedMs = performance.now();
      try {
        if (health !== null && !(await health.isPrimary())) throw new Error("node is not the leader");
        client ??= await connect(target);
        if ((await acceptsWrites(client)) && this.#leader === null && !this.#closed) {
          this.#leader = target;
          this.#found = client;
          client = null;
          this.#wake();
          break;
        }
      } catch {
        if (client !== null) disconnect(client);
        client = null;
      }
      await delay(Math.max(1, this.#options.retryMs - (performance.now() - startedMs)));
    }
    if (client !== null) disconnect(client);
    health?.close();
  }

  #waitForLeader(): Promise<void> {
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
const CHECK_TIMEOUT_MS = 500;

/** Checks `/primary` on one sidecar over a persistent connection, as a proxy does. */
class PrimaryCheck {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  readonly #host: string;
  readonly #port: number;

  constructor(host: string, port: number) {
    this.#host = host;
    this.#port = port;
  }

  isPrimary(): Promise<boolean> {
    return new Promise((resolve) => {
      const where = {
        host: this.#host,
        port: this.#port,
        path: "/primary",
        agent: this.#agent,
        timeout: CHECK_TIMEOUT_MS,
      };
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
