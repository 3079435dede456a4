/** Quorate and Patroni, each with two nodes that take turns as the primary. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseDocument } from "yaml";
import type { LocalCluster } from "../../src/local_cluster/cluster.js";
import { kill } from "../../src/local_cluster/fault.js";
import { freePorts } from "../../src/local_cluster/free_ports.js";
import { LOW_MEMORY_SETTINGS, type NodePlan, planNodes, portsNeeded } from "../../src/local_cluster/plan.js";
import { isStillRunning, readEntry, sendSignal } from "../../src/local_cluster/proc_files.js";
import { quorateCommand } from "../../src/local_cluster/sidecars.js";
import { until } from "../../src/local_cluster/waiting.js";
import { MB } from "../../src/platform/format.js";
import { chooseOsUser } from "../../src/platform/process/os_user.js";
import { programOutput } from "../../src/platform/process/run_program.js";
import { readPostmasterPid } from "../../src/postgres/data_directory/postmaster_pid.js";
import { fetchClusterStatus } from "../../test/cluster/harness/cluster_status.js";
import { type Bench, leaderIn, startCluster } from "../bench.js";
import { flag } from "../options.js";
import { PatroniCluster } from "../patroni.js";
import { hasStreamingStandbys, PATRONI } from "../peer_clusters.js";
import type { Disks } from "./disks.js";

const SETTINGS = { ...LOW_MEMORY_SETTINGS, max_wal_size: "4GB", enable_seqscan: "off" };

export function waitFor<T>({ signal }: Bench, what: string, probe: () => Promise<T | null | undefined>): Promise<T> {
  return until(probe, { what, deadlineMs: 300_000, everyMs: 250, signal });
}

export abstract class System {
  abstract readonly name: "Quorate" | "Patroni";

  constructor(
    readonly bench: Bench,
    readonly disks: Disks,
    private readonly pair: readonly NodePlan[],
    public primary: NodePlan,
  ) {}

  get standby(): NodePlan {
    const node = this.pair.find(({ id }) => id !== this.primary.id);
    if (node === undefined) throw new Error("the cluster has no standby");
    return node;
  }

  abstract start(node: NodePlan): void;
  /** Waits until the standby is as ready to take over as this system makes it. */
  abstract untilReady(listedMb: number): Promise<unknown>;
  abstract switchOver(): Promise<unknown>;
  /** @returns the PID of the node's manager, which is about to exit. */
  protected abstract release(node: NodePlan): number | null;

  async stop(node: NodePlan): Promise<void> {
    const manager = readEntry(this.release(node) ?? 0);
    if (manager === null) return;
    sendSignal(manager, this.name === "Quorate" ? "SIGHUP" : "SIGTERM");
    await waitFor(this.bench, `${node.id} to stop`, async () => !isStillRunning(manager) || null);
  }

  async crash(): Promise<void> {
    const { id, dataDir } = this.primary;
    const manager = readEntry(this.release(this.primary) ?? 0);
    const postmaster = readEntry((await readPostmasterPid(join(dataDir, "pgdata")))?.pid ?? 0);
    if (manager === null || postmaster === null) throw new Error(`${id} exited before the fault`);
    await kill("node", { manager, postmaster, dir: dataDir }, this.bench.signal);
  }
}

export class Quorate extends System {
  readonly name = "Quorate";

  /** @param other never leads, so that the machine's memory has to hold only one prewarmed copy. */
  private constructor(
    bench: Bench,
    disks: Disks,
    readonly cluster: LocalCluster,
    primary: NodePlan,
    readonly other: NodePlan,
  ) {
    super(bench, disks, cluster.plan.nodes.slice(0, 2), primary);
  }

  /** Loading the table saturates the one disk, so the timeout is long until `restartWith`. */
  static async create(bench: Bench, disks: Disks): Promise<Quorate> {
    const adjustNodes = (nodes: readonly NodePlan[]) => nodes.map((node, i) => ({ ...node, keys: { lead: i < 2 } }));
    const cluster = await startCluster(bench, { adjustNodes, settings: SETTINGS, detect: "10s" });
    const other = cluster.plan.nodes[2];
    if (other === undefined) throw new Error("the cluster has no third node");
    return new Quorate(bench, disks, cluster, await leaderIn(cluster), other);
  }

