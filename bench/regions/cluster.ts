import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type pg from "pg";
import { parseDocument } from "yaml";
import { destroyLocalCluster } from "../../src/local_cluster/cleanup.js";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../src/local_cluster/client.js";
import { type ClusterPaths, createClusterDir } from "../../src/local_cluster/cluster_dir.js";
import {
  describeProblem,
  fetchClusterStatus,
  isHealthy,
  type LocalStatus,
} from "../../src/local_cluster/cluster_status.js";
import { configText, LOW_MEMORY_SETTINGS, planNodes, portsNeeded } from "../../src/local_cluster/plan.js";
import { sendSignal } from "../../src/local_cluster/proc_files.js";
import { logTail, quorateCommand } from "../../src/local_cluster/sidecars.js";
import { until } from "../../src/local_cluster/waiting.js";
import { releaseSharedMemory } from "../../src/postgres/server/fence.js";
import { readMaterial, type TlsMaterial } from "../../src/tls/material.js";
import {
  readExample,
  type Topology,
  tlsFilesIn,
  withLayout,
} from "../../test/features/regions/harness/region_examples.js";
import { killAll, listNode } from "../../test/pg/cluster/processes.js";
import type { Bench } from "../bench.js";
import { flag } from "../options.js";
import { type Node, spawnSidecar } from "../rto/cluster.js";
import { SUBNET } from "../rto/network.js";
import type { Site, Sites } from "./sites.js";

/** Detects a hang. No step takes nearly as long. */
export const LIMIT_MS = 180_000;
const FIRST_PORT = 6000;
const LOG_LINES = 20;

export interface SiteNode extends Node {
  readonly site: Site;
  readonly pgPort: number;
  readonly port: number;
  readonly witness: boolean;
}

/** One of the example configurations, with TLS. The nodes of a site share its network namespace and address. */
export class SiteCluster {
  readonly #sidecarPids = new Map<string, number>();
  #name = "";
  #tls: TlsMaterial | null = null;
  nodes: readonly SiteNode[] = [];

  private constructor(
    readonly bench: Bench,
    readonly sites: Sites,
    private readonly home: ClusterPaths,
  ) {}

  /** Runs `work` on a new, healthy cluster, and removes the cluster afterwards. */
  static async with<T>(bench: Bench, sites: Sites, topology: Topology, work: (cluster: SiteCluster) => Promise<T>) {
    const cluster = new SiteCluster(bench, sites, await createClusterDir(join(bench.home.dir, topology)));
    try {
      await cluster.#configure(topology);
      for (const site of ["east", "west", "third"] as const) await cluster.start(site);
      await cluster.healthyIn("east");
      return await work(cluster);
    } catch (error) {
      for (const { id } of bench.signal.aborted ? [] : cluster.nodes)
        bench.log(`${id}:\n${await logTail(cluster.home, id, LOG_LINES)}`);
      throw error;
    } finally {
      await cluster.#destroy(topology);
    }
  }

  nodesIn(site: Site): readonly SiteNode[] {
    return this.nodes.filter((node) => node.site === site);
  }

