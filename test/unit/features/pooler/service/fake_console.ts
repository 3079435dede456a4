import { mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { ConsoleAddress, Row } from "../../../../../src/features/pooler/service/console.js";
import { addressOf, optionOf, parseLines } from "../../../../../src/features/pooler/service/database_lines.js";

const READY = message("Z", Buffer.from("I"));
const DONE = Buffer.concat([message("C", text("DONE")), READY]);

/** A fake PgBouncer admin console that proxies no connections. */
export class FakeConsole {
  readonly queries: string[] = [];
  version = "1.25.0";
  /** Further rows of SHOW CONFIG. */
  config: readonly Row[] = [];
  /** The rows of SHOW SERVERS. PAUSE does not return while a server is linked to a client. */
  servers: readonly Row[] = [];
  clients: readonly Row[] = [];
  /** The error message for each command that is rejected. */
  readonly rejected = new Map<string, string>();
  paused = false;
  /** The databases as of the last RELOAD of `quorate.ini`. The fallback entry appears as `shop`. */
  private databases: readonly Row[] = [];
  /** Called before each response. */
  beforeQuery: (query: string) => Promise<void> | void = () => undefined;
  private readonly sockets = new Set<Socket>();

  private constructor(readonly address: ConsoleAddress) {}

  static async start(): Promise<FakeConsole> {
    const dir = await mkdtemp(join(tmpdir(), "quorate-console-"));
    await writeFile(join(dir, "quorate.ini"), "");
    await writeFile(join(dir, "pgbouncer.ini"), `[databases]\n%include ${join(dir, "quorate.ini")}\n`);
    const server = createServer();
    const fake = new FakeConsole({ directory: dir, port: 6432 });
    server.on("connection", (socket) => fake.serve(socket));
    // Listen under another name, so that the socket lookup finds no process and no guard signals the test process.
    await new Promise<void>((done) => server.listen(join(dir, "other"), done));
    await symlink(join(dir, "other"), join(dir, ".s.PGSQL.6432"));
    onTestFinished(async () => {
      fake.dropConnections();
      server.close();
      await rm(dir, { recursive: true });
    });
    return fake;
  }

  /** Closes all connections and keeps the state. */
  dropConnections(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  private serve(socket: Socket): void {
    this.sockets.add(socket);
    socket.on("close", () => this.sockets.delete(socket));
    socket.on("error", () => undefined);
    let started = false;
    let rest = Buffer.alloc(0);
    socket.on("data", (bytes: Buffer) => {
      rest = Buffer.concat([rest, bytes]);
      for (;;) {
        const head = started ? 1 : 0;
        if (rest.length < head + 4) return;
        const end = head + rest.readInt32BE(head);
        if (rest.length < end) return;
        const [kind, body] = [started ? String.fromCharCode(rest[0] ?? 0) : "", rest.subarray(head + 4, end)];
        rest = rest.subarray(end);
        if (!started) socket.write(Buffer.concat([message("R", Buffer.alloc(4)), READY]));
        else if (kind === "Q") void this.respond(socket, body.toString("utf8", 0, body.length - 1));
        started = true;
      }
    });
  }

  private async respond(socket: Socket, query: string): Promise<void> {
    this.queries.push(query);
    await this.beforeQuery(query);
    const refusal = this.rejected.get(query);
    if (refusal !== undefined) return void socket.write(errorResponse(refusal));
    if (query === "RESUME" && !this.paused) return void socket.write(errorResponse("pooler is not paused/suspended"));
    if (query === "PAUSE" || query === "RESUME") this.paused = query === "PAUSE";
    if (query === "PAUSE" && this.servers.some(({ link }) => link !== "")) return;
    if (query === "RELOAD")
      this.databases = parseLines(await readFile(join(this.address.directory, "quorate.ini"), "utf8")).map((line) => ({
        name: line.name === "*" ? "shop" : line.name,
        database: optionOf(line, "dbname") ?? "shop",
        paused: 0,
        ...addressOf(line),
      }));
    const rows = new Map<string, readonly Row[]>([
      ["SHOW CONFIG", [{ key: "conffile", value: join(this.address.directory, "pgbouncer.ini") }, ...this.config]],
      ["SHOW VERSION", [{ version: `PgBouncer ${this.version}` }]],
      ["SHOW SERVERS", this.servers],
      ["SHOW CLIENTS", this.clients],
      ["SHOW DATABASES", this.databases],
    ]).get(query);
    socket.write(rows === undefined ? DONE : table(rows));
  }
}

function message(kind: string, body: Buffer): Buffer {
  const head = Buffer.alloc(5, kind);
  head.writeInt32BE(body.length + 4, 1);
  return Buffer.concat([head, body]);
}

function text(value: string): Buffer {
  return Buffer.from(`${value}\0`);
}

function errorResponse(reason: string): Buffer {
  return Buffer.concat([
    message("E", Buffer.concat([text("SERROR"), text("C08P01"), text(`M${reason}`), text("")])),
    READY,
  ]);
}

function table(rows: readonly Row[]): Buffer {
  const names = Object.keys(rows[0] ?? {});
  const int = (bytes: 2 | 4, value: number) => {
    const buffer = Buffer.alloc(bytes);
    buffer.writeIntBE(value, 0, bytes);
    return buffer;
  };
  const fields = names.map((name) =>
    Buffer.concat([text(name), int(4, 0), int(2, 0), int(4, 25), int(2, -1), int(4, -1), int(2, 0)]),
  );
  const lines = rows.map((row) => {
    const cells = names.map((name) => Buffer.from(String(row[name])));
    return message("D", Buffer.concat([int(2, names.length), ...cells.flatMap((cell) => [int(4, cell.length), cell])]));
  });
  return Buffer.concat([message("T", Buffer.concat([int(2, names.length), ...fields])), ...lines, DONE]);
}
