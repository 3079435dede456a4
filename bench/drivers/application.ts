import { createInterface } from "node:readline";
import type { Driver } from "../../src/admin_client/connection/driver_settings.js";
import type { Route } from "./matrix.js";
import type { Service } from "./services.js";

export type Connection = "pooled" | "new";
export type Reply = { readonly id: string; readonly rows: number } | { readonly error: string };

let lastId = 0;

/**
 * One of the programs in `programs/`, which have no timeouts or retries of their own. Each reads lines with an ID, a
 * `Connection` and a statement, separated by tabs. It runs the statements concurrently, with the ID as `$1`, and
 * answers with the ID and either the number of rows or an error.
 */
export class Application {
  readonly #pending = new Map<string, (reply: Reply) => void>();

  constructor(
    readonly driver: Driver,
    readonly route: Route,
    readonly service: Service,
  ) {
    createInterface(service.stdout).on("line", (line) => {
      const [id = "", result = ""] = line.split("\t");
      this.#pending.get(id)?.(/^\d+$/.test(result) ? { id, rows: Number(result) } : { error: result });
      this.#pending.delete(id);
    });
  }

  /** Never resolves if the driver hangs. */
  execute(connection: Connection, sql: string): Promise<Reply> {
    const id = String(++lastId);
    this.service.stdin.write(`${id}\t${connection}\t${sql}\n`);
    return new Promise((resolve) => this.#pending.set(id, resolve));
  }
}
