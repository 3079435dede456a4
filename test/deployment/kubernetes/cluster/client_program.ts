/**
 * The application, which runs in a pod. It keeps the outcome of every statement in memory and serves it over HTTP.
 * client.ts bundles this file, and imports only its types.
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import pg from "pg";

export interface Target {
  /** Default: the host in the application's Secret. */
  readonly host?: string;
  readonly port?: number;
  /** The name to verify in the certificate, if `host` is an address. */
  readonly servername?: string;
}

export interface Route extends Target {
  readonly name: string;
  readonly statement: "insert" | "select";
  readonly intervalMs: number;
  readonly connectTimeoutMs: number;
  readonly queryTimeoutMs: number;
}

export interface Attempt {
  readonly route: string;
  readonly sentMs: number;
  readonly doneMs: number;
  /** The address of the primary that acknowledged the statement. Null after an error. */
  readonly server: string | null;
  readonly error: string | null;
}

export interface Server {
  readonly address: string;
  readonly standby: boolean;
  readonly started: string;
  readonly work_mem: string;
  readonly shared_buffers: string;
  /** Of the certificate that the client received. */
  readonly serial: string;
}

/** As in a connection pool. It must be shorter than `pooler.drainSeconds`. */
const CONNECTION_LIFETIME_MS = 10_000;
const INSPECTION_TIMEOUTS = { connectTimeoutMs: 10_000, queryTimeoutMs: 20_000 };
const RUN = `${process.env.HOSTNAME}-${Date.now()}`;
const ADDRESS = "host(inet_server_addr()) as address";

const attempts: Attempt[] = [];
const acknowledged: string[] = [];

/** The user, password, database and port come from the variables PG*. */
async function connect(target: Target & typeof INSPECTION_TIMEOUTS): Promise<pg.Client> {
  const client = new pg.Client({
    host: target.host,
    port: target.port,
    ssl: { ca: readFileSync("/tls/ca.crt"), servername: target.servername },
    connectionTimeoutMillis: target.connectTimeoutMs,
    query_timeout: target.queryTimeoutMs,
  });
  // If an idle connection fails, so does its next query, which is recorded.
  client.on("error", () => undefined);
  await client.connect();
  return client;
}

async function execute(client: pg.Client, route: Route, id: string): Promise<string> {
  if (route.statement === "select") return (await client.query(`select ${ADDRESS}`)).rows[0].address;
  const { rows } = await client.query(`insert into acknowledged values ($1) returning ${ADDRESS}`, [id]);
  acknowledged.push(id);
  return rows[0].address;
}

async function useRoute(route: Route): Promise<never> {
  let client: pg.Client | null = null;
  let expiresMs = 0;
  for (let n = 0; ; n++) {
    let sentMs = Date.now();
    try {
      if (client === null) {
        client = await connect(route);
        expiresMs = Date.now() + CONNECTION_LIFETIME_MS;
        // What libpq does for target_session_attrs=read-write.
        const { rows } = await client.query("show transaction_read_only");
        if (rows[0].transaction_read_only !== "off") throw new Error("the session is read-only");
        sentMs = Date.now();
      }
      const server = await execute(client, route, `${RUN}-${route.name}-${n}`);
      attempts.push({ route: route.name, sentMs, doneMs: Date.now(), server, error: null });
      if (Date.now() >= expiresMs) {
        void client.end();
        client = null;
      }
    } catch (error) {
      const failure = { route: route.name, sentMs, doneMs: Date.now(), server: null, error: String(error) };
      attempts.push(failure);
      process.stdout.write(`${route.name}: ${failure.error}\n`);
      client?.connection.stream.destroy();
      client = null;
    }
    await sleep(route.intervalMs);
  }
}

async function inspect<T>(target: Target, read: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = await connect({ ...target, ...INSPECTION_TIMEOUTS });
  return read(client).finally(() => client.end());
}

async function describeServer(client: pg.Client): Promise<Server> {
  const { rows } = await client.query(
    `select ${ADDRESS}, pg_is_in_recovery() as standby, pg_postmaster_start_time()::text as started,
       current_setting('work_mem') as work_mem, current_setting('shared_buffers') as shared_buffers`,
  );
  return { ...rows[0], serial: (client.connection.stream as TLSSocket).getPeerCertificate().serialNumber };
}

/** Checks only the first `count` rows, because a standby may not have replayed the latest ones. */
async function missingRows(client: pg.Client, count: number): Promise<readonly string[]> {
  const { rows } = await client.query("select unnest($1::text[]) as id except select id from acknowledged", [
    acknowledged.slice(0, count),
  ]);
  return rows.map(({ id }) => id);
}

async function respond({ pathname, searchParams }: URL): Promise<unknown> {
  const argument = JSON.parse(searchParams.get("argument") ?? "null");
  if (pathname === "/clock") return { nowMs: Date.now(), acknowledged: acknowledged.length };
  if (pathname === "/attempts") return attempts.filter(({ doneMs }) => doneMs >= argument);
  if (pathname === "/server") return inspect(argument, describeServer);
  if (pathname === "/missing") return inspect(argument.target, (client) => missingRows(client, argument.count));
  throw new Error(`unknown path ${pathname}`);
}

async function main(): Promise<void> {
  const routes: readonly Route[] = JSON.parse(process.env.ROUTES ?? "[]");
  const writing = routes.find(({ statement }) => statement === "insert");
  // A new Service may not be routed yet.
  for (let created = writing === undefined; !created; await sleep(500))
    await inspect(writing ?? {}, async (client) => {
      await client.query("create table if not exists acknowledged (id text primary key)");
      created = true;
    }).catch((error) => process.stdout.write(`could not create the table: ${error}\n`));
  createServer((request, response) => {
    respond(new URL(request.url ?? "/", "http://client")).then(
      (value) => response.end(JSON.stringify({ value })),
      (error) => response.end(JSON.stringify({ error: String(error) })),
    );
  }).listen(Number(process.env.PORT));
  await Promise.all(routes.map(useRoute));
}

process.on("SIGTERM", () => process.exit());
void main();
