import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type pg from "pg";
import { stringify } from "yaml";
import { destroyLocalCluster } from "../../src/local_cluster/cleanup.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../src/local_cluster/client.js";
import { type ClusterPaths, createClusterDir } from "../../src/local_cluster/cluster_dir.js";
import {
  describeProblem,
  fetchClusterStatus,
  isHealthy,
  type LocalStatus,
} from "../../src/local_cluster/cluster_status.js";
import { LOW_MEMORY_SETTINGS } from "../../src/local_cluster/plan.js";
import type { ProcEntry } from "../../src/local_cluster/proc_files.js";
import { CLUSTER_DIR_VARIABLE } from "../../src/local_cluster/processes.js";
import { logFile, logTail } from "../../src/local_cluster/sidecars.js";
import { until } from "../../src/local_cluster/waiting.js";
import { releaseSharedMemory } from "../../src/postgres/server/fence.js";
import { killAll, listNode } from "../../test/pg/cluster/processes.js";
import type { Bench } from "../bench.js";
import { StallingDisks } from "../stalling_disk.js";
import { Host, SUBNET } from "./network.js";

export const CLUSTER = "rto";
export const PG_PORT = 5432;
export const SIDECAR_PORT = 7432;

const BOOTSTRAP_TIMEOUT_MS = 120_000;
const LOG_LINES = 12;

const SETTINGS = {
  ...LOW_MEMORY_SETTINGS,
  shared_buffers: "128MB",
  max_wal_size: "64GB",
  checkpoint_timeout: "60min",
  // No segment is recycled in a new cluster. Filling each with zeros first would double the disk writes.
  wal_init_zero: "off",
};

export interface Node {
  readonly id: string;
  readonly host: Host;
  readonly dataDir: string;
  /** Defaults to `PG_PORT`. */
  readonly pgPort?: number;
}

interface Overrides {
  readonly settings?: Readonly<Record<string, number>>;
  readonly timings?: { readonly detect: string };
}

/** Three nodes with default timings, each with its own network and file system. The first one bootstraps the cluster and leads it. */
export class RtoCluster {
  readonly nodes: Node[] = [];
  readonly disks: StallingDisks;
  readonly #sidecarPids = new Map<Node, number>();
  readonly #sessions: pg.Client[] = [];

  private constructor(
    private readonly bench: Bench,
    readonly home: ClusterPaths,
  ) {
    this.disks = new StallingDisks(home.dir);
  }

  static async create(bench: Bench): Promise<RtoCluster> {
    return new RtoCluster(bench, await createClusterDir(join(bench.home.dir, "cell")));
  }

  /** Resolves with the leader once the cluster is healthy. */
  async start(entryPoint: string, leaderDiskCanHang: boolean, overrides: Overrides = {}): Promise<Node> {
    const { home, nodes } = this;
    for (const number of [1, 2, 3])
      nodes.push({
        id: `n${number}`,
        host: await Host.create(home.dir, number),
        dataDir: join(home.dir, `n${number}`),
      });
    const first = this.node("n1");
    for (const node of nodes)
      await (leaderDiskCanHang && node === first
        ? this.disks.mount(node.dataDir)
        : this.disks.mountSeparate(node.dataDir));
    const members = nodes.map(({ id, host }) => [
      id,
      { host: host.address, port: SIDECAR_PORT, data_dir: id, postgres: { port: PG_PORT } },
    ]);
    const settings = { ...SETTINGS, ...overrides.settings };
    const postgres = { bin_dir: this.bench.binaries.binDir, settings, hba: [`host all all ${SUBNET} trust`] };
    const config = {
      cluster: CLUSTER,
      policy: "majority",
      insecure: true,
      nodes: Object.fromEntries(members),
      postgres,
      timings: overrides.timings,
    };
    await writeFile(home.config, stringify(config));
    for (const node of nodes) await this.#startSidecar(node, entryPoint);
    const { leader } = await this.healthy();
    if (leader !== first.id) throw new Error(`${leader} leads the new cluster instead of ${first.id}`);
    return first;
  }

  node(id: string): Node {
    const match = this.nodes.find((node) => node.id === id);
    if (match === undefined) throw new Error(`${id} is not a node of this cluster`);
    return match;
  }

  healthy(): Promise<LocalStatus> {
    const nodes = this.nodes.map(({ id, host }) => ({ id, host: host.address, port: SIDECAR_PORT }));
    let last: LocalStatus | null = null;
    const what = () => `a healthy cluster: ${describeProblem(last)}`;
    return until(
      async () => {
        if (this.#sidecarPids.size < nodes.length) throw new Error("a sidecar has exited");
        last = await fetchClusterStatus({ cluster: CLUSTER, nodes });
        return last !== null && isHealthy(last) ? last : null;
      },
      { what, deadlineMs: BOOTSTRAP_TIMEOUT_MS, everyMs: 200, signal: this.bench.signal },
    );
  }

  /** A superuser session that lasts until `destroy`. */
  async session({ id, host }: Node): Promise<pg.Client> {
    let last = "";
    const attempt = () =>
      connect({ host: host.address, port: PG_PORT }, LONG_CONNECT_TIMEOUT_MS).catch((error: unknown) => {
        last = String(error);
        return null;
      });
    const what = () => `a connection to ${id}: ${last}`;
    const client = await until(attempt, { what, deadlineMs: LONG_CONNECT_TIMEOUT_MS, signal: this.bench.signal });
    this.#sessions.push(client);
    return client;
  }

  sidecarPid(node: Node): number | null {
    return this.#sidecarPids.get(node) ?? null;
  }

  processesOf(node: Node): readonly ProcEntry[] {
    return listNode({ sidecarPid: this.sidecarPid(node), dataDir: node.dataDir });
  }

  async logTails(): Promise<string> {
    const tails = this.nodes.map(async ({ id }) => `${id}:\n${await logTail(this.home, id, LOG_LINES)}`);
    return (await Promise.all(tails)).join("\n");
  }

  async copyLogs(dir: string): Promise<void> {
    await cp(this.home.logs, dir, { recursive: true });
  }

  /** Kills the nodes: a clean shutdown would write a checkpoint of data that is about to be removed. */
  async destroy(): Promise<void> {
    for (const client of this.#sessions) disconnect(client);
    await this.disks.resume();
    await killAll(() => this.nodes.flatMap((node) => this.processesOf(node)));
    for (const { dataDir } of this.nodes) await releaseSharedMemory(join(dataDir, "pgdata"));
    await this.disks.unmount();
    for (const { host } of this.nodes) await host.remove();
    const left = await destroyLocalCluster(this.home);
    if (left.length > 0) throw new Error(`could not remove the cluster: ${left.join("; ")}`);
  }

  async #startSidecar(node: Node, entryPoint: string): Promise<void> {
    const child = await spawnSidecar(this.home, node, entryPoint);
    child.once("exit", () => this.#sidecarPids.delete(node));
    if (child.pid !== undefined) this.#sidecarPids.set(node, child.pid);
  }
}

/** Starts `quorate run` in the node's network namespace. */
export async function spawnSidecar(home: ClusterPaths, node: Node, entryPoint: string): Promise<ChildProcess> {
  const log = openSync(logFile(home, node.id), "a");
  try {
    const command = node.host.enter(process.execPath, entryPoint, "run", "-c", home.config, "--node", node.id);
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