  /** Leaves the standby stopped. Without a rate, the default applies. */
  async restartWith(buffersMb: number, rate: string): Promise<void> {
    await this.stopAll();
    const config = parseDocument(await readFile(this.cluster.paths.config, "utf8"));
    config.setIn(["timings", "detect"], flag(this.bench.flags, "detect"));
    config.setIn(["postgres", "settings", "shared_buffers"], `${buffersMb}MB`);
    if (rate === "") config.deleteIn(["postgres", "prewarm_rate"]);
    else config.setIn(["postgres", "prewarm_rate"], rate);
    await writeFile(this.cluster.paths.config, String(config));
    for (const node of [this.primary, this.other]) this.start(node);
    await this.cluster.untilStatus("a leader", 300_000, (status) => status.established && !status.rejects_clients);
  }

  async stopAll(): Promise<void> {
    for (const node of [this.standby, this.primary, this.other]) await this.stop(node);
  }

  start(node: NodePlan): void {
    this.cluster.start(node.id);
    this.disks.attach(node, this.pidOf(node));
  }

  pidOf({ id }: NodePlan): number {
    const pid = this.cluster.pidOf(id);
    if (pid === null) throw new Error(`${id} is not running`);
    return pid;
  }

  async untilReady(listedMb: number): Promise<void> {
    await waitFor(this.bench, "a warm standby", async () => {
      const [cache] = (await fetchClusterStatus({ ...this.cluster.plan, nodes: [this.standby] }))?.standby_caches ?? [];
      if (cache?.state === "unavailable" || cache?.state === "limited") throw new Error(JSON.stringify(cache));
      return cache?.state === "warm" && (cache.hot_bytes ?? 0) >= 0.9 * listedMb * MB ? cache : null;
    });
    if ((await leaderIn(this.cluster)).id !== this.primary.id) throw new Error("the leader changed unexpectedly");
  }

  switchOver(): Promise<unknown> {
    return programOutput(process.execPath, [quorateCommand(), "switchover", "-c", this.cluster.paths.config]);
  }

  protected release({ id }: NodePlan): number | null {
    const pid = this.cluster.pidOf(id);
    this.cluster.expectDeath(id);
    return pid;
  }
}

export class Patroni extends System {
  readonly name = "Patroni";
  private readonly stopped = new Set<string>();

  private constructor(
    private readonly cluster: PatroniCluster,
    ...system: ConstructorParameters<typeof System>
  ) {
    super(...system);
  }

  static async create(bench: Bench, disks: Disks, buffersMb: number): Promise<Patroni> {
    const { home, binaries, signal } = bench;
    const planned = planNodes(home, 2, await freePorts(portsNeeded(2)));
    const nodes = planned.map((node) => ({ ...node, id: `p${node.id}`, dataDir: join(home.dir, `p${node.id}`) }));
    const cluster = await PatroniCluster.start({
      home,
      scope: "warm",
      nodes,
      binDir: binaries.binDir,
      user: await chooseOsUser({}),
      // Loading the table can stall etcd, which shares the disk.
      dynamic: { ...PATRONI.patroni_quick, retry_timeout: 9, failsafe_mode: true },
      shared: { ...SETTINGS, shared_buffers: `${buffersMb}MB`, wal_keep_size: "2GB" },
      local: {},
    });
    const leader = await cluster.healthy(signal);
    const primary = nodes.find(({ id }) => id === leader);
    if (primary === undefined) throw new Error(`unknown leader ${leader}`);
    return new Patroni(cluster, bench, disks, nodes, primary);
  }

  start(node: NodePlan): void {
    this.cluster.startNode(node.id);
    this.stopped.delete(node.id);
    this.disks.attach(node, this.cluster.pidOf(node.id));
  }

  untilReady(): Promise<unknown> {
    return waitFor(this.bench, "a synchronous standby", async () => {
      if (!(await hasStreamingStandbys(this.primary, 1, true))) return null;
      return (await fetch(`${this.cluster.urlOf(this.standby.id)}/sync`)).ok || null;
    });
  }

  async switchOver(): Promise<void> {
    const body = JSON.stringify({ leader: this.primary.id, candidate: this.standby.id });
    const response = await fetch(`${this.cluster.urlOf(this.primary.id)}/switchover`, { method: "POST", body });
    if (!response.ok) throw new Error(`Patroni's switchover failed: ${await response.text()}`);
  }

  protected release({ id }: NodePlan): number | null {
    if (this.stopped.has(id)) return null;
    this.stopped.add(id);
    return this.cluster.pidOf(id);
  }
}
