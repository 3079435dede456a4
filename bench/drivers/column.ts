import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { quorateCommand } from "../../src/local_cluster/sidecars.js";
import type { Bench } from "../bench.js";
import { ROLE } from "../rto/clients.js";
import { NamespaceCluster, startThreeHosts } from "../rto/cluster.js";
import { switchover } from "../rto/faults.js";
import { Application } from "./application.js";
import type { Column, Result, Route, Row } from "./matrix.js";
import { programs } from "./programs.js";
import { LIMIT_MS, measureRecovery } from "./recovery.js";
import { PROXIES, type Site } from "./routes.js";
import { Services } from "./services.js";
import { checkSlowStatements } from "./slow_statements.js";

const FIRST_HOST = 10;

export interface ColumnOptions {
  readonly rows: readonly Row[];
  readonly detect: string;
  readonly partitionMs: number;
  /** Where to keep the logs, or null. */
  readonly logs: string | null;
}

/** Runs all rows at once against a new cluster. Each application has its own host. */
export async function measureColumn(bench: Bench, column: Column, options: ColumnOptions): Promise<readonly Result[]> {
  const { signal } = bench;
  const cluster = await NamespaceCluster.create(bench);
  let nextHost = FIRST_HOST;
  const addHost = () => cluster.addHost(nextHost++);
  const site = { cluster, services: new Services(cluster.home), signal, addHost };
  try {
    const overrides = { settings: { max_connections: 300 }, timings: { detect: options.detect } };
    const leader = await startThreeHosts(cluster, quorateCommand(), false, overrides);
    const primary = await cluster.session(leader);
    await primary.query(`create role ${ROLE} login; create table written (id text); grant all on written to ${ROLE}`);
    // A follower can obstruct clients only if it precedes the primary in their list.
    if (column === "follower") await switchover({ cluster, leader, limitMs: LIMIT_MS, signal, begin: () => undefined });
    await cluster.healthy();
    const applications = await startApplications(bench, site, options.rows);
    return await (column === "slow"
      ? checkSlowStatements(site, applications)
      : measureRecovery(site, applications, column, options.partitionMs));
  } finally {
    await site.services.kill();
    await cluster.destroy(options.logs);
  }
}

async function startApplications(bench: Bench, site: Site, rows: readonly Row[]): Promise<readonly Application[]> {
  const { home } = site.cluster;
  const routeOptions = new Map<Route, readonly string[]>();
  for (const { route } of rows) if (!routeOptions.has(route)) routeOptions.set(route, await PROXIES[route].start(site));
  const applications: Application[] = [];
  for (const { driver, route } of rows) {
    site.signal.throwIfAborted();
    const host = await site.addHost();
    const options = ["-c", home.config, "-U", ROLE, "--driver", driver, ...(routeOptions.get(route) ?? [])];
    // No certificate has the address of a proxy.
    if (route !== "direct") options.push("--sslmode", "prefer");
    const settings = await host.run(process.execPath, quorateCommand(), "uri", ...options);
    for (const [assignment] of settings.matchAll(/(?<=sysctl )net\.ipv4\.\S+/g)) await host.run("sysctl", assignment);
    const name = `${route}-${driver}`;
    // Outside the cluster's directory, so that later rounds reuse what was compiled.
    const file = join(bench.home.dir, name);
    await writeFile(file, settings);
    const command = await programs(bench.binaries.binDir)[driver].prepare(file);
    applications.push(new Application(driver, route, site.services.start(name, host, command)));
  }
  return applications;
}
