import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Address, Destination } from "../../src/admin_client/connection/driver_settings.js";
import { connect, DATABASE, disconnect } from "../../src/local_cluster/client.js";
import { sendSignal } from "../../src/local_cluster/proc_files.js";
import { until } from "../../src/local_cluster/waiting.js";
import { killAll } from "../../test/cluster/harness/processes.js";
import type { Build } from "../build.js";
import { PROXIES } from "../drivers/routes.js";
import { Services } from "../drivers/services.js";
import { MB } from "../rto/bulk_load.js";
import { CREATE_WRITTEN_TABLE, ROLE } from "../rto/clients.js";
import { firstRow, type NamespaceCluster, type Node, type Overrides, type Topology } from "../rto/cluster.js";
import { SUBNET } from "../rto/network.js";
import { initializePgbench } from "../rto/pgbench.js";
import { Freezer } from "./freezer.js";
import { HostCpus } from "./host_cpus.js";
import { MemoryPressure } from "./memory_pressure.js";
import type { Path } from "./report.js";
import type { Setup, System } from "./systems.js";

const RECOVERY_MS = 90_000;
const PGBENCH_BYTES = 14 * MB;

const REPLICATION = `select pg_postmaster_start_time()::text as started,
    coalesce(array_agg(host(client_addr) order by sync_state, client_addr), '{}') as addresses,
    bool_or(sync_state in ('sync', 'quorum')) as synchronous
  from pg_stat_replication where state = 'streaming' and flush_lsn >= `;

export interface Roles {
  readonly primary: Node;
  /** The running standbys, an asynchronous one first. A witness is none. */
  readonly standbys: readonly Node[];
  readonly term: number;
  /** Whether commits wait for a standby. */
  readonly synchronous: boolean;
  /** When the primary's postmaster started. */
  readonly started: string;
}

export interface Layout {
  readonly topology: Topology;
  /** Only one system can have the address. */
  readonly virtualIp: boolean;
  readonly overrides?: Overrides;
}

const THREE_NODES: Layout = { topology: "three", virtualIp: false };

const addressOf = ({ host, pgPort }: Node): Address => ({ host: host.address, port: pgPort });

/** One system with its proxies and tables, which lasts for many rounds. */
export class Deployment {
  readonly freezer = new Freezer();
  readonly cpus = new HostCpus();
  readonly memory = new MemoryPressure();
  readonly down = new Set<Node>();
  readonly services: Services;
  readonly #proxies = new Map<Path, string>();
  #system: System | null = null;

  constructor(
    readonly cluster: NamespaceCluster,
    readonly build: Build,
  ) {
    this.services = new Services(cluster.home);
  }

  get system(): System {
    if (this.#system === null) throw new Error("the system has not been started");
    return this.#system;
  }

  async start(
    { start, hostOffset, proxied }: Setup,
    { topology, virtualIp, overrides }: Layout = THREE_NODES,
  ): Promise<void> {
    const { cluster, build } = this;
    this.#system = await start(cluster, hostOffset, build, { ...overrides, topology });
    const { primary } = await this.healthy();
    const schema = `${CREATE_WRITTEN_TABLE}; grant create on schema public to ${ROLE}`;
    await cluster.withSession(primary, (client) => client.query(schema));
    await initializePgbench(cluster.bench, primary, PGBENCH_BYTES, 100);
    if (!proxied) return;
    let lastHost = hostOffset + cluster.nodes.length;
    const addHost = () => cluster.addHost(++lastHost);
    const site = { cluster, build, addHost, services: this.services, signal: cluster.bench.signal };
    for (const path of ["haproxy", "pooler", ...(virtualIp ? (["virtual-ip"] as const) : [])] as const) {
      const [, address = ""] = await PROXIES[path].start(site);
      const [host = "", port] = address.split(":");
      this.#proxies.set(path, this.#uri(path === "pooler" ? "pgbouncer" : "proxy", [{ host, port: Number(port) }]));
    }
  }

  /** Direct clients try the current primary first, which is the worst order once it has failed. */
  primaryUris({ primary, standbys }: Roles): readonly (readonly [Path, string])[] {
    return [["direct", this.#uri("direct", [primary, ...standbys].map(addressOf))], ...this.#proxies];
  }

  standbyUri(standby: Node): string {
    return this.#uri("direct", [addressOf(standby)], true);
  }

  /** Waits for a leader whose running standbys have flushed the WAL that it had when the wait began. */
  healthy({ allowAsync = false } = {}): Promise<Roles> {
    const targets = new Map<number, string>();
    let problem = "";
    const probe = () => {
      this.services.requireRunning();
      return this.#roles(targets, allowAsync).catch((error: unknown) => {
        problem = String(error);
        return null;
      });
    };
    const what = () => `a healthy cluster (${problem})`;
    return until(probe, { what, deadlineMs: RECOVERY_MS, everyMs: 250, signal: this.cluster.bench.signal });
  }

  /** Stops a host without closing its connections. */
  async crash(node: Node): Promise<void> {
    this.down.add(node);
    for (const entry of node.host.processes()) sendSignal(entry, "SIGSTOP");
    await node.host.block([SUBNET]);
    await this.services.crash(node.host);
    await this.#kill(node);
    // Until init reaps the postmaster, its PID would prevent a start. After a reboot it does not.
    await rm(join(node.dataDir, "pgdata/postmaster.pid"), { force: true });
  }

  async bootCrashed(): Promise<void> {
    for (const node of this.down) {
      await node.host.unblock();
      await this.system.boot(node);
    }
    this.services.bootCrashed();
    this.down.clear();
  }

  async destroy(logDir: string | null): Promise<void> {
    await this.services.kill();
    for (const node of this.cluster.nodes) await this.#kill(node);
    await this.freezer.remove();
    this.cpus.release();
    this.memory.release();
    await this.cluster.destroy(logDir);
  }

  async #kill(node: Node): Promise<void> {
    await killAll(() => node.host.processes());
    await this.cluster.kill([node]);
  }

  #uri(route: Destination["route"], addresses: readonly Address[], preferStandby = false): string {
    return this.build.driverSettings("libpq", { route, addresses, preferStandby, user: ROLE, database: DATABASE });
  }

  /** @param targets for each term, the LSN that the standbys must reach. */
  async #roles(targets: Map<number, string>, allowAsync: boolean): Promise<Roles> {
    const running = this.cluster.nodes.filter((node) => !this.down.has(node));
    const leader = await this.system.leader(running);
    if (leader === null) throw new Error("no leader with healthy followers");
    const { term } = leader;
    const primary = this.cluster.node(leader.id);
    const client = await connect(addressOf(primary));
    try {
      if (!targets.has(term))
        targets.set(term, (await firstRow<{ lsn: string }>(client, "select pg_current_wal_flush_lsn() as lsn")).lsn);
      type Row = { started: string; addresses: string[]; synchronous: boolean | null };
      const { started, addresses, synchronous } = await firstRow<Row>(client, `${REPLICATION} '${targets.get(term)}'`);
      const standbys = new Set(addresses.flatMap((address) => running.filter(({ host }) => host.address === address)));
      if (standbys.size < running.length - 1) throw new Error("a standby has not caught up");
      const isSynchronous = synchronous === true || this.cluster.nodes.length === 1;
      if (!isSynchronous && !allowAsync) throw new Error("no standby is synchronous");
      return {
        primary,
        standbys: [...standbys].filter(({ witness }) => !witness),
        term,
        started,
        synchronous: isSynchronous,
      };
    } finally {
      disconnect(client);
    }
  }
}
