import { type ChildProcess, execFileSync } from "node:child_process";
import { join } from "node:path";
import pg from "pg";
import { onTestFinished } from "vitest";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import {
  type BouncerPlace,
  endChild,
  prepareBouncer,
  programNamed,
  runBouncer,
  runPooler,
} from "../../../src/local_cluster/pgbouncer.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { chooseOsUser } from "../../../src/platform/os_user.js";
import { answers } from "../../../src/pooler/agent.js";
import type { TestCluster } from "./cluster.js";
import { waitFor } from "./waiting.js";

/** Null: PgBouncer is not installed. */
export const PGBOUNCER = programNamed("pgbouncer");

/** From 1.24 on. */
export const KILLS_CLIENTS = PGBOUNCER !== null && versionOf(PGBOUNCER) >= 124;

/** Since 1.23 SIGTERM waits for the clients to disconnect. */
export const DRAINS = PGBOUNCER !== null && versionOf(PGBOUNCER) >= 123;

function versionOf(program: string): number {
  const [, major, minor] =
    /PgBouncer (\d+)\.(\d+)/.exec(execFileSync(program, ["--version"], { encoding: "utf8" })) ?? [];
  return Number(major) * 100 + Number(minor);
}

const STARTED_MS = 30_000;

/** A PgBouncer with its agent, both as Postgres' user, until the test ends. */
export class Bouncer {
  private process: ChildProcess | null = null;
  private said = "";

  private constructor(
    private readonly place: BouncerPlace,
    readonly agent: ChildProcess,
  ) {
    agent.stderr?.on("data", (chunk: Buffer) => {
      this.said += chunk.toString();
    });
  }

  /**
   * @param more options of `quorate pooler`.
   * @param settings further lines of pgbouncer.ini.
   */
  static async start(
    cluster: TestCluster,
    hold = "60s",
    more: readonly string[] = [],
    settings = "",
  ): Promise<Bouncer> {
    const [port = 0] = await freePorts(1);
    const folder = join(cluster.home.dir, "bouncer");
    const place = { program: PGBOUNCER ?? "", folder, port, user: await chooseOsUser({}) };
    await prepareBouncer(place, settings);
    const options = ["--hold", hold, "--name", "app1", ...more];
    const bouncer = new Bouncer(place, runPooler(place, cluster.home.config, options));
    onTestFinished(() => bouncer.stop());
    await bouncer.run();
    await waitFor(
      () => `the agent to find the leader: ${bouncer.said}`,
      STARTED_MS,
      () => bouncer.hasLogged("route_loaded"),
    );
    return bouncer;
  }

  hasLogged(event: string): boolean {
    return this.tells(`"mark":"${event}"`);
  }

  /** Whether the agent has last loaded a route to the PostgreSQL server on this port. */
  routesTo(port: number): boolean {
    const loaded = this.said.split("\n").findLast((line) => line.includes('"mark":"route_loaded"'));
    return loaded?.includes(`:${port}`) === true;
  }

  /** Whether the log of the agent contains this value. */
  tells(text: string): boolean {
    return this.said.includes(text);
  }

  /** As an update of its package does: clients are cut, and the next PgBouncer is not paused. */
  async restart(): Promise<void> {
    await endChild(this.process);
    await this.run();
  }

  /** A client as applications have it: it waits for as long as PgBouncer lets it. */
  async client(database = "postgres"): Promise<pg.Client> {
    const client = new pg.Client({ host: HOST, port: this.place.port, user: "postgres", database });
    client.on("error", () => undefined);
    await client.connect();
    onTestFinished(() => client.end().catch(() => undefined));
    return client;
  }

  private async run(): Promise<void> {
    this.process = runBouncer(this.place);
    const at = { host: HOST, port: this.place.port };
    await waitFor("PgBouncer to answer", STARTED_MS, () => answers(at, STARTED_MS));
  }

  private async stop(): Promise<void> {
    await endChild(this.agent);
    await endChild(this.process);
  }
}
