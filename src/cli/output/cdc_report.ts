/** How a feed is doing: a line for a terminal, and metrics for Prometheus. */
import { createServer, type Server } from "node:http";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import type { Feed, Progress } from "../../feed/api.js";
import type { CliContext } from "../context.js";

const EVERY_MS = 1_000;
/** Clears a line of a terminal, and begins it again. */
export const ANEW = `\r${String.fromCharCode(27)}[K`;

export class FeedReport {
  transactions = 0;
  changes = 0;
  readonly #feed: Feed;
  readonly #slot: string;

  constructor(feed: Feed, slot: string) {
    this.#feed = feed;
    this.#slot = slot;
  }

  /** In the format of Prometheus. What is not known at the moment is left out. */
  async metrics(): Promise<string> {
    const progress = await this.#feed.progress();
    const known = (read: (of: Progress) => number | bigint | null) => (progress === null ? null : read(progress));
    const metrics: readonly (readonly [string, string, string, number | bigint | null])[] = [
      ["streaming", "gauge", "Whether changes stream from a leader", progress === null ? 0 : 1],
      ["lag_bytes", "gauge", "WAL since the last acknowledged transaction", known((of) => of.lagBytes)],
      [
        "lag_seconds",
        "gauge",
        "Age of the oldest transaction without an acknowledgement",
        known((of) => of.lagSeconds),
      ],
      ["spared_bytes", "gauge", "WAL until Postgres gives up this consumer", known((of) => of.sparedBytes)],
      ["transactions_total", "counter", "Transactions that were shown", this.transactions],
      ["changes_total", "counter", "Changes that were shown", this.changes],
    ];
    return metrics
      .filter(([, , , value]) => value !== null)
      .map(([name, type, help, value]) => {
        const full = `quorate_feed_${name}`;
        return `# HELP ${full} ${help}\n# TYPE ${full} ${type}\n${full}{slot="${this.#slot}"} ${value}\n`;
      })
      .join("");
  }

  /** Draws one line again and again. Returns a function that ends it and leaves the last one. */
  draw(write: (text: string) => void): () => void {
    let before = 0;
    const timer = setInterval(async () => {
      const progress = await this.#feed.progress();
      const rate = Math.round((this.changes - before) / (EVERY_MS / 1000));
      before = this.changes;
      const behind =
        progress === null
          ? ""
          : `, ${(Number(progress.lagBytes) / 1e6).toFixed(1)} MB, ${progress.lagSeconds.toFixed(1)} s behind`;
      write(`${ANEW}${this.changes} changes, ${rate} a second${behind}`);
    }, EVERY_MS);
    return () => {
      clearInterval(timer);
      if (this.changes > 0) write("\n");
    };
  }
}

/** Answers on `/metrics`. @param where a port of this machine alone, or an address and a port. */
export async function serveMetrics(context: CliContext, report: FeedReport, where: string): Promise<Server> {
  const [, host = "127.0.0.1", port = ""] = /^(?:(.+):)?(\d{1,5})$/.exec(where) ?? [];
  if (port === "" || Number(port) > 65_535)
    throw new CommandFailed(
      EXIT.usage,
      "invalid_argument",
      `--metrics ${where}: a port, or an address and a port such as 10.0.0.1:9187`,
    );
  const server = createServer(async (request, response) => {
    const found = request.url === "/metrics";
    response.writeHead(found ? 200 : 404, { "content-type": "text/plain; version=0.0.4" });
    response.end(found ? await report.metrics() : "");
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) =>
      reject(new CommandFailed(EXIT.failed, "listen_failed", `--metrics ${where}: ${error.message}`)),
    );
    server.listen(Number(port), host.replace(/^\[(.*)\]$/, "$1"), resolve);
  });
  server.on("error", (error) => context.stderr.write(`metrics: ${error.message}\n`));
  return server;
}
