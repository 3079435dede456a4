/** Reports the progress of a CDC stream, as a terminal line and as Prometheus metrics. */
import { createServer, type Server } from "node:http";
import { Counter, Gauge, Registry } from "prom-client";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import type { CliContext } from "../../cli/context.js";
import { splitHostPort } from "../../platform/host_port.js";
import { Periodic } from "../../platform/periodic.js";
import type { Feed } from "./api.js";

const REDRAW_INTERVAL_MS = 1_000;
/** Returns the cursor to the start of the line and clears it. */
export const CLEAR_LINE = `\r${String.fromCharCode(27)}[K`;

export class FeedReport {
  transactions = 0;
  changes = 0;
  readonly #feed: Feed;
  readonly #slot: string;

  constructor(feed: Feed, slot: string) {
    this.#feed = feed;
    this.#slot = slot;
  }

  /** Returns the Prometheus text format. Metrics with an unknown value are omitted. */
  async metrics(): Promise<string> {
    const progress = await this.#feed.progress();
    const registry = new Registry();
    registry.setDefaultLabels({ slot: this.#slot });
    const add = (Metric: typeof Gauge | typeof Counter, name: string, help: string, value?: number | bigint | null) => {
      if (value != null) new Metric({ name: `quorate_feed_${name}`, help, registers: [registry] }).inc(Number(value));
    };
    add(Gauge, "streaming", "1 if changes are streaming from a leader, otherwise 0", progress === null ? 0 : 1);
    add(Gauge, "lag_bytes", "Bytes of WAL since the last acknowledged transaction", progress?.lagBytes);
    add(Gauge, "lag_seconds", "Age of the oldest unacknowledged transaction, in seconds", progress?.lagSeconds);
    add(
      Gauge,
      "spared_bytes",
      "Bytes of WAL that can still be written before PostgreSQL invalidates this consumer's slot",
      progress?.sparedBytes,
    );
    add(Counter, "transactions_total", "Number of transactions written to the output", this.transactions);
    add(Counter, "changes_total", "Number of changes written to the output", this.changes);
    return registry.metrics();
  }

  /** Redraws a progress line periodically. Returns a function that stops it and leaves the last line visible. */
  draw(write: (text: string) => void): () => void {
    let before = 0;
    const redraw = async () => {
      const progress = await this.#feed.progress();
      const rate = Math.round((this.changes - before) / (REDRAW_INTERVAL_MS / 1000));
      before = this.changes;
      const behind =
        progress === null
          ? ""
          : `, lag ${(Number(progress.lagBytes) / 1e6).toFixed(1)} MB, ${progress.lagSeconds.toFixed(1)} s`;
      write(`${CLEAR_LINE}${this.changes} changes, ${rate}/s${behind}`);
    };
    const timer = new Periodic(redraw, { intervalMs: REDRAW_INTERVAL_MS, keepAlive: true }).start();
    return () => {
      void timer.stop();
      if (this.changes > 0) write("\n");
    };
  }
}

/**
 * Serves `/metrics`.
 * @param address a port on the loopback interface, or ADDRESS:PORT.
 */
export async function serveMetrics(context: CliContext, report: FeedReport, address: string): Promise<Server> {
  const listen = splitHostPort(address.includes(":") ? address : `127.0.0.1:${address}`);
  if (listen === null)
    throw new CommandFailed(
      EXIT.usage,
      "invalid_argument",
      `invalid --metrics ${address}: expected a port, or an address and port such as 10.0.0.1:9187`,
    );
  const server = createServer(async (request, response) => {
    const isMetricsPath = request.url === "/metrics";
    response.writeHead(isMetricsPath ? 200 : 404, { "content-type": "text/plain; version=0.0.4" });
    response.end(isMetricsPath ? await report.metrics() : "");
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) =>
      reject(
        new CommandFailed(EXIT.failed, "listen_failed", `could not listen on --metrics ${address}: ${error.message}`),
      ),
    );
    server.listen(listen.port, listen.host, resolve);
  });
  server.on("error", (error) => context.stderr.write(`metrics server error: ${error.message}\n`));
  return server;
}
