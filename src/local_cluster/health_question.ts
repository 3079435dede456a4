import { Agent, request as ask } from "node:http";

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
