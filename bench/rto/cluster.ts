import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type pg from "pg";
import { stringify } from "yaml";
import { tlsPathsIn } from "../../src/features/installation/layout.js";
import { destroyLocalCluster } from "../../src/local_cluster/cleanup.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../src/local_cluster/client.js";
import { type ClusterPaths, createClusterDir } from "../../src/local_cluster/cluster_dir.js";
import { describeProblem, isHealthy, type LocalStatus } from "../../src/local_cluster/cluster_status.js";
import { commitGuardOf } from "../../src/local_cluster/commit_guard.js";
import { LOW_MEMORY_SETTINGS } from "../../src/local_cluster/plan.js";
import type { ProcEntry } from "../../src/local_cluster/proc_files.js";
import { CLUSTER_DIR_VARIABLE } from "../../src/local_cluster/processes.js";
import { logFile, logTail, quorateCommand } from "../../src/local_cluster/sidecars.js";
import { until } from "../../src/local_cluster/waiting.js";
import { readMaterial, type TlsMaterial } from "../../src/platform/tls/material.js";
import { releaseSharedMemory } from "../../src/postgres/server/fence.js";
import { fetchClusterStatus } from "../../test/cluster/harness/cluster_status.js";
import { killAll, listNode } from "../../test/cluster/harness/processes.js";
import type { Bench } from "../bench.js";
import { commandOf } from "../build.js";
import { StallingDisks } from "../stalling_disk.js";
import { Host, SUBNET } from "./network.js";

export const CLUSTER = "rto";
export const PG_PORT = 5432;
export const SIDECAR_PORT = 7432;

/** Detects a hang. No step takes nearly as long. */
export const LIMIT_MS = 180_000;
const LOG_LINES = 20;

export const SETTINGS = {
  ...LOW_MEMORY_SETTINGS,
  shared_buffers: "128MB",
  max_connections: "200",
  max_wal_size: "64GB",
  checkpoint_timeout: "60min",
  // No segment is recycled in a new cluster. Filling each with zeros first would double the disk writes.
  wal_init_zero: "off",
};

export interface Node {
  readonly id: string;
  readonly host: Host;
  readonly dataDir: string;
  readonly pgPort: number;
  readonly port: number;
  readonly witness?: boolean | undefined;
}

export const TOPOLOGIES = ["three", "witness", "single"] as const;
export type Topology = (typeof TOPOLOGIES)[number];

export interface Overrides {
  /** Replaces the third data node with a witness, or omits all but the first. */
  readonly topology?: Topology;
  /** Further keys of the `postgres` section. */
  readonly postgres?: Readonly<Record<string, unknown>>;
  /** Added to the host numbers, so that several clusters can share the bridge. */
  readonly hostOffset?: number;
  readonly diskBytes?: number;
  readonly settings?: Readonly<Record<string, number | string>>;
  readonly logLevel?: string;
  readonly timings?: { readonly detect: string };
  readonly backup?: Readonly<Record<string, unknown>>;
  readonly tls?: boolean;
}

/** A cluster whose nodes run in network namespaces. Fill in `nodes` and write the configuration before starting them. */
export class NamespaceCluster<N extends Node = Node> {
  readonly nodes: N[] = [];
  readonly disks: StallingDisks;
  protected name = CLUSTER;
  tls: TlsMaterial | null = null;
  readonly #sidecars = new Map<N, ChildProcess>();
  readonly #sessions: pg.Client[] = [];
  readonly #ownHosts: Host[] = [];

  constructor(
    readonly bench: Bench,
    readonly home: ClusterPaths,
  ) {
    this.disks = new StallingDisks(home.dir);
  }

  static async create(bench: Bench, directory = "cell"): Promise<NamespaceCluster> {
    return new NamespaceCluster(bench, await createClusterDir(join(bench.home.dir, directory)));
  }

  /** Creates a host that lasts until `destroy`. */
  async addHost(number: number): Promise<Host> {
    const host = await Host.create(this.home.dir, number);
    this.#ownHosts.push(host);
    return host;
  }

  async start(nodes: readonly N[], entryPoint = quorateCommand()): Promise<void> {
    for (const node of nodes) this.#sidecars.set(node, await spawnSidecar(this.home, node, entryPoint));
  }

