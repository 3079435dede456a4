/** A migration in progress: a source server, an application that writes to it, and a target cluster. */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../../src/local_cluster/client.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import { MAJOR_MIN } from "../../../../../src/postgres/versions.js";
import { skipUnless } from "../../../../support/runner/skip.js";
import { clusterBinaries } from "../../../harness/binaries.js";
import { HEAL_MS, type TestCluster } from "../../../harness/cluster.js";
import { type CommandResult, quorate } from "../../../harness/command.js";
import { NetworkLink } from "../../../harness/network.js";
import { StandaloneServer } from "../../../harness/standalone_server.js";
import { waitFor } from "../../../harness/waiting.js";
import { CutoverClients } from "./cutover_clients.js";

/** The npm package contains only the server binaries. */
const HAS_DUMP = existsSync(join((await clusterBinaries()).binDir, "pg_dump"));
export const NEEDS_DUMP = skipUnless(HAS_DUMP, "this PostgreSQL has no pg_dump");
export const NEEDS_SOURCE_DUMP = skipUnless(
  HAS_DUMP || existsSync(`/usr/lib/postgresql/${MAJOR_MIN}/bin/pg_dump`),
  "neither this PostgreSQL nor the source has pg_dump",
);
const RETRY_MS = 25;
const PAUSE_MS = 10;
const PAGE = new URL("../../../../../docs/operations/online-migration.md", import.meta.url);

/** The arguments of each `quorate migrate` command in one section of the manual page, by default the first. */
export function documentedCommands(heading = ""): readonly (readonly string[])[] {
  const [, ...sections] = readFileSync(PAGE, "utf8").split(/^## /m);
  const procedure = sections.find((section) => section.startsWith(heading)) ?? "";
  const lines = procedure.matchAll(/^ *quorate migrate ([^#\n]+)/gm);
  return [...lines].map(([, words = ""]) => words.trim().split(/\s+/));
}

export async function untilProblem(cluster: TestCluster, code: string): Promise<void> {
  await cluster.untilStatus(`problem ${code} to be reported`, ({ nodes }) =>
    nodes.some(({ troubles }) => troubles?.some((problem) => problem.code === code)),
  );
}

/** An application that writes to whichever cluster accepts writes, and records the acknowledged rows. */
export class Application extends CutoverClients {
  constructor(ports: () => readonly number[], database: string, user = "postgres") {
    super({
      ports,
      login: { database, user },
      clients: 1,
      transaction: (n) => `begin; insert into orders (n) values (${n}); insert into log_no_key values (${n}); commit`,
      pauseMs: PAUSE_MS,
      retryMs: RETRY_MS,
    });
  }

  async expectProgress(): Promise<void> {
    const targetCount = this.acked.length + 20;
    await waitFor("the application to write", HEAL_MS, () => this.acked.length >= targetCount);
  }
}

async function createShop(server: StandaloneServer): Promise<void> {
  await server.query("create database shop");
  await server.query("create table orders (id serial primary key, n int unique)", "shop");
  await server.query("create table log_no_key (n int)", "shop");
  await server.query("create role shop login; grant all on orders, orders_id_seq, log_no_key to shop", "shop");
  await server.query("create table kinds as select 1 as kind", "shop");
  await server.query("create materialized view totals as select count(*) from orders", "shop");
  await server.query("insert into orders (n) select -i from generate_series(1, 5000) as i", "shop");
}

/** SQL that counts the acknowledged transactions whose two rows are not both present exactly once. */
export const countMissingSql = (acked: readonly number[]) => `
  select count(*) from unnest(array[${acked.join(",")}]::int[]) as a(n)
    left join (select n, count(*) as rows from orders group by n) as o using (n)
    left join (select n, count(*) as rows from log_no_key group by n) as l using (n)
   where o.rows is distinct from 1 or l.rows is distinct from 1`;

export class RunningMigration {
  private constructor(
    private readonly cluster: TestCluster,
    readonly source: StandaloneServer,
    readonly application: Application,
    /** The link between source and target. Commands run on the target's side of it. */
    readonly network: NetworkLink,
  ) {}

  static async begin(cluster: TestCluster): Promise<RunningMigration> {
    const source = await StandaloneServer.start(cluster.home.dir);
    await createShop(source);
    const application = new Application(() => [...cluster.plan.nodes.map(({ pgPort }) => pgPort), source.port], "shop");
    const network = await NetworkLink.create(["new", "old"], source.port);
    const migration = new RunningMigration(cluster, source, application, network);
    onTestFinished(async () => {
      network.cut = false;
      await application.end();
      // Only one of the two applies to the current phase.
      for (const end of ["cancel", "end"]) await quorate(["migrate", end, "-c", cluster.home.config], HEAL_MS);
      await cluster.queryValue(await cluster.untilLeader(), "drop database if exists shop with (force)");
      await network.close();
    });
    await application.expectProgress();
    return migration;
  }

  /** Starts the migration and waits until the target has caught up. */
  static async startAndSync(cluster: TestCluster): Promise<RunningMigration> {
    const migration = await RunningMigration.begin(cluster);
    await migration.expectSuccess("start", migration.uri);
    await migration.expectSuccess("status", "--wait");
    return migration;
  }

  /** The address of the source as seen from the target. */
  get uri(): string {
    return `postgresql://postgres@${HOST}:${this.network.port}/`;
  }

  run(...args: readonly string[]): Promise<CommandResult> {
    return quorate(["migrate", ...args, "-c", this.cluster.home.config], HEAL_MS);
  }

  async expectSuccess(...args: readonly string[]): Promise<void> {
    const { code, stderr, stdout } = await this.run(...args);
    expect(`${code} ${code === 0 ? "" : stderr + stdout}`).toBe("0 ");
  }

  async queryTarget(sql: string): Promise<string> {
    const leader = await this.cluster.untilLeader();
    const client = await connect(
      { host: HOST, port: this.cluster.node(leader).pgPort, database: "shop" },
      LONG_CONNECT_TIMEOUT_MS,
    );
    // A multi-statement query returns several results.
    const result = await client.query<[unknown]>({ text: sql, rowMode: "array" }).finally(() => disconnect(client));
    return String([result].flat().at(-1)?.rows[0]?.[0]);
  }

  /** The port that libpq selects for the documented connection string: the target hosts first, then the source. */
  async writablePort(): Promise<number> {
    const ports = [...this.cluster.plan.nodes.map(({ pgPort }) => pgPort), this.source.port];
    const hosts = ports.map((port) => `${HOST}:${port}`).join(",");
    const address = `postgresql://shop@${hosts}/shop?target_session_attrs=read-write`;
    const psql = join((await clusterBinaries()).binDir, "psql");
    const { stdout } = await promisify(execFile)(psql, ["-XAtc", "select inet_server_port()", address]);
    return Number(stdout);
  }

  /** Stops the application and checks that both clusters have every acknowledged row. The source may lag briefly. */
  async expectAllRows(): Promise<void> {
    const sql = countMissingSql(await this.application.end());
    expect(await this.queryTarget(sql)).toBe("0");
    await waitFor(
      "the source to receive all rows",
      HEAL_MS,
      async () => (await this.source.query(sql, "shop")) === "0",
    );
  }
}
