import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseDocument } from "yaml";
import { type ClusterPaths, createClusterDir } from "../../src/local_cluster/cluster_dir.js";
import { isHealthy, type LocalStatus } from "../../src/local_cluster/cluster_status.js";
import { commitGuardOf } from "../../src/local_cluster/commit_guard.js";
import { configText, LOW_MEMORY_SETTINGS, planNodes, portsNeeded } from "../../src/local_cluster/plan.js";
import { sendSignal } from "../../src/local_cluster/proc_files.js";
import { quorateCommand } from "../../src/local_cluster/sidecars.js";
import { readExample, type Topology, withLayout } from "../../test/cluster/features/regions/harness/region_examples.js";
import type { Bench } from "../bench.js";
import { flag } from "../options.js";
import { NamespaceCluster, type Node } from "../rto/cluster.js";
import { SUBNET } from "../rto/network.js";
import type { Site, Sites } from "./sites.js";

const FIRST_PORT = 6000;

export interface SiteNode extends Node {
  readonly site: Site;
  readonly witness: boolean;
}

/** One of the example configurations, with TLS. The nodes of a site share its network namespace and address. */
export class SiteCluster extends NamespaceCluster<SiteNode> {
  private constructor(
    bench: Bench,
    readonly sites: Sites,
    home: ClusterPaths,
  ) {
    super(bench, home);
  }

  /** Runs `work` on a new, healthy cluster, and removes the cluster afterwards. */
  static async with<T>(bench: Bench, sites: Sites, topology: Topology, work: (cluster: SiteCluster) => Promise<T>) {
    const cluster = new SiteCluster(bench, sites, await createClusterDir(join(bench.home.dir, topology)));
    try {
      await cluster.#configure(topology);
      for (const site of ["east", "west", "third"] as const) await cluster.start(cluster.nodesIn(site));
      await cluster.healthyIn("east");
      return await work(cluster);
    } catch (error) {
      if (!bench.signal.aborted) bench.log(await cluster.logTails());
      throw error;
    } finally {
      const logs = flag(bench.flags, "logs");
      await cluster.destroy(logs === "" ? null : join(logs, topology));
      for (const host of Object.values(sites.hosts)) await host.unblock();
    }
  }

  nodesIn(site: Site): readonly SiteNode[] {
    return this.nodes.filter((node) => node.site === site);
  }

  /** Freezes a site's processes, drops its packets and kills the processes. Returns the time of the freeze. */
  async crash(site: Site): Promise<number> {
    const processes = this.processesOf(...this.nodesIn(site));
    const atMs = performance.now();
    for (const entry of processes) sendSignal(entry, "SIGSTOP");
    // Before the kill: the kernel would close the sockets, which a crashed host does not do.
    await this.sites.hosts[site].block([SUBNET]);
    await this.kill(this.nodesIn(site));
    return atMs;
  }

  /** Waits for a healthy cluster with its leader at this site, and returns the leader. */
  async healthyIn(site: Site): Promise<SiteNode> {
    const leaderIn = ({ leader }: LocalStatus) => this.nodesIn(site).find(({ id }) => id === leader);
    const matches = (status: LocalStatus) => isHealthy(status) && leaderIn(status) !== undefined;
    const leader = leaderIn(
      await this.untilStatus(this.nodesIn(site), `a healthy cluster with a leader in ${site}`, matches),
    );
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

  async #configure(topology: Topology): Promise<void> {
    const { home, bench } = this;
    const { layout, plan } = await readExample(topology);
    const ports = Array.from({ length: portsNeeded(layout.length) }, (_, index) => FIRST_PORT + index);
    const nodes = withLayout(planNodes(home, layout.length, ports), layout);
    this.name = plan.cluster;
    for (const { id, region, dataDir, pgPort, port, witness } of nodes) {
      const site = region as Site;
      this.nodes.push({ id, site, host: this.sites.hosts[site], dataDir, pgPort, port, witness: witness === true });
    }
    const local = { nodes, settings: LOW_MEMORY_SETTINGS, binDir: bench.binaries.binDir, password: null };
    const commitGuard = await commitGuardOf(local);
    const document = parseDocument(configText({ ...plan, ...local, commitGuard, detect: flag(bench.flags, "detect") }));
    for (const { id, host } of this.nodes) document.setIn(["nodes", id, "host"], host.address);
    document.setIn(["postgres", "hba"], [`host all all ${SUBNET} trust`]);
    await writeFile(home.config, document.toString());
    await this.createCertificates(quorateCommand(), this.sites.hosts.east);
  }
}
