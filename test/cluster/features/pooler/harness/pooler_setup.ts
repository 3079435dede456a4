/** A real PgBouncer and pooler agent without a cluster. The test publishes the routes in place of the sidecars. */
import type { ChildProcess } from "node:child_process";
import { appendFile, chmod, readFile, rename, writeFile } from "node:fs/promises";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { join } from "node:path";
import type pg from "pg";
import { onTestFinished } from "vitest";
import type { ClusterConfig } from "../../../../../src/config/cluster_config.js";
import { DETECT_DEFAULT_MS } from "../../../../../src/config/derive.js";
import { Agent, type AgentOptions } from "../../../../../src/features/pooler/agent.js";
import { type CheckOptions, checkPgBouncer } from "../../../../../src/features/pooler/service/check.js";
import { Console } from "../../../../../src/features/pooler/service/console.js";
import { VERSION_CODES } from "../../../../../src/features/pooler/service/finding.js";
import { isPostgresReachable } from "../../../../../src/features/pooler/service/server_probe.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../../src/local_cluster/client.js";
import { freePorts } from "../../../../../src/local_cluster/free_ports.js";
import { hostsFile } from "../../../../../src/local_cluster/pgbouncer.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { fakeSidecar } from "../../../../unit/features/pooler/service/fake_sidecar.js";
import { HEAL_MS } from "../../../harness/cluster.js";
import { type BouncerOptions, killChild, prepareBouncer, runBouncer } from "../../../harness/pgbouncer.js";
import { StandaloneServer } from "../../../harness/standalone_server.js";
import { waitFor } from "../../../harness/waiting.js";
import { testUser } from "../../../server_harness/instance.js";
import { PGBOUNCER } from "./bouncer.js";

type Node = "n1" | "n2";
type Server = Node | "other";
/** The default of `--hold`. */
export const HOLD_MS = 60_000;

/** The parts of pgbouncer.ini that existed before the agent was installed. */
interface ExistingConfig {
  /** Database lines before and after the %include. */
  readonly before?: string;
  readonly after?: string;
  /** Text to append after the settings. */
  readonly more?: string;
}

/** Simulates each server with a port that forwards to the same PostgreSQL instance. */
async function forwarders(to: number) {
  const origins = new Map<number | undefined, Server>();
  const listeners = new Map<Server, ReturnType<typeof createServer>>();
  const listen = async (name: Server) => {
    const server = createServer((socket) => {
      const upstream = createConnection(to, HOST, () => origins.set(upstream.localPort, name));
      for (const end of [socket, upstream]) end.on("error", () => undefined).setNoDelay();
      socket.pipe(upstream).pipe(socket);
    });
    await new Promise<void>((done) => server.listen(0, HOST, done));
    listeners.set(name, server);
    onTestFinished(() => void server.close());
    return (server.address() as AddressInfo).port;
  };
  return {
    origins,
    listeners,
    ports: { n1: await listen("n1"), n2: await listen("n2"), other: await listen("other") },
  };
}