  /** Creates the certificates that the configuration names, and uses the administrator's from then on. */
  async createCertificates(entryPoint: string, on: Host): Promise<void> {
    await on.run(...commandOf(entryPoint), "tls", "init", "-c", this.home.config);
    const expected = { cluster: this.name, node: null, nowMs: Date.now() };
    const read = await readMaterial(this.certificateOf("admin"), expected);
    if (read.kind === "refused") throw new Error(`could not read the certificate: ${JSON.stringify(read.problems)}`);
    this.tls = read.material;
  }

  certificateOf(holder: "admin" | "pooler" | `nodes/${string}`) {
    return tlsPathsIn(join(this.home.dir, "quorate-tls", holder));
  }

  node(id: string): N {
    const match = this.nodes.find((node) => node.id === id);
    if (match === undefined) throw new Error(`${id} is not a node of this cluster`);
    return match;
  }

  /** Polls the sidecars of these nodes, which must keep running. */
  untilStatus(polled: readonly N[], what: string, predicate: (status: LocalStatus) => boolean): Promise<LocalStatus> {
    const nodes = polled.map(({ id, host, port }) => ({ id, host: host.address, port }));
    let last: LocalStatus | null = null;
    const matching = async () => {
      const exited = polled.find((node) => this.sidecarPid(node) === null);
      if (exited !== undefined) throw new Error(`the sidecar of ${exited.id} has exited`);
      last = await fetchClusterStatus({ cluster: this.name, nodes }, this.tls);
      return last !== null && predicate(last) ? last : null;
    };
    const describe = () => `${what}: ${describeProblem(last)}`;
    return until(matching, { what: describe, deadlineMs: LIMIT_MS, everyMs: 250, signal: this.bench.signal });
  }

  healthy(): Promise<LocalStatus> {
    return this.untilStatus(this.nodes, "a healthy cluster", isHealthy);
  }

  /** A superuser session that lasts until `destroy`. */
  async session({ id, host, pgPort }: Node): Promise<pg.Client> {
    let last = "";
    const attempt = () =>
      connect({ host: host.address, port: pgPort }, LONG_CONNECT_TIMEOUT_MS).catch((error: unknown) => {
        last = String(error);
        return null;
      });
    const what = () => `a connection to ${id}: ${last}`;
    const client = await until(attempt, { what, deadlineMs: LIMIT_MS, signal: this.bench.signal });
    this.#sessions.push(client);
    return client;
  }

  /** Runs `work` in a superuser session, and closes it. */
  async withSession<T>(node: Node, work: (client: pg.Client) => Promise<T>): Promise<T> {
    const client = await this.session(node);
    return work(client).finally(() => disconnect(client));
  }

  sidecarPid(node: N): number | null {
    const child = this.#sidecars.get(node);
    return child?.exitCode === null && child.signalCode === null ? (child.pid ?? null) : null;
  }

  processesOf(...nodes: readonly N[]): readonly ProcEntry[] {
    return nodes.flatMap((node) => listNode({ sidecarPid: this.sidecarPid(node), dataDir: node.dataDir }));
  }

  async kill(nodes: readonly N[]): Promise<void> {
    await killAll(() => this.processesOf(...nodes));
    for (const { dataDir } of nodes) await releaseSharedMemory(join(dataDir, "pgdata"));
  }

  async logTails(): Promise<string> {
    const tails = this.nodes.map(async ({ id }) => `${id}:\n${await logTail(this.home, id, LOG_LINES)}`);
    return (await Promise.all(tails)).join("\n");
  }

