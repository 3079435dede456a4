import { type ChildProcess, execFileSync } from "node:child_process";
import { appendFile, cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import pg from "pg";
import { onTestFinished } from "vitest";
import { parseDocument } from "yaml";
import { iniLines, serverTlsSettings } from "../../../../../src/config/pgbouncer_settings.js";
import { TLS_DIR, tlsPathsIn } from "../../../../../src/features/installation/layout.js";
import { isPostgresReachable } from "../../../../../src/features/pooler/service/server_probe.js";
import { freePorts } from "../../../../../src/local_cluster/free_ports.js";
import { findBinary } from "../../../../../src/local_cluster/pgbouncer.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser, type OsUser } from "../../../../../src/platform/process/os_user.js";
import { skipUnless } from "../../../../support/runner/skip.js";
import type { TestCluster } from "../../../harness/cluster.js";
import { type BouncerOptions, killChild, prepareBouncer, runBouncer, runPooler } from "../../../harness/pgbouncer.js";
import { waitFor } from "../../../harness/waiting.js";

/** Null if PgBouncer is not installed. */
export const PGBOUNCER = findBinary("pgbouncer");
export const NEEDS_PGBOUNCER = skipUnless(PGBOUNCER !== null, "PgBouncer is not installed");

/** KILL_CLIENT exists since PgBouncer 1.24. */
export const KILLS_CLIENTS = PGBOUNCER !== null && versionOf(PGBOUNCER) >= 124;

/** Since 1.23 SIGTERM waits for the clients to disconnect. */
export const DRAINS = PGBOUNCER !== null && versionOf(PGBOUNCER) >= 123;

export const SUSPENDS = PGBOUNCER !== null && versionOf(PGBOUNCER) < 126;

function versionOf(binary: string): number {
  const [, major, minor] =
    /PgBouncer (\d+)\.(\d+)/.exec(execFileSync(binary, ["--version"], { encoding: "utf8" })) ?? [];
  return Number(major) * 100 + Number(minor);
}

const STARTED_MS = 30_000;

/** Installs the file and a pooler certificate as on an application host: docs/connecting/pgbouncer.md#setup */
async function installConfig(cluster: TestCluster, directory: string, user: OsUser): Promise<string> {
  if (!cluster.plan.tls) return cluster.home.config;
  const tls = tlsPathsIn(join(directory, "tls"));
  await cp(await cluster.certificates.issueForPooler(cluster.plan), dirname(tls.key), { recursive: true });
  for (const path of [dirname(tls.key), ...Object.values(tls)]) await chownToUser(user, path);
  const document = parseDocument(await readFile(cluster.home.config, "utf8"));
  for (const id of cluster.ids) document.deleteIn(["nodes", id, "tls"]);
  document.set("tls", tls);
  const config = join(directory, "quorate.yaml");
  await writeFile(config, document.toString());
  return config;
}

/** The TLS settings of `quorate config pgbouncer`, with the steps for a migration: docs/operations/online-migration.md */
async function verifyingSettings(cluster: TestCluster, directory: string, args: readonly string[]): Promise<string> {
  if (!cluster.plan.tls || args.includes("--from")) return "";
  const other = args.includes("--target-config") ? args[args.indexOf("--target-config") + 1] : undefined;
  const files = [join(cluster.home.dir, TLS_DIR), ...(other === undefined ? [] : [join(dirname(other), "tls")])];
  const authorities = await Promise.all(files.map((dir) => readFile(tlsPathsIn(dir).ca, "utf8")));
  const caFile = join(directory, "servers.crt");
  await mkdir(directory, { recursive: true });
  await writeFile(caFile, authorities.join(""));
  return `${iniLines(serverTlsSettings(caFile)).join("\n")}\n`;
}

/** Returns the file for `--target-config`. */
export async function installOtherConfig(cluster: TestCluster): Promise<string> {
  const directory = join(cluster.home.dir, "other_pooler");
  await mkdir(directory, { recursive: true });
  return installConfig(cluster, directory, await chooseOsUser({}));
}

/** A PgBouncer and its pooler agent. Both run as the PostgreSQL user until the test ends. */
export class Bouncer {
  private process: ChildProcess | null = null;
  private agentLog = "";

  private constructor(
    private readonly bouncerOptions: BouncerOptions,
    readonly agent: ChildProcess,
  ) {
    agent.stderr?.on("data", (chunk: Buffer) => {
      this.agentLog += chunk.toString();
    });
  }

  /**
   * @param extraArgs additional options for `quorate pooler`.
   * @param settings additional lines for pgbouncer.ini.
   */
  static async start(
    cluster: TestCluster,
    hold = "60s",
    extraArgs: readonly string[] = [],
    settings = "",
  ): Promise<Bouncer> {
    const [port = 0] = await freePorts(1);
    const directory = join(cluster.home.dir, "bouncer");
    const bouncerOptions = { binary: PGBOUNCER ?? "", directory, port, user: await chooseOsUser({}) };
    await prepareBouncer(bouncerOptions, (await verifyingSettings(cluster, directory, extraArgs)) + settings);
    const config = await installConfig(cluster, directory, bouncerOptions.user);
    const options = ["--hold", hold, "--name", "app1", ...extraArgs];
    const bouncer = new Bouncer(bouncerOptions, runPooler(bouncerOptions, config, options));
    onTestFinished(() => bouncer.stop());
    await bouncer.run();
    await waitFor(
      () => `the agent to find the leader: ${bouncer.agentLog}`,
      STARTED_MS,
      () => bouncer.hasLogged("route_loaded"),
    );
    return bouncer;
  }

  /** Adds settings to pgbouncer.ini, and applies them. */
  async configure(settings: object): Promise<void> {
    await appendFile(join(this.bouncerOptions.directory, "pgbouncer.ini"), `${iniLines(settings).join("\n")}\n`);
    this.process?.kill("SIGHUP");
  }

  hasLogged(event: string): boolean {
    return this.logContains(`"mark":"${event}"`);
  }

  /** Whether the last route that the agent loaded points to the server on this port. */
  routesTo(port: number): boolean {
    const loaded = this.agentLog.split("\n").findLast((line) => line.includes('"mark":"route_loaded"'));
    return loaded?.includes(`:${port}`) === true;
  }

  /** Whether the agent's log contains this text. */
  logContains(text: string): boolean {
    return this.agentLog.includes(text);
  }

  /** Restarts PgBouncer as a package upgrade does: clients are disconnected, and the new process is not paused. */
  async restart(): Promise<void> {
    await killChild(this.process);
    await this.run();
  }

  /** Opens a client without a timeout, like that of a typical application. */
  async client(database = "postgres"): Promise<pg.Client> {
    const client = new pg.Client({ host: HOST, port: this.bouncerOptions.port, user: "postgres", database });
    client.on("error", () => undefined);
    await client.connect();
    onTestFinished(() => client.end().catch(() => undefined));
    return client;
  }

  private async run(): Promise<void> {
    this.process = runBouncer(this.bouncerOptions);
    const address = { host: HOST, port: this.bouncerOptions.port };
    await waitFor("PgBouncer to accept connections", STARTED_MS, () => isPostgresReachable(address, STARTED_MS));
  }

  private async stop(): Promise<void> {
    await killChild(this.agent);
    await killChild(this.process);
  }
}