  async start(site: Site): Promise<void> {
    for (const node of this.nodesIn(site)) {
      const child = await spawnSidecar(this.home, node, quorateCommand());
      if (child.pid !== undefined) this.#sidecarPids.set(node.id, child.pid);
      child.once("exit", () => {
        if (this.#sidecarPids.get(node.id) === child.pid) this.#sidecarPids.delete(node.id);
      });
    }
  }

  /** Freezes a site's processes, drops its packets and kills the processes. Returns the time of the freeze. */
  async crash(site: Site): Promise<number> {
    const processes = this.#processesOf(this.nodesIn(site));
    const atMs = performance.now();
    for (const entry of processes) sendSignal(entry, "SIGSTOP");
    // Before the kill: the kernel would close the sockets, which a crashed host does not do.
    await this.sites.hosts[site].block([SUBNET]);
    await this.kill(this.nodesIn(site));
    return atMs;
  }

  async kill(nodes: readonly SiteNode[]): Promise<void> {
    await killAll(() => this.#processesOf(nodes));
    for (const { dataDir } of nodes) await releaseSharedMemory(join(dataDir, "pgdata"));
  }

  /** Polls the sidecars of one site. */
  untilStatus(site: Site, what: string, predicate: (status: LocalStatus) => boolean): Promise<LocalStatus> {
    const nodes = this.nodesIn(site).map(({ id, host, port }) => ({ id, host: host.address, port }));
    let last: LocalStatus | null = null;
    return until(
      async () => {
        last = await fetchClusterStatus({ cluster: this.#name, nodes }, this.#tls);
        return last !== null && predicate(last) ? last : null;
      },
      {
        what: () => `${what}: ${describeProblem(last)}`,
        deadlineMs: LIMIT_MS,
        everyMs: 250,
        signal: this.bench.signal,
      },
    );
  }

  /** Waits for a healthy cluster with its leader at this site, and returns the leader. */
  async healthyIn(site: Site): Promise<SiteNode> {
    const leaderIn = ({ leader }: LocalStatus) => this.nodesIn(site).find(({ id }) => id === leader);
    const matches = (status: LocalStatus) => isHealthy(status) && leaderIn(status) !== undefined;
    const leader = leaderIn(await this.untilStatus(site, `a healthy cluster with a leader in ${site}`, matches));
    if (leader === undefined) throw new Error("unreachable: the status has no leader");
    return leader;
  }

  /** Runs a `quorate` command at a site and returns its JSON output. Rejects unless it exits with 0. */
  async command(site: Site, ...args: readonly string[]): Promise<unknown> {
    const command = [process.execPath, quorateCommand(), ...args, "-c", this.home.config, "-o", "json"];
    const output = await this.sites.hosts[site].run(...command).catch((error: Error & { stdout?: string }) => {
      throw new Error(`${error.message}${error.stdout ?? ""}`);
    });
    return JSON.parse(output);
  }

  /** Runs `work` in a superuser session. */
  async session<T>({ id, host, pgPort }: SiteNode, work: (client: pg.Client) => Promise<T>): Promise<T> {
    let last = "";
    const attempt = () =>
      connect({ host: host.address, port: pgPort }, LONG_CONNECT_TIMEOUT_MS).catch((error: unknown) => {
        last = String(error);
        return null;
      });
    const what = () => `a connection to ${id}: ${last}`;
    const client = await until(attempt, { what, deadlineMs: LIMIT_MS, signal: this.bench.signal });
    try {
      return await work(client);
    } finally {
      disconnect(client);
    }
  }

  async #configure(topology: Topology): Promise<void> {
    const { home, bench } = this;
    const { layout, plan } = await readExample(topology);
    const ports = Array.from({ length: portsNeeded(layout.length) }, (_, index) => FIRST_PORT + index);
    const nodes = withLayout(planNodes(home, layout.length, ports), layout);
    this.#name = plan.cluster;
    this.nodes = nodes.map(({ id, region, dataDir, pgPort, port, witness }) => {
      const site = region as Site;
      return { id, site, host: this.sites.hosts[site], dataDir, pgPort, port, witness: witness === true };
    });
    const local = { nodes, settings: LOW_MEMORY_SETTINGS, binDir: bench.binaries.binDir, password: null };
    const document = parseDocument(configText({ ...plan, ...local, detect: flag(bench.flags, "detect") }));
    for (const { id, host } of this.nodes) document.setIn(["nodes", id, "host"], host.address);
    document.setIn(["postgres", "hba"], [`host all all ${SUBNET} trust`]);
    await writeFile(home.config, document.toString());
    await this.command("east", "tls", "init");
    const expected = { cluster: plan.cluster, node: null, nowMs: Date.now() };
    const read = await readMaterial(tlsFilesIn(join(home.dir, "quorate-tls", "admin")), expected);
    if (read.kind === "refused") throw new Error(`could not read the certificate: ${JSON.stringify(read.problems)}`);
    this.#tls = read.material;
  }

  #processesOf(nodes: readonly SiteNode[]) {
    return nodes.flatMap(({ id, dataDir }) => listNode({ sidecarPid: this.#sidecarPids.get(id) ?? null, dataDir }));
  }

  async #destroy(topology: Topology): Promise<void> {
    await this.kill(this.nodes);
    for (const host of Object.values(this.sites.hosts)) await host.unblock();
    const logs = flag(this.bench.flags, "logs");
    if (logs !== "") await cp(this.home.logs, join(logs, topology), { recursive: true });
    const left = await destroyLocalCluster(this.home);
    if (left.length > 0) throw new Error(`could not remove the cluster: ${left.join("; ")}`);
  }
}