  /**
   * Kills the nodes: a clean shutdown would write a checkpoint of data that is about to be removed.
   * @param logDir where to keep the logs, or null.
   */
  async destroy(logDir: string | null): Promise<void> {
    for (const client of this.#sessions) disconnect(client);
    await this.disks.resume();
    await this.kill(this.nodes);
    await this.disks.unmount();
    for (const host of this.#ownHosts) await host.remove();
    if (logDir !== null) await cp(this.home.logs, logDir, { recursive: true });
    const left = await destroyLocalCluster(this.home);
    if (left.length > 0) throw new Error(`could not remove the cluster: ${left.join("; ")}`);
  }
}

/** Adds three nodes, each with its own network and file system. Resolves with the first. */
export async function addThreeHosts(
  cluster: NamespaceCluster,
  leaderDiskCanHang: boolean,
  overrides: Overrides,
): Promise<Node> {
  const { home, nodes } = cluster;
  for (const number of overrides.topology === "single" ? [1] : [1, 2, 3])
    nodes.push({
      id: `n${number}`,
      host: await cluster.addHost(number + (overrides.hostOffset ?? 0)),
      pgPort: PG_PORT,
      port: SIDECAR_PORT,
      dataDir: join(home.dir, `n${number}`),
      witness: (overrides.topology === "witness" && number === 3) || undefined,
    });
  const first = cluster.node("n1");
  for (const node of nodes)
    await (leaderDiskCanHang && node === first
      ? cluster.disks.mount(node.dataDir)
      : cluster.disks.mountSeparate(node.dataDir, overrides.diskBytes));
  return first;
}

/** Starts Quorate on three new hosts. Resolves with the first, which is the leader. */
export async function startThreeHosts(
  cluster: NamespaceCluster,
  entryPoint: string,
  leaderDiskCanHang: boolean,
  overrides: Overrides = {},
): Promise<Node> {
  const { home, nodes } = cluster;
  const first = await addThreeHosts(cluster, leaderDiskCanHang, overrides);
  const members = nodes.map(({ id, host, witness }) => [
    id,
    {
      witness,
      host: host.address,
      port: SIDECAR_PORT,
      data_dir: id,
      postgres: { port: PG_PORT },
      tls: overrides.tls ? cluster.certificateOf(`nodes/${id}`) : undefined,
    },
  ]);
  const settings = { ...SETTINGS, ...overrides.settings };
  const { binDir } = cluster.bench.binaries;
  const commit_guard = await commitGuardOf({ binDir });
  const postgres = { bin_dir: binDir, commit_guard, settings, hba: [`host all all ${SUBNET} trust`] };
  const config = {
    cluster: CLUSTER,
    policy: "majority",
    single_node: overrides.topology === "single" || undefined,
    ...(overrides.tls ? { tls: cluster.certificateOf("admin") } : { insecure: true }),
    nodes: Object.fromEntries(members),
    postgres: { ...postgres, ...overrides.postgres },
    timings: overrides.timings,
    backup: overrides.backup,
    log: overrides.logLevel === undefined ? undefined : { level: overrides.logLevel },
  };
  await writeFile(home.config, stringify(config));
  if (overrides.tls) await cluster.createCertificates(entryPoint, first.host);
  await cluster.start(nodes, entryPoint);
  const { leader } = await cluster.healthy();
  if (leader !== first.id) throw new Error(`${leader} leads the new cluster instead of ${first.id}`);
  return first;
}

/** Starts `quorate run` in the node's network namespace. */
async function spawnSidecar(home: ClusterPaths, node: Node, entryPoint: string): Promise<ChildProcess> {
  const log = openSync(logFile(home, node.id), "a");
  try {
    const command = node.host.enter(...commandOf(entryPoint), "run", "-c", home.config, "--node", node.id);
    const env = { ...process.env, [CLUSTER_DIR_VARIABLE]: home.dir };
    const child = spawn("nsenter", command, { cwd: home.dir, detached: true, stdio: ["ignore", log, log], env });
    await once(child, "spawn");
    return child;
  } finally {
    closeSync(log);
  }
}

/** The first row of a query. */
export async function firstRow<T extends pg.QueryResultRow>(client: pg.Client, sql: string): Promise<T> {
  const [row] = (await client.query<T>(sql)).rows;
  if (row === undefined) throw new Error(`query returned no row: ${sql}`);
  return row;
}

/** Evaluates an expression of type pg_lsn, as a number of bytes. */
export async function lsnOf(client: pg.Client, expression: string): Promise<number> {
  return (await firstRow<{ lsn: number }>(client, `select ((${expression}) - '0/0')::float8 as lsn`)).lsn;
}
