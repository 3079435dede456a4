import { request } from "node:http";
import { connect, createServer, type Server, type Socket } from "node:net";
import { Periodic } from "../../platform/periodic.js";
import { HOST } from "../plan.js";

export interface Backend {
  readonly pgPort: number;
  readonly httpPort: number;
}

/** Health check timeout. A frozen node never responds. */
const CHECK_MS = 500;
const CHECK_EVERY_MS = 500;
/** Failed checks after which a node's sessions are closed, like HAProxy's `fall` in docs/connecting/haproxy.md. */
const FALL = 2;

interface Session {
  readonly backend: Backend;
  readonly end: () => void;
}

/**
 * A TCP proxy to the primary that uses the same health checks as a load balancer. Without a leader, it closes new
 * connections immediately.
 */
export class LeaderProxy {
  readonly #backends: readonly Backend[];
  readonly #server: Server;
  readonly #sessions = new Set<Session>();
  readonly #failed = new Map<Backend, number>();
  readonly #timer: Periodic;

  constructor(backends: readonly Backend[]) {
    this.#backends = backends;
    this.#server = createServer({ noDelay: true }, (client) => void this.#serve(client));
    this.#timer = new Periodic(() => void this.#check(), { intervalMs: CHECK_EVERY_MS, keepAlive: true }).start();
  }

  listen(port: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen({ host: HOST, port, exclusive: true }, resolve);
    });
  }

  close(): void {
    void this.#timer.stop();
    this.#server.close();
    for (const { end } of this.#sessions) end();
  }

  async #serve(client: Socket): Promise<void> {
    // The "close" handler deals with failed connections.
    client.on("error", () => undefined);
    const backend = await firstLeader(this.#backends);
    if (backend === null || client.destroyed) return void client.destroy();
    const server = connect({ host: HOST, port: backend.pgPort, noDelay: true });
    server.on("error", () => undefined);
    const end = () => {
      this.#sessions.delete(session);
      client.destroy();
      server.destroy();
    };
    const session: Session = { backend, end };
    this.#sessions.add(session);
    // `pipe` forwards all remaining data and then the end of the stream, before either socket emits "close".
    client.pipe(server).pipe(client);
    client.once("close", end);
    server.once("close", () => (client.writableEnded ? undefined : end()));
  }

  /** Closes the sessions of a node that is no longer the leader. A hung node would keep them open. */
  async #check(): Promise<void> {
    for (const backend of new Set([...this.#sessions].map((session) => session.backend))) {
      const failed = (await isPrimary(backend)) ? 0 : (this.#failed.get(backend) ?? 0) + 1;
      this.#failed.set(backend, failed);
      if (failed < FALL) continue;
      for (const session of this.#sessions) if (session.backend === backend) session.end();
    }
  }
}

/** The first node that reports being the primary, without waiting for unresponsive nodes. */
async function firstLeader(backends: readonly Backend[]): Promise<Backend | null> {
  const checks = backends.map(async (backend) => {
    if (await isPrimary(backend)) return backend;
    throw new Error("node is not the leader");
  });
  return Promise.any(checks).catch(() => null);
}

function isPrimary({ httpPort }: Backend): Promise<boolean> {
  return new Promise((resolve) => {
    const check = request({ host: HOST, port: httpPort, method: "OPTIONS", path: "/primary", agent: false });
    const timer = setTimeout(() => check.destroy(new Error("health check timed out")), CHECK_MS);
    const finish = (result: boolean) => {
      clearTimeout(timer);
      resolve(result);
    };
    check.once("error", () => finish(false));
    check.once("response", (response) => {
      response.resume();
      finish(response.statusCode === 200);
    });
    check.end();
  });
}
