/**
 * The include file until the first leader is known. PgBouncer does not start without the file, and without a database
 * line it rejects clients even while it is paused.
 */

import { existsSync, rmSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { withHint } from "../../../core/failure.js";
import { errorMessage } from "../../../platform/errors.js";
import type { HostPort } from "../decide/node_view.js";
import { type ConsoleAddress, socketOf } from "./console.js";
import { type DatabaseLine, quoteValue } from "./database_lines.js";
import { hostsFileText, hostsText, markerLine, NO_LEADER_LINE, type ReadName, writeHosts } from "./hosts_file.js";

export interface PlaceholderOptions {
  readonly console: ConsoleAddress;
  readonly file: string;
  readonly reads: readonly ReadName[];
  readonly warn: (text: string) => void;
}

/** Any other file, even an empty one, may be in use by a PgBouncer that serves clients. */
export const needsPlaceholder = (file: string): boolean =>
  !existsSync(file) || hostsFileText(file).startsWith(NO_LEADER_LINE);

/** For a Unix socket the number is only part of the file name. No TCP server can have this one. */
export function placeholderAddress({ directory, port }: ConsoleAddress): HostPort {
  return { host: quoteValue(directory), port: 100_000 + port };
}

/**
 * The databases point at a Unix socket that accepts connections and never responds. If a connection attempt failed
 * between PgBouncer's start and the agent's PAUSE, PgBouncer would reject the clients that follow.
 */
export class Placeholder {
  private readonly sockets = new Set<Socket>();
  private readonly server = createServer((socket) => {
    this.sockets.add(socket);
    socket.on("close", () => this.sockets.delete(socket));
    // PgBouncer resets the connection when it abandons the login.
    socket.on("error", () => undefined).resume();
  });
  private readonly address: HostPort;
  private writing: Promise<void> = Promise.resolve();

  constructor(private readonly options: PlaceholderOptions) {
    this.address = placeholderAddress(options.console);
  }

  /** @param lines of `--databases`. */
  open(lines: readonly DatabaseLine[]): void {
    const { console, file, reads, warn } = this.options;
    const path = socketOf({ ...console, port: this.address.port });
    this.server.on("error", ({ message }) =>
      warn(`could not listen on ${path}: ${message}. The first clients of a starting PgBouncer may get errors.`),
    );
    const targets = { leader: this.address, readers: [] };
    const write = async () => {
      rmSync(path, { force: true });
      this.server.listen({ path, writableAll: true });
      await writeHosts(
        file,
        `${NO_LEADER_LINE}\n${hostsText(targets, reads, lines)}${markerLine(targets, lines, "none")}`,
      );
    };
    this.writing = write().catch((error: unknown) =>
      warn(withHint(`could not create ${file}: ${errorMessage(error)}`, "run quorate pooler --check")),
    );
  }

  /** Resolves when the file may be replaced. */
  get written(): Promise<void> {
    return this.writing;
  }

  close(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }
}
