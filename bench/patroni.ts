import { execFile, spawn } from "node:child_process";
import { existsSync, openSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { stringify } from "yaml";
import type { ClusterPaths } from "../src/local_cluster/cluster_dir.js";
import { freePorts } from "../src/local_cluster/free_ports.js";
import { HOST, type NodePlan } from "../src/local_cluster/plan.js";
import { CLUSTER_DIR_VARIABLE } from "../src/local_cluster/processes.js";
import { until } from "../src/local_cluster/waiting.js";
import { chownToUser, type OsUser, spawnIdentity } from "../src/platform/os_user.js";

/** Runs Patroni and etcd from PATH on loopback. `destroyLocalCluster` on their directory stops them. */

const run = promisify(execFile);
const [PATRONI, PATRONICTL, ETCD] = ["patroni", "patronictl", "etcd"];
/** Far longer than any step takes. */
const DEADLINE_MS = 180_000;

/** The required binaries that are not installed. */
export const missingBinaries = [PATRONI, PATRONICTL, ETCD].filter(
  (binary) => !(process.env.PATH ?? "").split(":").some((directory) => existsSync(join(directory, binary))),
);

export async function patroniVersion(): Promise<string> {
  const { stdout } = await run(PATRONI, ["--version"], { timeout: DEADLINE_MS });
  return stdout.replace(/^\S+ /, "").trim();
}

export interface PatroniPlan {
  readonly home: ClusterPaths;
  /** Patroni's name for the cluster. */
  readonly scope: string;
  readonly nodes: readonly Pick<NodePlan, "id" | "pgPort" | "dataDir">[];
  readonly binDir: string;
  readonly user: OsUser;
  /** Patroni's dynamic configuration, excluding PostgreSQL parameters. Omitted keys use Patroni's defaults. */
  readonly dynamic: Readonly<Record<string, number | boolean>>;
  /** PostgreSQL parameters that Patroni requires to be equal on all nodes. */
  readonly shared: Readonly<Record<string, string | number>>;
  /** PostgreSQL parameters in each node's configuration file. */
  readonly local: Readonly<Record<string, string | number>>;
}

interface Member {
  readonly name: string;
  readonly role: string;
  readonly state: string;
}

export class PatroniCluster {
  private constructor(
    readonly plan: PatroniPlan,
    private readonly etcd: string,
    private readonly restPorts: readonly number[],
    private readonly processes: Map<string, { readonly pid: number; readonly exited: Promise<unknown> }>,
  ) {}

  static async start(plan: PatroniPlan): Promise<PatroniCluster> {
    const [client = 0, peer = 0, ...restPorts] = await freePorts(2 + plan.nodes.length);
    const cluster = new PatroniCluster(plan, `${HOST}:${client}`, restPorts, new Map());
    const data = join(plan.home.dir, `etcd-${plan.scope}`);
    await mkdir(data, { mode: 0o700 });
    await chownToUser(plan.user, data);
    const [clients, peers] = [`http://${HOST}:${client}`, `http://${HOST}:${peer}`];
    cluster.spawn(`etcd-${plan.scope}`, ETCD, [
      ...["--name", "only", "--data-dir", data, "--initial-cluster", `only=${peers}`],
      ...["--listen-client-urls", clients, "--advertise-client-urls", clients],
      ...["--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers],
    ]);
    for (const { id } of plan.nodes) {
      await cluster.configure(id);
      cluster.startNode(id);
    }
    return cluster;
  }

  /** Waits until all members are running, and returns the leader. */
  async healthy(signal: AbortSignal = new AbortController().signal): Promise<string> {
    let lastState = "no response";
    const probe = async () => {
      const response = await fetch(`http://${HOST}:${this.restPorts[0]}/cluster`).catch(() => null);
      if (response === null) return null;
      const { members = [] } = (await response.json()) as { members?: readonly Member[] };
      lastState = members.map(({ name, role, state }) => `${name} is ${role}, ${state}`).join("; ");
      const running = members.filter(({ state }) => state === "running" || state === "streaming");
      if (running.length < this.plan.nodes.length) return null;
      return members.find(({ role }) => role === "leader")?.name ?? null;
    };
    return until(probe, { what: () => `Patroni's members to run: ${lastState}`, deadlineMs: DEADLINE_MS, signal });
  }

  async ctl(...args: string[]): Promise<string> {
    const [first] = this.plan.nodes;
    const file = this.fileOf(first?.id ?? "");
    return (await run(PATRONICTL, ["-c", file, ...args], { timeout: DEADLINE_MS })).stdout;
  }

  startNode(id: string): void {
    this.spawn(id, PATRONI, [this.fileOf(id)]);
  }

  /** Stops Patroni as `systemctl stop patroni` does. */
  async stop(id: string): Promise<void> {
    process.kill(this.pidOf(id), "SIGTERM");
    await this.processes.get(id)?.exited;
  }

  /** The PID of the node's Patroni process. */
  pidOf(id: string): number {
    const running = this.processes.get(id);
    if (running === undefined) throw new Error(`Patroni is not running on ${id}`);
    return running.pid;
  }

  fileOf(id: string): string {
    return join(this.plan.home.dir, `patroni-${id}.yml`);
  }

  private async configure(id: string): Promise<void> {
    const { nodes, user, scope, dynamic, shared, local, binDir } = this.plan;
    const index = nodes.findIndex((node) => node.id === id);
    const { pgPort = 0, dataDir = "" } = nodes[index] ?? {};
    const [rest, listen] = [`${HOST}:${this.restPorts[index]}`, `${HOST}:${pgPort}`];
    await mkdir(dataDir, { recursive: true });
    await chownToUser(user, dataDir);
    const config = {
      scope,
      name: id,
      restapi: { listen: rest, connect_address: rest },
      etcd3: { hosts: this.etcd },
      bootstrap: {
        dcs: { ...dynamic, postgresql: { use_pg_rewind: true, parameters: shared } },
        initdb: [{ encoding: "UTF8" }, "data-checksums"],
      },
      postgresql: {
        listen,
        connect_address: listen,
        data_dir: join(dataDir, "pgdata"),
        bin_dir: binDir,
        pgpass: join(dataDir, "pgpass"),
        authentication: {
          superuser: { username: "postgres", password: "secret" },
          replication: { username: "replicator", password: "secret" },
        },
        parameters: { unix_socket_directories: dataDir, ...local },
        pg_hba: ["local all all trust", `host all all ${HOST}/32 trust`, `host replication replicator ${HOST}/32 md5`],
      },
    };
    await writeFile(this.fileOf(id), stringify(config));
  }

  /** Sets the environment variable by which `destroyLocalCluster` finds the processes to kill. */
  private spawn(name: string, binary: string, args: readonly string[]): void {
    const { home, user } = this.plan;
    const log = openSync(join(home.logs, `${name}.patroni.log`), "a");
    const child = spawn(binary, args, {
      ...spawnIdentity(user),
      cwd: "/",
      detached: true,
      stdio: ["ignore", log, log],
      env: { PATH: process.env.PATH, LC_ALL: "C.UTF-8", [CLUSTER_DIR_VARIABLE]: home.dir },
    });
    const exited = new Promise((resolve) => child.once("exit", resolve));
    if (child.pid !== undefined) this.processes.set(name, { pid: child.pid, exited });
  }
}