export async function poolerSetup(existing: (at: Record<Server, string>) => ExistingConfig = () => ({})) {
  const directory = await tempDir();
  await chmod(directory, 0o755);
  const { origins, listeners, ports } = await forwarders((await StandaloneServer.start(directory)).port);
  const [port = 0] = await freePorts(1);
  const bouncerOptions: BouncerOptions = {
    binary: PGBOUNCER ?? "",
    directory: join(directory, "bouncer"),
    port,
    user: testUser,
  };
  // The test process may run as a different user than PgBouncer.
  await prepareBouncer(bouncerOptions, "admin_users = pgbouncer\n");
  await appendFile(join(bouncerOptions.directory, "users"), '"pgbouncer" ""\n"jobs" ""\n');
  const [ini, file] = [join(bouncerOptions.directory, "pgbouncer.ini"), hostsFile(bouncerOptions)];
  const plain = await readFile(ini, "utf8");
  const line = (server: Server) => `host=${HOST} port=${ports[server]} dbname=postgres`;
  const at = { n1: line("n1"), n2: line("n2"), other: line("other") };
  const configure = async ({ before = "", after = "", more = "" }: ExistingConfig) => {
    // The agent may reload at any time, and an empty file would make PgBouncer disconnect its clients.
    await writeFile(
      `${ini}.new`,
      `${plain.replace(/%include.*/, (include) => `${before}\n${include}\n${after}`)}${more}\n`,
    );
    await rename(`${ini}.new`, ini);
  };
  await configure(existing(at));
  const process: ChildProcess = runBouncer(bouncerOptions);
  onTestFinished(() => killChild(process));
  await waitFor("PgBouncer to accept connections", HEAL_MS, () => isPostgresReachable({ host: HOST, port }, HEAL_MS));
  const console = await Console.open(bouncerOptions);
  onTestFinished(() => console.close());

  const sidecars = { n1: await fakeSidecar(), n2: await fakeSidecar() };
  const nodes = (["n1", "n2"] as const).map((id) => {
    return { id, host: HOST, port: sidecars[id].port, data_dir: directory, postgres: { port: ports[id] } };
  });
  const config = { cluster: "shop", nodes, timings: { detect_ms: DETECT_DEFAULT_MS } } as unknown as ClusterConfig;
  const databases = join(directory, "databases.ini");
  const logged: string[] = [];
  let route = "";
  let leader: Node = "n1";
  let term = 1n;
  let askedMs = 0;
  const pooler = () => sidecars[leader].reports.at(-1)?.[0];
  const routesToLeader = () => route.includes(`:${ports[leader]}`);

  const setup = {
    at,
    ports,
    listeners,
    bouncerOptions,
    process,
    console,
    databases,
    file,
    configure,
    /** @param lines the contents of the --databases file. */
    async startAgent(lines?: string, more: Partial<AgentOptions> = {}) {
      if (lines !== undefined) await writeFile(databases, lines);
      logged.length = 0;
      route = "";
      const record = (text: string, mark?: string) => {
        logged.push(text);
        if (mark === "route_loaded") route = text;
      };
      const log = { info: record, warn: record };
      const options = {
        config,
        name: "app1",
        tls: () => null,
        console: bouncerOptions,
        file,
        reads: [],
        holdMs: HOLD_MS,
        log,
      };
      const agent = new Agent({ ...options, databases: lines === undefined ? undefined : databases, ...more });
      onTestFinished(() => agent.close());
      sidecars[leader].desk.publish({ state: "serves", term, askedMs: null, port: ports[leader] });
      await waitFor(() => `the agent to find the leader: ${logged.join("; ")}`, HEAL_MS, routesToLeader);
      return agent;
    },
    /** The findings of `--check`, without the recommendations to upgrade. */
    async check(more: Partial<CheckOptions> = {}) {
      const { findings } = await checkPgBouncer({
        console: bouncerOptions,
        file,
        holdMs: HOLD_MS,
        clusters: [config],
        ...more,
      });
      return findings.filter(({ code }) => ![...VERSION_CODES, "max_prepared_statements"].includes(code));
    },
    /** The problem codes that the leader has received for `quorate status`. */
    problems: () => (pooler()?.problems ?? []).map(({ code }) => code),
    /** The number of messages that the leader has received from the agent. */
    reports: () => sidecars[leader].reports.length,
    /** The agent's response to the leader's current hold request. */
    answer: () => (pooler()?.answer?.askedMs === askedMs ? pooler()?.answer : null),
    requestHold() {
      askedMs += 1;
      sidecars[leader].desk.publish({ state: "leaves", term, askedMs, port: ports[leader] });
    },
    async hold() {
      setup.requestHold();
      await waitFor(
        () => `the clients to be held: ${logged.join("; ")}`,
        HEAL_MS,
        () => setup.answer()?.held === true,
      );
    },
    /** Makes the other node the leader. */
    promote() {
      leader = leader === "n1" ? "n2" : "n1";
      term += 1n;
      sidecars[leader].desk.publish({ state: "serves", term, askedMs: null, port: ports[leader] });
    },
    async switchover() {
      await setup.hold();
      setup.promote();
      await waitFor("the agent to find the new leader", HEAL_MS, routesToLeader);
    },
    async client(database: string, user = "postgres") {
      const client = await connect(
        { host: HOST, port, database, user, queryTimeoutMs: HOLD_MS },
        LONG_CONNECT_TIMEOUT_MS,
      );
      onTestFinished(() => disconnect(client));
      return client;
    },
    async serverOf(client: pg.Client): Promise<Server | undefined> {
      const { rows } = await client.query<{ port: number }>("select inet_client_port() as port");
      return origins.get(rows[0]?.port);
    },
    async databaseRow(name: string) {
      return (await console.query("SHOW DATABASES")).find((row) => row.name === name);
    },
    /** The number of clients of this database that are waiting for a server connection. */
    async waiting(database: string) {
      const clients = await console.query("SHOW CLIENTS");
      return clients.filter((row) => row.database === database && row.state === "waiting").length;
    },
  };
  return setup;
}
